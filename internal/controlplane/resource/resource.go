// Package resource is the provider of every resource type: one generic resource
// whose behaviour comes from its type's manifest (schema, capabilities), never
// from its name.
//
// The front half, [Provider], answers the API: a write runs defaults, then
// validation of the plaintext, then sealing, then one transaction that stores
// resource, edges, implicit parents and operation. The back half,
// [Controller], is the default controller of the workers: it stores inert
// resources as they are and runs recipes for all others.
//
// What a type means beyond its manifest comes in from outside: [Membership]
// (applications and environments) and [Kind] (checks of one type).
package resource

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/manifest"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/document"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/seal"
)

// DefaultDeadline is how long an operation may take.
const DefaultDeadline = 24 * time.Hour

// DefaultRecipeDeadline is how long one run of a recipe, or the deletion of what
// it made, may take: less than the operation, so that its end is told as
// the recipe's failure and remembered.
const DefaultRecipeDeadline = 12 * time.Hour

// Subject is a write as checks see it: valid by its schema, in plaintext.
type Subject struct {
	ID   core.ID
	Type *manifest.TypeVersion
	// Properties are in plaintext: never to be logged or quoted.
	Properties map[string]any
	// Owner is the object that the resource stands for, zero for none.
	Owner core.Owner
	// ImplicitParents asks for group and application to be made.
	ImplicitParents bool
	SystemData      core.SystemData
	// Place is to what it belongs: for [Kind].Check only.
	Place Place
}

// Place is to what a resource belongs.
type Place struct {
	Application core.ID
	Environment core.ID
	// Parents are made with the resource where they do not exist.
	Parents []core.Resource
}

// Membership decides to what a resource belongs, and whether it may.
type Membership interface {
	Place(ctx context.Context, s Subject) (Place, error)
}

// Kind is what a type means beyond its manifest. Nil members do nothing.
type Kind struct {
	// Check refuses a write.
	Check func(ctx context.Context, s Subject) error
	// RefusesDeleteInUse refuses to delete what others use, in the transaction.
	RefusesDeleteInUse bool
	// Edges are to what a resource of this type uses, beside its connections.
	Edges func(id core.ID, props map[string]any) []core.Edge
	// Renders says that Radial makes what a resource of this type stands for,
	// unless it is manual, by no recipe of anyone's. Its run gets what each
	// connection carries, what its Edges lead to, and a secret of its own.
	Renders bool
}

// Options of a Provider. Store, Types, Sealer and Members are required.
type Options struct {
	Store   store.Store
	Types   *manifest.Registry
	Sealer  *seal.Sealer
	Members Membership
	// Templates tells which recipe parameters may be shown; nil seals them all.
	Templates Templates
	// Authorship records who writes; nil records nothing.
	Authorship AuthorshipFunc
	// Kinds by the type's name in lower case.
	Kinds    map[string]Kind
	Deadline time.Duration
	// RecipeDeadline of one run of a recipe.
	RecipeDeadline time.Duration
	// Ended signals the end of an operation, for recipes that wait for those which
	// they began ([feed.Broker.Operation]).
	Ended func(operation string) (ended <-chan struct{}, stop func())
	// RecipeMay decides what the recipe of a resource may do with resources of the
	// control plane, given the properties of a write; nil allows nothing.
	RecipeMay func(ctx context.Context, of core.Resource, a Access, id core.ID, properties map[string]any) error
	Now       func() time.Time
	NewID     func() string
}

// Provider answers reads and writes of resources. It is safe for concurrent use.
type Provider struct{ o Options }

// New returns a provider.
func New(o Options) *Provider {
	if o.Deadline == 0 {
		o.Deadline = DefaultDeadline
	}
	if o.RecipeDeadline == 0 {
		o.RecipeDeadline = DefaultRecipeDeadline
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.NewID == nil {
		o.NewID = uuid.NewString
	}
	return &Provider{o: o}
}

// Answer is what a write answers.
type Answer struct {
	Resource arm.Resource
	ETag     string
	// Operation is the id of the operation to follow, "" when the write is
	// complete.
	Operation string
	// Missing says that there was nothing to delete.
	Missing bool
}

// Request is a request on one resource.
type Request struct {
	ID            core.ID
	APIVersion    string
	Preconditions armhttp.Preconditions
	SystemData    core.SystemData
	// Parent is the operation that waits for the one which the request starts,
	// "" for none.
	Parent string
	// Authorship, unless nil, replaces that of [Options].
	Authorship AuthorshipFunc

	// rerun runs the recipe even if its inputs are unchanged.
	rerun bool
	// tagsOnly marks a PATCH that changes tags and no property.
	tagsOnly bool
}

// resolve finds the type of an id and returns the id under the type's present
// name (K-12: an alias is one resource with it).
func (p *Provider) resolve(id core.ID, apiVersion string) (core.ID, *manifest.TypeVersion, error) {
	tv, err := p.o.Types.Lookup(id.Type(), apiVersion)
	if err != nil {
		return id, nil, err
	}
	return id.WithType(tv.Type), tv, nil
}

// RefusesDeleteInUse reports whether a resource of a type is only deleted when nothing uses
// it.
func (p *Provider) RefusesDeleteInUse(resourceType string) bool {
	t, ok := p.o.Types.Canonical(resourceType)
	return ok && p.o.Kinds[lower(t)].RefusesDeleteInUse
}

// Get answers one resource.
func (p *Provider) Get(ctx context.Context, req Request) (Answer, error) {
	id, tv, err := p.resolve(req.ID, req.APIVersion)
	if err != nil {
		return Answer{}, err
	}
	r, _, err := p.o.Store.Get(ctx, id)
	if err != nil {
		return Answer{}, err
	}
	out, err := p.show(ctx, r, tv)
	return Answer{Resource: out, ETag: r.ETag}, err
}

// List answers a page of the resources of a type at and below a scope.
// A name that is not "" selects the resources of that name.
func (p *Provider) List(
	ctx context.Context, collection core.ID, apiVersion, name string, page armhttp.PageOf,
) ([]arm.Resource, string, error) {
	id, tv, err := p.resolve(collection, apiVersion)
	if err != nil {
		return nil, "", err
	}
	if _, _, err := p.o.Store.Get(ctx, id.Scope()); err != nil {
		return nil, "", err
	}
	found, err := p.o.Store.List(ctx, store.Query{Scope: id.Scope(), Type: tv.Type, Name: name, Limit: page.Limit, After: page.After})
	if err != nil {
		return nil, "", err
	}
	return p.showPage(ctx, found, tv)
}

// Outputs are rows of their own, which the size of a store's page does not count.
// They are read for outputBatch resources at a time, and a page ends at pageOutputs.
const (
	outputBatch = 200
	pageOutputs = 10_000
)

// showPage shows the resources of a page, and returns where the next page begins.
func (p *Provider) showPage(ctx context.Context, page store.Page, tv *manifest.TypeVersion) ([]arm.Resource, string, error) {
	out := make([]arm.Resource, 0, len(page.Resources))
	count := 0
	for batch := range slices.Chunk(page.Resources, outputBatch) {
		ids := make([]core.ID, len(batch))
		for i, r := range batch {
			ids[i] = r.ID
		}
		outputs, err := p.o.Store.OutputsOf(ctx, ids)
		if err != nil {
			return nil, "", err
		}
		for _, r := range batch {
			key := r.ID.Key()
			shown, err := p.showWith(r, p.versionOf(r, tv), outputs[key])
			if err != nil {
				return nil, "", err
			}
			out = append(out, shown)
			if count += len(outputs[key]); count >= pageOutputs && len(out) < len(page.Resources) {
				return out, key, nil
			}
		}
	}
	return out, page.Next, nil
}

// decode reads a JSON object; numbers keep their digits. nil reads as empty.
func decode(raw json.RawMessage) (map[string]any, error) {
	object := map[string]any{}
	if len(raw) == 0 {
		return object, nil
	}
	if err := document.Unmarshal(raw, &object); err != nil {
		return nil, err
	}
	if object == nil {
		object = map[string]any{}
	}
	return object, nil
}
