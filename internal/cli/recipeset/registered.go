// Package recipeset reads and checks the recipes of environments and recipe packs.
package recipeset

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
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
	// HeldVersion is the entity tag of the pack's version that the environment uses until a later one is approved.
	HeldVersion string `json:"heldVersion,omitempty"`
	// Digest is set only by recipe show --digest.
	Digest string `json:"digest,omitempty"`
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
	if asks := slices.Contains(keys, any(recipe.RegistrationKey(resourceType, name))); asks {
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
			Name: recipe.DefaultName, ResourceType: resourceType, Template: t, Pack: pack.ID,
		})
	}
	return all
}
