package confine

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/seal"
)

var (
	teamEnvironment     = core.GroupID("team").Resource("Applications.Core/environments", "e")
	teamSecret          = core.GroupID("team").Resource("Applications.Core/secretStores", "login")
	platformEnvironment = core.GroupID("platform").Resource("Applications.Core/environments", "e")
	platformSecret      = core.GroupID("platform").Resource("Applications.Core/secretStores", "login")
	platformPack        = core.GroupID("platform").Resource("Radius.Core/recipePacks", "p")
	packEnvironment     = core.GroupID("team").Resource("Radius.Core/environments", "e")
	teamSettings        = core.GroupID("team").Resource("Radius.Core/terraformSettings", "s")
	thing               = core.GroupID("team").Resource("Applications.Core/extenders", "x")
)

// world has the real policy and engine over resources in memory. It is also the driver, which stores its authority as
// the Terraform driver does. Ann and Bob are Owners of the group team.
type world struct {
	store.Reader
	recipe.Unsupported
	t      *testing.T
	policy *Policy
	engine *recipe.Engine
	rows   map[string]core.Resource
	// roles holds the role of each "USER GROUP".
	roles map[string]auth.Role
	// groups holds the group of users that each user is in. Its roles are in roles too.
	groups map[string][]string
	now    time.Time

	record   authority.Record
	settings recipeconfig.Terraform
	// got describes what the last deletion was given.
	got string
}

func newWorld(t *testing.T) *world {
	w := &world{t: t, rows: map[string]core.Resource{}, roles: map[string]auth.Role{"ann team": auth.Owner, "bob team": auth.Owner}}
	w.policy = &Policy{Store: w, Cluster: "local", May: func(_ context.Context, who auth.Identity, a auth.Access) (bool, error) {
		return who.Name == "root" || a.Verb != auth.Administer && w.allows(a, append(who.Groups, who.Name)...), nil
	}}
	w.policy.AnyGroupMay = func(_ context.Context, a auth.Access) (bool, error) { return w.allows(a, "devs", "admins"), nil }
	load := func(ctx context.Context, id core.ID) (core.Resource, error) {
		r, _, err := w.Get(ctx, id)
		return r, err
	}
	w.engine = recipe.NewEngine(w.policy, recipe.Options{
		Drivers: map[string]recipe.Driver{"terraform": w}, Load: load, Config: &recipeconfig.Reader{Load: load},
	})
	w.secret(teamSecret, "first")
	w.secret(platformSecret, "platform")
	return w
}

func (w *world) allows(a auth.Access, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return w.roles[name+" "+a.ID.Group()].Allows(a.Verb) })
}

// release makes a resource look as if an earlier release had stored it.
func (w *world) release(id core.ID) {
	r := w.rows[id.Key()]
	r.Status = []byte(`{"authorship":{"writers":"others"}}`)
	w.rows[id.Key()] = r
}

func (w *world) Get(_ context.Context, id core.ID) (core.Resource, *core.Operation, error) {
	r, ok := w.rows[id.Key()]
	if !ok {
		return r, nil, core.Errorf(core.CodeNotFound, "%s was not found", id)
	}
	return r, nil, nil
}

func (w *world) List(_ context.Context, q store.Query) (page store.Page, _ error) {
	for _, r := range w.rows {
		if strings.EqualFold(r.ID.Type(), q.Type) && r.Environment.Equal(q.Environment) {
			page.Resources = append(page.Resources, r)
		}
	}
	return page, nil
}

func (w *world) Execute(ctx context.Context, run recipe.Run) (_ recipe.Result, err error) {
	a := run.Execution.Authority
	if err := a.Inherit(ctx, w.record); err != nil {
		return recipe.Result{}, err
	}
	if w.settings, err = a.Settings().Terraform(ctx); err != nil {
		return recipe.Result{}, err
	}
	stored, _ := json.Marshal(a.Record())
	w.record = authority.Record{}
	return recipe.Result{}, json.Unmarshal(stored, &w.record)
}

func (w *world) Delete(ctx context.Context, d recipe.Deletion) error {
	a, err := d.AuthorityOf(ctx, w.record)
	if err != nil {
		return err
	}
	settings, advice, err := a.RenewSettings(ctx, w.settings, "null")
	w.got = "login " + settings.Git["https://git.example"].Password + ", namespaces"
	for _, namespace := range []string{"team", "platform", "other"} {
		access := extension.Access{Cluster: "local", Kind: "ConfigMap", Namespace: namespace, Name: "a"}
		access.Lookup = func(context.Context, string, string, string) (*extension.Metadata, error) { return nil, nil }
		if extension.Check(ctx, a.Guard(), access) == nil {
			w.got += " " + namespace
		}
	}
	if advice != "" {
		w.got += ", advice"
	}
	return err
}

func (w *world) write(who string, id core.ID, properties string) error {
	stored := w.rows[id.Key()]
	next := stored
	if w.now = w.now.Add(time.Hour); stored.ID.IsZero() {
		next.SystemData = core.SystemData{CreatedBy: who, CreatedAt: w.now}
	}
	next.ID, next.Properties, next.SystemData.LastModifiedBy = id, []byte(properties), who
	change := resource.Change{Stored: stored, Next: next, RunsRecipe: id.Equal(thing)}
	authorship, err := w.policy.RecordAs(w.t.Context(), &auth.Identity{Name: who, Groups: w.groups[who]}, change)
	if err == nil {
		next.Status, err = json.Marshal(resource.Status{Authorship: authorship})
		w.rows[id.Key()] = next
	}
	return err
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) secret(id core.ID, value string) {
	w.must(w.write("root", id, `{"data":{"pat":{"value":"`+value+`"}}}`))
}

func environmentWith(module string, login core.ID, namespaces ...string) string {
	allowed, _ := json.Marshal(namespaces[1:])
	return fmt.Sprintf(`{"compute":{"namespace":%q},"allowedNamespaces":%s,
		"recipes":{"Applications.Core/extenders":{"default":{"templateKind":"terraform","templatePath":%q}}},
		"recipeConfig":{"terraform":{"authentication":{"git":{"pat":{"git.example":{"secret":%q}}}}}}}`, namespaces[0], allowed, module, login)
}

// place writes the resource into an environment without running its recipe, as a PUT that fails does.
func (w *world) place(who string, environment core.ID) {
	w.must(w.write(who, thing, `{}`))
	r := w.rows[thing.Key()]
	r.Environment = environment
	w.rows[thing.Key()] = r
}

func (w *world) request() recipe.Request {
	r := w.rows[thing.Key()]
	return recipe.Request{Execution: execution.Local, Resource: r, Environment: w.rows[r.Environment.Key()]}
}

func (w *world) apply() error {
	_, err := w.engine.Execute(w.t.Context(), w.request())
	return err
}

func (w *world) destroy() string {
	r := w.request()
	r.Previous = []core.Output{{ID: thing, Managed: true, Handle: []byte(`{"kind":"terraform"}`)}}
	if err := w.engine.Delete(w.t.Context(), r); err != nil {
		return string(core.CodeOf(err))
	}
	return w.got
}

func TestStoredCodeHasOnlyTheAuthorityOfItsOwnEnvironment(t *testing.T) {
	move := func(w *world) { w.place("ann", platformEnvironment) }
	rotate := func(w *world) { w.secret(teamSecret, "second") }
	rewrite := func(who, module string, namespaces ...string) func(*world) {
		return func(w *world) {
			w.must(w.write(who, teamEnvironment, environmentWith(module, teamSecret, namespaces...)))
		}
	}
	remove := func(w *world) { delete(w.rows, teamEnvironment.Key()) }
	lose := func(w *world) { delete(w.rows, teamSecret.Key()) }
	released := func(w *world) {
		w.record = authority.Record{Environment: w.record.Environment, Recipe: "default", Source: "own", Assumed: true}
	}
	type steps = []func(*world)
	for name, c := range map[string]struct {
		author string
		after  steps
		want   string
	}{
		"a secret is rotated":          {"ann", steps{rotate}, "login second, namespaces team"},
		"a secret is deleted":          {"ann", steps{lose}, "login first, namespaces team, advice"},
		"the resource is moved":        {"ann", steps{move}, "login first, namespaces team"},
		"moved, and origin deleted":    {"ann", steps{move, remove}, "login first, namespaces"},
		"root replaces the recipe":     {"ann", steps{rewrite("root", "good", "team"), rotate}, "login first, namespaces team, advice"},
		"root allows a namespace":      {"ann", steps{rewrite("root", "own", "team", "other")}, "login first, namespaces team"},
		"the namespace is withdrawn":   {"ann", steps{rewrite("root", "own", "other")}, "login first, namespaces"},
		"a tenant takes the name":      {"ann", steps{remove, rewrite("bob", "own", "team"), rotate}, "login first, namespaces"},
		"root takes the name":          {"ann", steps{remove, rewrite("root", "good", "team"), rotate}, "login first, namespaces"},
		"the creator restores it":      {"ann", steps{remove, rewrite("ann", "own", "team"), rotate}, "login second, namespaces team"},
		"root unregisters its own":     {"root", steps{rewrite("root", "new", "team"), rotate}, "login second, namespaces team platform other"},
		"a tenant edits root's":        {"root", steps{rewrite("ann", "own", "team")}, "login first, namespaces team"},
		"a tenant takes root's name":   {"root", steps{remove, rewrite("ann", "own", "team"), rotate}, "login first, namespaces"},
		"released, and rotated":        {"ann", steps{released, rotate}, "login second, namespaces team"},
		"released, and moved":          {"ann", steps{released, move}, "login first, namespaces team"},
		"released, and the name taken": {"ann", steps{released, remove, rewrite("root", "good", "team"), rotate}, "login first, namespaces"},
		"released by root":             {"root", steps{released, rewrite("root", "new", "team")}, "login first, namespaces team platform other"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.must(w.write("root", platformEnvironment, environmentWith("own", platformSecret, "platform")))
			rewrite(c.author, "own", "team")(w)
			w.place(c.author, teamEnvironment)
			w.must(w.apply())
			for _, step := range c.after {
				step(w)
			}
			if got := w.destroy(); got != c.want {
				t.Errorf("the deletion got %q, want %q", got, c.want)
			}
		})
	}
}

func TestStateIsNotInheritedByAnotherTenantsEnvironment(t *testing.T) {
	for creator, allowed := range map[string]bool{"ann": true, "root": true, "bob": false} {
		w, properties := newWorld(t), environmentWith("own", teamSecret, "team")
		w.must(w.write("ann", teamEnvironment, properties))
		w.place("ann", teamEnvironment)
		w.must(w.apply())
		delete(w.rows, teamEnvironment.Key())
		w.must(w.write(creator, teamEnvironment, properties))
		if err := w.apply(); (err == nil) != allowed {
			t.Errorf("in an environment that %s created again: got %v, want allowed = %t", creator, err, allowed)
		}
	}
}

func TestRevokedSecretIsNeitherReadNorReplacedByItsStoredCopy(t *testing.T) {
	w := newWorld(t)
	w.roles["ann platform"] = auth.Contributor
	w.must(w.write("ann", teamEnvironment, environmentWith("own", platformSecret, "team")))
	w.place("ann", teamEnvironment)
	w.must(w.apply())
	w.roles["ann platform"] = auth.Reader
	for _, situation := range []string{"with the link", "after the link is removed"} {
		if err, got := w.apply(), w.destroy(); !core.IsCode(err, core.CodeForbidden) || got != string(core.CodeForbidden) {
			t.Errorf("%s: the apply returned %v and the deletion got %q, want both refused", situation, err, got)
		}
		w.must(w.write("ann", teamEnvironment, environmentWith("own", teamSecret, "team")))
	}
}

func TestSealedParametersOfAPackNeedTheRightOfEveryAuthor(t *testing.T) {
	linked := func(tag string) string {
		return fmt.Sprintf(`{"providers":{"kubernetes":{"namespace":"team"}},"recipePacks":[%q],"terraformSettings":%q,"simulated":%s}`,
			platformPack, teamSettings, tag)
	}
	write := func(who, tag string) func(*world) {
		return func(w *world) { w.must(w.write(who, packEnvironment, linked(tag))) }
	}
	role := func(who string, role auth.Role) func(*world) { return func(w *world) { w.roles[who] = role } }
	pack := func(fields string) func(*world) {
		return func(w *world) {
			w.must(w.write("root", platformPack, `{"recipes":{"Applications.Core/extenders":{"kind":"terraform","source":"m"`+fields+`}}}`))
		}
	}
	released := func(w *world) { w.release(packEnvironment) }
	releasedSettings := func(w *world) { w.release(teamSettings) }
	byGroup := func(w *world) {
		w.groups, w.roles["ann team"], w.roles["devs team"] = map[string][]string{"ann": {"devs"}}, "", auth.Owner
	}
	bob, entitled := write("bob", "false"), role("devs platform", auth.Contributor)
	sealed := pack(`,"` + recipe.SealedField + `":true,"parameters":{"password":{"` + seal.Envelope + `":""}}`)
	ann, root := write("ann", "false"), write("root", "null")
	contributor, leaves := role("ann platform", auth.Contributor), role("ann team", "")
	settings := func(w *world) { w.must(w.write("ann", teamSettings, `{"env":{}}`)) }
	type steps = []func(*world)
	for name, c := range map[string]struct {
		steps   steps
		allowed bool
	}{
		"a Reader of a pack without any":       {steps{ann}, true},
		"the pack gains one":                   {steps{ann, sealed}, false},
		"root writes the environment later":    {steps{ann, root, sealed}, false},
		"a Reader writes the settings":         {steps{sealed, root, settings}, false},
		"a Reader of an earlier release":       {steps{ann, released, sealed}, false},
		"a Reader leaves":                      {steps{ann, leaves, sealed}, false},
		"a Reader leaves, and root writes":     {steps{ann, leaves, sealed, root}, true},
		"a Contributor":                        {steps{contributor, sealed, ann}, true},
		"a Contributor becomes a Reader":       {steps{contributor, sealed, ann, role("ann platform", auth.Reader)}, false},
		"a Contributor leaves":                 {steps{contributor, sealed, ann, leaves, role("ann platform", "")}, true},
		"a Reader's write replaces nobody":     {steps{ann, leaves, sealed, bob}, false},
		"a Reader takes a Reader's place":      {steps{ann, leaves, bob, sealed}, false},
		"a Contributor takes the place":        {steps{ann, leaves, sealed, role("bob platform", auth.Contributor), bob}, true},
		"no change before the pack gains one":  {steps{root, write("ann", "null"), sealed}, true},
		"released, Owner by group":             {steps{byGroup, role("admins platform", auth.Owner), ann, released, sealed}, false},
		"released settings, Owner by group":    {steps{byGroup, root, settings, releasedSettings, sealed}, false},
		"released, and a Reader writes":        {steps{byGroup, ann, released, sealed, bob, ann}, false},
		"released, and a Contributor writes":   {steps{byGroup, entitled, ann, released, sealed, ann}, true},
		"released, and root writes":            {steps{byGroup, ann, released, sealed, root}, true},
		"a Reader's write changes no property": {steps{sealed, root, write("ann", "null")}, true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.must(w.write("root", teamSettings, `{}`))
			for _, step := range append(steps{role("ann platform", auth.Reader), pack("")}, c.steps...) {
				step(w)
			}
			w.place("ann", packEnvironment)
			if err := w.apply(); (err == nil) != c.allowed || err != nil && !strings.Contains(err.Error(), "the role Contributor at") {
				t.Errorf("got %v, want allowed = %t", err, c.allowed)
			}
		})
	}
}

func TestSealedParametersOfAPackAreGuardedInTheOlderFamilyToo(t *testing.T) {
	w, environment := newWorld(t), packEnvironment.Scope().Resource("Applications.Core/environments", "older")
	w.roles["ann platform"] = auth.Reader
	linked := fmt.Sprintf(`{"compute":{"namespace":"team"},"recipePacks":[%q]}`, platformPack)
	w.must(w.write("root", platformPack, `{}`))
	w.must(w.write("ann", environment, linked))
	w.must(w.write("root", platformPack, `{"recipes":{"Applications.Core/extenders":{"kind":"terraform","source":"m","`+
		recipe.SealedField+`":true,"parameters":{"password":{"`+seal.Envelope+`":""}}}}}`))
	w.place("ann", environment)
	if err := w.apply(); err == nil || !strings.Contains(err.Error(), "the role Contributor at") {
		t.Errorf("got %v, want a run that is refused", err)
	}
	if err := w.write("ann", environment.Scope().Resource(environment.Type(), "second"), linked); !core.IsCode(err, core.CodeForbidden) {
		t.Errorf("got %v, want a write that is refused", err)
	}
}

func TestLinkedLoginNeedsTheRightOfEveryAuthor(t *testing.T) {
	write := func(who string, login core.ID) func(*world) {
		return func(w *world) { w.must(w.write(who, teamEnvironment, environmentWith("own", login, "team"))) }
	}
	role := func(who string, role auth.Role) func(*world) { return func(w *world) { w.roles[who] = role } }
	member := func(groups ...string) func(*world) {
		return func(w *world) { w.groups = map[string][]string{"ann": groups} }
	}
	server := func(w *world) {
		r := w.rows[teamEnvironment.Key()]
		authorship, err := w.policy.RecordAs(t.Context(), nil, resource.Change{Stored: r, Next: r})
		w.must(err)
		r.Status, _ = json.Marshal(resource.Status{Authorship: authorship})
		w.rows[r.ID.Key()] = r
	}
	released := func(w *world) { w.release(teamEnvironment) }
	own, ann, bob, root := write("ann", teamSecret), write("ann", platformSecret), write("bob", platformSecret), write("root", platformSecret)
	leaves, returns, joins := role("ann team", ""), role("ann team", auth.Owner), member("devs")
	entitled, revoked, owners := role("devs platform", auth.Contributor), role("devs platform", ""), role("devs team", auth.Owner)
	type steps = []func(*world)
	for name, c := range map[string]struct {
		steps   steps
		allowed bool
	}{
		"an Owner without the right changes nothing": {steps{own, root, leaves, bob, returns}, false},
		"the server writes":                          {steps{own, root, leaves, server, returns}, false},
		"an Owner with the right changes nothing":    {steps{own, root, leaves, role("bob platform", auth.Contributor), bob}, true},
		"root changes nothing":                       {steps{own, root, leaves, root}, true},
		"the author joins a group and writes":        {steps{own, root, entitled, joins, ann}, true},
		"the author leaves a group and writes":       {steps{entitled, joins, ann, member(), ann}, false},
		"released, entitled by group":                {steps{entitled, joins, ann, released}, true},
		"released, entitled, and root writes":        {steps{entitled, joins, ann, released, root}, true},
		"released, entitled and Owner by group":      {steps{entitled, owners, joins, leaves, ann, released}, true},
		"released, and revoked":                      {steps{entitled, joins, ann, released, revoked}, false},
		"released, and the author has left":          {steps{entitled, joins, ann, released, revoked, leaves}, true},
		"released, and root adds the link":           {steps{entitled, own, released, root}, false},
		"released by group, and root adds the link":  {steps{owners, joins, leaves, own, released, root}, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			for _, step := range c.steps {
				step(w)
			}
			w.place("bob", teamEnvironment)
			if err := w.apply(); (err == nil) != c.allowed || err != nil && !strings.Contains(err.Error(), "the role Contributor at") {
				t.Errorf("got %v, want allowed = %t", err, c.allowed)
			}
		})
	}
}

func TestReleasedPackOfAnOwnerByGroupGetsOnlySecretsThatAGroupMayRead(t *testing.T) {
	pack := core.GroupID("team").Resource("Radius.Core/recipePacks", "p")
	for _, c := range []struct {
		role    auth.Role
		target  core.ID
		allowed bool
	}{{auth.Reader, teamSecret, true}, {auth.Contributor, platformSecret, true}, {auth.Reader, platformSecret, false}} {
		w := newWorld(t)
		w.roles["devs team"], w.roles["devs platform"] = auth.Owner, c.role
		w.must(w.write("cat", pack, `{}`))
		w.release(pack)
		if err := w.policy.CheckLink(t.Context(), w.rows[pack.Key()], c.target); (err == nil) != c.allowed {
			t.Errorf("%s for a %s of platform: got %v, want allowed = %t", c.target, c.role, err, c.allowed)
		}
	}
}

func TestModuleOfATeamsPackGetsNoLoginThatItsAuthorMayNotRead(t *testing.T) {
	pack := core.GroupID("team").Resource("Radius.Core/recipePacks", "p")
	settings := core.GroupID("platform").Resource("Radius.Core/terraformSettings", "s")
	login := fmt.Sprintf(`{"authentication":{"git":{"pat":{"git.example":{"secret":%q}}}}}`, platformSecret)
	for _, c := range []struct {
		author, settings string
		allowed          bool
	}{{"root", login, true}, {"ann", `{}`, true}, {"ann", login, false}} {
		w := newWorld(t)
		w.must(w.write("root", settings, c.settings))
		w.must(w.write("root", packEnvironment,
			fmt.Sprintf(`{"providers":{"kubernetes":{"namespace":"team"}},"recipePacks":["p"],"terraformSettings":%q}`, settings)))
		w.must(w.write(c.author, pack, `{"recipes":{"Applications.Core/extenders":{"kind":"terraform","source":"m"}}}`))
		w.place("ann", packEnvironment)
		if err := w.apply(); (err == nil) != c.allowed {
			t.Errorf("a pack by %s with the settings %s: got %v, want allowed = %t", c.author, c.settings, err, c.allowed)
		}
	}
}

func TestZeroAuthorityAllowsNothing(t *testing.T) {
	var a authority.Authority
	if err := extension.Check(t.Context(), a.Guard(), extension.Access{}); !core.IsCode(err, core.CodeForbidden) || a.Settings() != nil {
		t.Errorf("the guard returned %v and the settings are %v, want a refusal and none", err, a.Settings())
	}
	if _, err := (authority.Issuer{}).ForRun(t.Context(), authority.Subject{}); !core.IsCode(err, core.CodeForbidden) {
		t.Errorf("without a policy: got %v, want a refusal", err)
	}
}
