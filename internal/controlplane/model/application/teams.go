package application

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// maxNamedUsers limits the objects that a warning names for one namespace.
const maxNamedUsers = 5

// Teams returns the teams that use an environment.
func Teams(ctx context.Context, s store.Lister, environment core.ID) (teams []team.Team, _ error) {
	for r, err := range store.All(ctx, s, store.Query{Type: arm.TeamType}) {
		if err != nil {
			return nil, err
		}
		if t, err := team.Read(r); err == nil && t.Environment.Equal(environment) { // Package auth reports an invalid one.
			teams = append(teams, t)
		}
	}
	return teams, nil
}

// reviewTeam refuses a team in another group than its own, where its members would get their role, and one that overlaps another.
func (r *Rules) reviewTeam(ctx context.Context, w resource.Revision) (warnings []string, _ error) {
	t, err := team.Parse(w.ID, w.Properties)
	if err != nil {
		return nil, err
	}
	environment, _, err := r.store.Get(ctx, t.Environment)
	if err != nil {
		return nil, err
	}

	group := t.RecipeGroup()
	if t.IsPrefix() {
		group = t.Environment.Scope()
	} else if t.Properties.OwnEnvironment {
		settings, _ := jsonvalue.Decode(environment.Properties) // An unreadable environment has no default group.
		group = core.GroupID(core.StringAt(settings, "defaultGroup"))
		if group.Name() == "" {
			return nil, core.Errorf(core.CodeInvalidContent, "environment %s has no default group, so it cannot be the team's own",
				t.Environment.Name())
		}
	}
	if !group.Equal(w.ID.Scope()) {
		return nil, core.Errorf(core.CodeInvalidContent, "team %s belongs in resource group %s for environment %s: write it there",
			w.ID.Name(), group.Name(), t.Environment.Name())
	}
	if err := r.checkOverlap(ctx, t); err != nil {
		return nil, err
	}

	// A team does not change its environment, whose changes may need approval.
	if err := MayUse(environment, t.Namespace); err != nil {
		warnings = append(warnings, core.AsError(err).Message)
	}
	if w.Conditional { // The commands for teams write so, and change the RoleBindings themselves.
		return warnings, nil
	}
	return slices.Concat(warnings, describeLeavers(w.Stored, t), describeNewcomers(w.Stored, t)), nil
}

// checkOverlap lets a team keep the namespace that it has, so that its members can always be removed.
func (r *Rules) checkOverlap(ctx context.Context, t team.Team) error {
	others, err := Teams(ctx, r.store, t.Environment)
	if err != nil || slices.ContainsFunc(others, func(o team.Team) bool { return o.ID.Equal(t.ID) && o.Namespace == t.Namespace }) {
		return err
	}
	if i := slices.IndexFunc(others, t.Overlaps); i >= 0 {
		return core.Errorf(core.CodeInvalidContent, "%s overlaps %s, which another team has in environment %s: choose another name or prefix",
			t.Namespace, others[i].Namespace, t.Environment.Name())
	}
	return nil
}

// describeNewcomers warns that a write gives new members no rights in Kubernetes.
func describeNewcomers(stored core.Resource, next team.Team) []string {
	before, _ := team.Read(stored) // A new team had no members.
	isNew := func(member string) bool {
		return before.Namespace != next.Namespace || !slices.Contains(before.Properties.Members, member)
	}
	if next.IsPrefix() || !slices.ContainsFunc(next.Properties.Members, isNew) {
		return nil
	}
	return []string{fmt.Sprintf("the new members of team %s also need namespace %s and its RoleBindings: "+
		"apply the file of `radial team export --kubernetes`, or run `%s`",
		next.ID.Name(), next.Namespace, team.SetupCommand(next.ID.Name(), next.Environment, next.Namespace.Name))}
}

// describeLeavers warns of members that a write takes from a team's namespace, whose RoleBindings the server may not change.
func describeLeavers(stored core.Resource, next team.Team) []string {
	before, err := team.Read(stored)
	if err != nil || before.IsPrefix() {
		return nil // The team is new, or has no RoleBindings.
	}

	leavers := slices.DeleteFunc(before.Properties.Members, func(member string) bool {
		return next.Namespace.Contains(before.Namespace) && slices.Contains(next.Properties.Members, member)
	})
	if len(leavers) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("removing %s from team %s does not end their access to namespace %s and its Secrets: "+
		"radial doctor -n %s names the RoleBindings to change, and radial role revoke MEMBER takes all of a person's roles",
		strings.Join(leavers, ", "), next.ID.Name(), before.Namespace, before.Namespace.Name)}
}

// reviewNamespaces keeps the namespaces of teams when a file replaces an environment, and warns of others that are in use and lose it.
func (r *Rules) reviewNamespaces(ctx context.Context, w resource.Revision) (warnings []string, _ error) {
	before, _ := AllowedNamespaces(w.Stored) // An unreadable environment has none to keep.
	listed, _ := w.Properties["allowedNamespaces"].([]any)
	after := entriesOf(listed)
	if !w.Overwrites || !slices.ContainsFunc(before, func(entry string) bool { return !slices.Contains(after, entry) }) {
		return nil, nil
	}

	teams, err := Teams(ctx, r.store, w.ID)
	if err != nil {
		return nil, err
	}
	for _, entry := range before {
		if n, ok := teamNamespace(teams, entry); ok && !n.AllowedBy(after) {
			after, listed = append(after, entry), append(listed, entry)
			w.Properties["allowedNamespaces"] = listed
		}
	}

	loses := func(n core.Namespace) bool { return n.AllowedBy(before) && !n.AllowedBy(after) }
	for _, t := range teams {
		if loses(t.Namespace) { // Listing it by name would open it to the environment's Contributors, which nobody has asked for.
			return nil, core.Errorf(core.CodeInvalidContent, "team %s uses environment %s through an entry with *, which this write removes: "+
				"add %s to allowedNamespaces, or delete the team first", t.ID.Name(), w.ID.Name(), t.Namespace).
				WithTarget("properties.allowedNamespaces")
		}
	}
	return r.describeUsers(ctx, w, loses)
}

// describeUsers returns a warning for each namespace that has resources in an environment and loses it.
func (r *Rules) describeUsers(ctx context.Context, w resource.Revision, loses func(core.Namespace) bool) (warnings []string, _ error) {
	users := map[string][]string{}
	for member, err := range store.All(ctx, r.store, store.Query{Environment: w.ID}) {
		if err != nil {
			return nil, err
		}
		n := member.Owner.ClusterNamespace()
		named := users[n.String()]
		if member.Owner.IsZero() || len(named) == maxNamedUsers || !loses(n) {
			continue
		}

		name := "objects that you may not read"
		if w.Visible != nil && w.Visible(member.ID) {
			name = member.Owner.Kind + " " + member.Owner.Name
		}
		if !slices.Contains(named, name) {
			users[n.String()] = append(named, name)
		}
	}

	for _, n := range slices.Sorted(maps.Keys(users)) {
		warnings = append(warnings, fmt.Sprintf("namespace %s may no longer use the environment, so its next deployment is refused (it has %s)",
			n, strings.Join(users[n], ", ")))
	}
	return warnings, nil
}

// OnlyAddsTeams reports whether the actual value of allowedNamespaces is the declared one with the namespaces of some teams.
func OnlyAddsTeams(declared, actual any, teams []team.Team) bool {
	want := entriesOf(declared)
	got := slices.DeleteFunc(entriesOf(actual), func(entry string) bool {
		_, ofTeam := teamNamespace(teams, entry)
		return ofTeam && !slices.Contains(want, entry)
	})
	return slices.Equal(got, want)
}

// teamNamespace returns the namespace that an entry of allowedNamespaces names, and whether it is that of a team.
func teamNamespace(teams []team.Team, entry string) (core.Namespace, bool) {
	n, err := core.ParseNamespace(entry)
	return n, err == nil && slices.ContainsFunc(teams, func(t team.Team) bool { return t.Namespace.Contains(n) })
}

func entriesOf(value any) (entries []string) {
	list, _ := value.([]any)
	for _, entry := range list {
		entries = append(entries, fmt.Sprint(entry))
	}
	return entries
}
