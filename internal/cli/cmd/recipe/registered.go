package recipe

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// Registered is one recipe of an environment.
type Registered struct {
	Name         string `json:"name"`
	ResourceType string `json:"resourceType"`
	setup.Template
	// Pack is the id of the recipe pack that supplies the recipe, if the environment does not register it itself.
	Pack string `json:"pack,omitempty"`
	// Digest is set only by recipe show --digest.
	Digest string `json:"digest,omitempty"`

	// recipeSet is the environment or the recipe pack in which the recipe is registered.
	recipeSet resolve.Resource
}

// Argument implements [ui.Named].
func (r Registered) Argument() string { return r.ResourceType + "/" + r.Name }

// Registrations returns the recipes that an environment registers itself, sorted by type and name.
func Registrations(env *arm.Resource) []Registered {
	all := []Registered{}
	types, _ := env.Properties["recipes"].(map[string]any)
	for resourceType, v := range types {
		byName, _ := v.(map[string]any)
		for name, v := range byName {
			entry, _ := v.(map[string]any)
			all = append(all, Registered{Name: name, ResourceType: resourceType, Template: setup.TemplateOf(entry)})
			all[len(all)-1].ConnectionSecrets = connectionSecrets(env, resourceType, name)
		}
	}
	slices.SortFunc(all, byTypeAndName)
	return all
}

// connectionSecrets returns true if a recipe of an environment or a pack gets the secret values of connections, and otherwise nil.
// Only the status says so for a registration that has kept the setting without stating it.
func connectionSecrets(recipeSet *arm.Resource, resourceType, name string) *bool {
	status, _ := recipeSet.Properties["status"].(map[string]any)
	keys, _ := status[recipe.FieldConnectionSecrets].([]any)
	if asks := slices.Contains(keys, any(recipe.AskerKey(resourceType, name))); asks {
		return &asks
	}
	return nil
}

func byTypeAndName(a, b Registered) int {
	return cmp.Or(cmp.Compare(a.ResourceType, b.ResourceType), cmp.Compare(a.Name, b.Name))
}

// PackIDs returns the recipe packs that an environment refers to.
func PackIDs(env *arm.Resource) (ids []core.ID) {
	own, _ := core.ParseID(env.ID) // The server has returned it.
	refs, _ := env.Properties["recipePacks"].([]any)
	for _, ref := range refs {
		ids = append(ids, recipe.PackID(own, fmt.Sprint(ref)))
	}
	return ids
}

// AddPack adds a recipe pack to an environment's properties and reports whether they changed.
func AddPack(env *arm.Resource, pack core.ID) bool {
	if slices.ContainsFunc(PackIDs(env), pack.Equal) {
		return false
	}
	refs, _ := env.Properties["recipePacks"].([]any)
	env.Properties["recipePacks"] = append(refs, pack.String())
	return true
}

// RemovePack removes a recipe pack from an environment's properties and reports whether they changed.
func RemovePack(env *arm.Resource, pack core.ID) bool {
	refs, _ := env.Properties["recipePacks"].([]any)
	left := []any{}
	for i, id := range PackIDs(env) {
		if !id.Equal(pack) {
			left = append(left, refs[i])
		}
	}
	if len(left) == len(refs) {
		return false
	}
	env.Properties["recipePacks"] = left
	return true
}

// ReadPack reads a recipe pack.
func ReadPack(ctx context.Context, res *resolve.Resolver, id core.ID) (resolve.Resource, error) {
	t, err := res.FindType(ctx, resolve.PackType)
	if err != nil {
		return resolve.Resource{}, err
	}
	pack, _, err := res.API.Get(ctx, id, t.Version())
	return resolve.Resource{Resource: pack, ParsedID: id, APIVersion: t.Version()}, err
}

// PackRecipes returns the recipes of a pack, sorted by type.
func PackRecipes(pack resolve.Resource) (all []Registered) {
	recipes, _ := pack.Properties["recipes"].(map[string]any)
	for _, resourceType := range slices.Sorted(maps.Keys(recipes)) {
		entry, _ := recipes[resourceType].(map[string]any)
		t := setup.TemplateOf(entry)
		t.ConnectionSecrets = connectionSecrets(pack.Resource, resourceType, recipe.DefaultName)
		t.Kind = cmp.Or(core.StringAt(entry, "kind"), core.StringAt(entry, "recipeKind"))
		t.Path = cmp.Or(core.StringAt(entry, "source"), core.StringAt(entry, "recipeLocation"))
		all = append(all, Registered{
			Name: recipe.DefaultName, ResourceType: resourceType, Template: t, Pack: pack.ID, recipeSet: pack,
		})
	}
	return all
}

// InEffect returns the recipes that run in an environment, sorted by type and name: its own, and those of its packs with
// its recipeParameters. unread has an error for each pack that is missing or that the user may not read.
func InEffect(ctx context.Context, res *resolve.Resolver, env resolve.Resource) (all []Registered, unread []error, err error) {
	own := Registrations(env.Resource)
	for i := range own {
		own[i].recipeSet = env
	}
	all = slices.Clone(own)
	overrides, _ := env.Properties["recipeParameters"].(map[string]any)
	for _, id := range PackIDs(env.Resource) {
		pack, err := ReadPack(ctx, res, id)
		if core.IsCode(err, core.CodeNotFound) || core.IsCode(err, core.CodeForbidden) {
			unread = append(unread, fmt.Errorf("cannot read recipe pack %q of environment %q: %w", id.Name(), env.Name, err))
			continue
		}
		if err != nil {
			return nil, nil, err
		}
		for _, r := range PackRecipes(pack) {
			for resourceType, v := range overrides {
				if values, _ := v.(map[string]any); sameType(resourceType, r.ResourceType) {
					r.Parameters = recipe.MergeParameters(r.Kind, r.Parameters, values)
				}
			}
			if !slices.ContainsFunc(own, func(o Registered) bool { return o.Name == r.Name && sameType(o.ResourceType, r.ResourceType) }) {
				all = append(all, r)
			}
		}
	}
	slices.SortStableFunc(all, byTypeAndName)
	return all, unread, nil
}

// sameType reports whether two names mean one type. The server lists no aliases, so only those in Applications.Link are known.
func sameType(a, b string) bool {
	a, b = strings.ToLower(a), strings.ToLower(b)
	isAlias := func(alias, of string) bool {
		name, ok := strings.CutPrefix(alias, "applications.link/")
		return ok && strings.HasPrefix(of, "applications.") && strings.HasSuffix(of, "/"+name)
	}
	return a == b || isAlias(a, b) || isAlias(b, a)
}

// recipes returns the selected environment and its recipes. It warns of packs that it cannot read.
func (o *recipeOptions) recipes(ctx context.Context, cp *cmdutil.ControlPlane) (resolve.Resource, []Registered, error) {
	env, err := o.environment(ctx, cp.Names)
	if err != nil {
		return env, nil, err
	}
	all, unread, err := InEffect(ctx, cp.Names, env)
	for _, problem := range unread {
		cp.Term.PrintLine(ui.Printable("Warning: " + problem.Error()))
	}
	return env, all, err
}
