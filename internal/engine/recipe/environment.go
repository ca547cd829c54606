package recipe

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/secrecy"
	"github.com/radial-project/radial/internal/text/document"
)

// Environment holds the recipe settings of an Applications.Core/environments or Radius.Core/environments
// resource.
type Environment struct {
	ID   core.ID
	Name string
	// Cluster and Namespace are the default location of outputs, which an application or an owning Kubernetes
	// object can override. Either may be empty.
	Cluster   string
	Namespace string
	// Simulated environments run no recipe.
	Simulated bool
	// DeletionPolicy is Delete, Retain or empty. It is not an input of recipes.
	DeletionPolicy string `json:"-"`
	// Recipes holds the definitions by resource type, as the operator spelled it, and then by name.
	Recipes map[string]map[string]Definition
	// Parameters holds, by resource type, the parameters for the recipes of packs. They override the
	// definition's and are overridden by the developer's.
	Parameters map[string]map[string]any
	// DriverSettings is set for the fingerprint of one run.
	DriverSettings any `json:",omitempty"`

	// resource is the environment as it was read.
	resource    core.Resource
	constraints environmentConstraints
}

// location is the wire format of an environment's cluster and namespace.
type location struct{ Namespace, Cluster string }

// environmentRecipe is the wire format of a recipe in an Applications.Core environment.
type environmentRecipe struct {
	Kind              string         `json:"templateKind"`
	Path              string         `json:"templatePath"`
	Version           string         `json:"templateVersion"`
	Parameters        map[string]any `json:"parameters"`
	PlainHTTP         bool           `json:"plainHttp"`
	DeletionPolicy    string         `json:"deletionPolicy"`
	ConnectionSecrets *bool          `json:"connectionSecrets"`
	Constraints
	secrecy.Marks
	// Outputs is read only for a chart, which has none of its own.
	Outputs any `json:"outputs"`
}

// packRecipe is the wire format of a recipe in a recipe pack. Older packs use recipeKind and recipeLocation.
type packRecipe struct {
	Kind              string         `json:"kind"`
	Source            string         `json:"source"`
	RecipeKind        string         `json:"recipeKind"`
	RecipeLocation    string         `json:"recipeLocation"`
	Parameters        map[string]any `json:"parameters"`
	PlainHTTP         bool           `json:"plainHttp"`
	DeletionPolicy    string         `json:"deletionPolicy"`
	ConnectionSecrets *bool          `json:"connectionSecrets"`
	Outputs           map[string]any `json:"outputs"`
	// Sealed is [SealedField].
	Sealed bool `json:"$hasSecrets"`
	Constraints
	secrecy.Marks
}

// ReadEnvironment decodes an environment. load reads its recipe packs, and may be nil if it has none. A [HeldPack] replaces what it reads.
func ReadEnvironment(
	ctx context.Context, r core.Resource, load func(context.Context, core.ID) (core.Resource, error),
) (Environment, error) {
	e := Environment{ID: r.ID, Name: r.ID.Name(), Recipes: map[string]map[string]Definition{}, resource: r}
	if strings.EqualFold(r.ID.Provider, "Radius.Core") {
		return e, e.readRadius(ctx, r, load)
	}
	var props struct {
		Simulated        bool                                    `json:"simulated"`
		DeletionPolicy   string                                  `json:"deletionPolicy"`
		Compute          location                                `json:"compute"`
		Recipes          map[string]map[string]environmentRecipe `json:"recipes"`
		RecipePacks      []string                                `json:"recipePacks"`
		RecipeParameters map[string]map[string]any               `json:"recipeParameters"`
		environmentConstraints
	}
	if err := decode(r, &props); err != nil {
		return e, err
	}
	e.Namespace, e.Cluster, e.Simulated = props.Compute.Namespace, props.Compute.Cluster, props.Simulated
	e.DeletionPolicy, e.Parameters, e.constraints = props.DeletionPolicy, props.RecipeParameters, props.environmentConstraints
	err := e.readPacks(ctx, props.RecipePacks, load) // Deletions use the result despite an error.
	askers, versions := askersOf(r), VersionsOf(r)
	for typ, byName := range props.Recipes {
		if e.Recipes[typ] == nil {
			e.Recipes[typ] = map[string]Definition{}
		}
		for name, d := range byName {
			def := Definition{Name: name, Kind: d.Kind, Path: d.Path, Version: d.Version,
				Parameters: d.Parameters, PlainHTTP: d.PlainHTTP, DeletionPolicy: d.DeletionPolicy, Constraints: d.Constraints, Marks: d.Marks}
			if IsChart(d.Kind) {
				def.Outputs, _ = d.Outputs.(map[string]any)
			}
			askers.settle(&def, typ, d.ConnectionSecrets)
			def.version = versions[RegistrationKey(typ, name)]
			e.Recipes[typ][name] = def
		}
	}
	return e, err
}

// NoPacks loads every recipe pack as empty, for reading an environment without its
// recipes.
func NoPacks(_ context.Context, id core.ID) (core.Resource, error) { return core.Resource{ID: id}, nil }

func (e *Environment) readRadius(ctx context.Context, r core.Resource, load func(context.Context, core.ID) (core.Resource, error)) error {
	var props struct {
		Simulated      bool   `json:"simulated"`
		DeletionPolicy string `json:"deletionPolicy"`
		Providers      struct {
			Kubernetes location `json:"kubernetes"`
		} `json:"providers"`
		Compute struct {
			Cluster string `json:"cluster"`
		} `json:"compute"`
		RecipePacks      []string                  `json:"recipePacks"`
		RecipeParameters map[string]map[string]any `json:"recipeParameters"`
		environmentConstraints
	}
	if err := decode(r, &props); err != nil {
		return err
	}
	e.Namespace, e.Simulated = props.Providers.Kubernetes.Namespace, props.Simulated
	e.DeletionPolicy = props.DeletionPolicy
	e.Cluster = cmp.Or(props.Providers.Kubernetes.Cluster, props.Compute.Cluster)
	e.Parameters, e.constraints = props.RecipeParameters, props.environmentConstraints
	return e.readPacks(ctx, props.RecipePacks, load)
}

// PackID returns the pack to which an entry of an environment's recipePacks refers. A bare name is in the environment's resource group.
func PackID(environment core.ID, ref string) core.ID {
	if id, err := core.ParseID(ref); err == nil {
		return id
	}
	return environment.Resource("Radius.Core/recipePacks", ref)
}

// readPacks adds the recipes of the packs. After a conflict it reads on and prefers the recipe with the policy Retain,
// because deletions use the result despite the error.
func (e *Environment) readPacks(
	ctx context.Context, packs []string, load func(context.Context, core.ID) (core.Resource, error),
) (conflict error) {
	type origin struct{ pack, typ string }
	from := map[string]origin{} // by lower-case type
	held := HeldPacks(e.resource)
	for _, ref := range packs {
		id := PackID(e.ID, ref)
		pack, err := load(ctx, id)
		if err != nil {
			return core.Errorf(core.CodeRecipeNotFound, "environment %q refers to the recipe pack %s: %w", e.Name, id, err).WithTarget(id.String())
		}
		if i := slices.IndexFunc(held, func(h HeldPack) bool { return h.ID.Equal(id) }); i >= 0 && len(pack.Properties) > 0 {
			pack = held[i].In(pack)
		}
		askers := askersOf(pack)
		var body struct {
			Recipes map[string]packRecipe `json:"recipes"`
		}
		if err := decode(pack, &body); err != nil {
			return err
		}
		for typ, d := range body.Recipes {
			if other, ok := from[strings.ToLower(typ)]; ok {
				conflict = core.Errorf(core.CodeConflict, "environment %q has two recipes for %s, from the packs %s and %s: remove one of them",
					e.Name, typ, other.pack, id.Name()).WithTarget(e.ID.String())
				if d.DeletionPolicy != radapp.DeletionPolicyRetain {
					continue
				}
				delete(e.Recipes, other.typ)
			}
			from[strings.ToLower(typ)] = origin{id.Name(), typ}
			def := Definition{Name: DefaultName, Kind: cmp.Or(d.Kind, d.RecipeKind), Path: cmp.Or(d.Source, d.RecipeLocation),
				Parameters: d.Parameters, PlainHTTP: d.PlainHTTP, DeletionPolicy: d.DeletionPolicy, Outputs: d.Outputs, Constraints: d.Constraints,
				Marks: d.Marks, pack: &pack, sealed: d.Sealed, version: VersionsOf(pack)[RegistrationKey(typ, DefaultName)]}
			askers.settle(&def, typ, d.ConnectionSecrets)
			e.Recipes[typ] = map[string]Definition{DefaultName: def}
		}
	}
	return conflict
}

func decode(r core.Resource, into any) error {
	if len(r.Properties) == 0 {
		return nil
	}
	if err := document.Unmarshal(r.Properties, into); err != nil {
		return core.Errorf(core.CodeInvalidContent, "the properties of %s do not match its type: %w", r.ID, err).WithTarget(r.ID.String())
	}
	return nil
}

// DefaultName is the name of the recipe that runs if the resource specifies none.
const DefaultName = "default"

// Lookup finds the recipe of a type by name. Types are compared by canonical name, so a recipe registered under
// an alias is found. The environment's own recipe is preferred to that of a pack. The error lists the registered recipes
// and explains how to add one.
func (e Environment) Lookup(resourceType, name string, canonical func(string) (string, bool)) (Definition, error) {
	name = cmp.Or(name, DefaultName)
	want := canonicalType(resourceType, canonical)
	var names []string
	var ofPack Definition
	for typ, byName := range e.Recipes {
		if !strings.EqualFold(canonicalType(typ, canonical), want) {
			continue
		}
		for n, d := range byName {
			switch {
			case n != name:
				names = append(names, n)
			case d.pack == nil:
				return d, nil
			default:
				ofPack = d
			}
		}
	}
	if ofPack.pack != nil {
		return ofPack, nil
	}
	slices.Sort(names)
	available := "none is registered for this type"
	if len(names) > 0 {
		available = "available: " + strings.Join(names, ", ")
	}
	return Definition{}, core.Errorf(core.CodeRecipeNotFound,
		"environment %q has no recipe %q for %s (%s); register one with: "+
			"radial recipe register %s --environment %s --resource-type %s --template-kind template --template-path <registry>/<repository>:<tag>",
		e.Name, name, resourceType, available, name, e.Name, resourceType).WithTarget(e.ID.String())
}

// parametersFor returns the environment's parameters for the recipe of a type. A recipe that the environment registers
// itself has all of them in its definition.
func (e Environment) parametersFor(d Definition, resourceType string, canonical func(string) (string, bool)) map[string]any {
	if d.pack == nil {
		return nil
	}
	want := canonicalType(resourceType, canonical)
	for typ, params := range e.Parameters {
		if strings.EqualFold(canonicalType(typ, canonical), want) {
			return params
		}
	}
	return nil
}

func canonicalType(t string, canonical func(string) (string, bool)) string {
	if canonical != nil {
		if c, ok := canonical(t); ok {
			return c
		}
	}
	return t
}
