package extension

import (
	"context"
	"encoding/json"
	"maps"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/lazyregexp"
)

// ControlPlane is the [Target] of the import Radius. It creates control plane resources in Group from
// declarations of the form {"import": "Radius", "type": …, "properties": {"name", "properties", "tags"}}.
//
// Writes start operations, and Apply blocks until they finish. Callers that can wait without occupying a worker
// use Address and API instead.
type ControlPlane struct {
	API   ResourceAPI
	Group core.ID
}

var _ Target = ControlPlane{}

// controlPlaneImport matches Radius and the names that its tools generate for the types of one namespace, such
// as radiusmycompanydata for MyCompany.Data.
var controlPlaneImport = lazyregexp.New(`^(?i:radius[a-z0-9]*)$`)

// ImportsControlPlane reports whether an import's provider is Radius, or a provider that the Radius tools
// generate for the types of a namespace.
func ImportsControlPlane(provider string) bool { return controlPlaneImport().MatchString(provider) }

// IsControlPlane reports whether a scope refers to the control plane.
func IsControlPlane(s Scope) bool { return s.Type == "" && ImportsControlPlane(s.Extension) }

// Flat returns a resource with its properties also copied to the top level, where templates compiled for Radius
// may read them. Existing top-level fields take precedence.
func Flat(resource map[string]any) map[string]any {
	properties, _ := resource["properties"].(map[string]any)
	flat := maps.Clone(properties)
	if flat == nil {
		return resource
	}
	maps.Copy(flat, resource)
	return flat
}

// WithControlPlane returns a resolver that resolves the import Radius to c and delegates all other scopes to r.
func WithControlPlane(r Resolver, c ControlPlane) Resolver { return withControlPlane{r, c} }

type withControlPlane struct {
	Resolver
	c ControlPlane
}

// Resolve implements [Resolver].
func (w withControlPlane) Resolve(ctx context.Context, cache *RunCache, s Scope, secrets Secrets) (Target, error) {
	if IsControlPlane(s) {
		return w.c, nil
	}
	return w.Resolver.Resolve(ctx, cache, s, secrets)
}

func (t ControlPlane) id(kind, name string) (core.ID, error) {
	if name == "" {
		return core.ID{}, core.Errorf(core.CodeInvalidTemplate, "a %s of the import Radius needs properties.name", kind)
	}
	if strings.HasPrefix(name, "/") || !strings.Contains(kind, "/") {
		return core.ID{}, core.Errorf(core.CodeInvalidTemplate, "%q is not a valid name for a %s", name, kind)
	}
	return t.Group.Resource(kind, name), nil
}

func (t ControlPlane) ref(r Resource, id core.ID) Ref {
	identifiers, _ := json.Marshal(map[string]string{"name": id.Name()}) // Strings always marshal.
	return Ref{ID: id, Type: r.Type, APIVersion: r.APIVersion, Identifiers: identifiers, Owner: r.Owner}
}

// Address returns the ID of a resource and the body of its PUT request.
func (t ControlPlane) Address(r Resource) (core.ID, map[string]any, error) {
	name, _ := r.Properties["name"].(string)
	id, err := t.id(r.Type, name)
	body := maps.Clone(r.Properties)
	delete(body, "name")
	return id, body, err
}

// CreatedRef returns the reference to a resource that exists. In the control plane, the ID also serves as the
// UID.
func (t ControlPlane) CreatedRef(r Resource, id core.ID) Ref {
	ref := t.ref(r, id)
	ref.UID = id.Key()
	return ref
}

// Preview implements [Target].
func (t ControlPlane) Preview(ctx context.Context, r Resource) (State, error) {
	id, body, err := t.Address(r)
	if err != nil || len(r.Unevaluated) > 0 {
		return State{Ref: t.ref(r, id)}, err
	}
	preview, err := t.API.Preview(ctx, id, r.APIVersion, body)
	return State{Ref: t.ref(r, id), Properties: preview, Metadata: &PreviewMetadata{ReadOnly: []string{
		"/systemData", "/properties/provisioningState", "/properties/status", "/properties/recipe",
	}}}, err
}

// Apply implements [Target].
func (t ControlPlane) Apply(ctx context.Context, r Resource) (State, error) {
	id, body, err := t.Address(r)
	if err != nil {
		return State{}, err
	}
	_, operation, err := t.API.Put(ctx, id, r.APIVersion, body, false)
	if err != nil {
		return State{}, err
	}
	s := State{Ref: t.CreatedRef(r, id)}
	if err := t.await(ctx, operation); err != nil {
		return s, err
	}
	s.Properties, err = t.API.Get(ctx, id, r.APIVersion)
	return s, err
}

func (t ControlPlane) await(ctx context.Context, operation string) error {
	if operation == "" {
		return nil
	}
	op, err := t.API.Await(ctx, operation)
	if err != nil {
		return err
	}
	return op.Failure("its operation")
}

// find returns the ID of a reference, or derives it from the name in its identifiers.
func (t ControlPlane) find(ref Ref) (core.ID, error) {
	if !ref.ID.IsZero() {
		return ref.ID, nil
	}
	var named struct {
		Name string `json:"name"`
	}
	if err := json.Unmarshal(ref.Identifiers, &named); err != nil {
		return core.ID{}, core.Errorf(core.CodeInvalidTemplate, "cannot parse the identifiers of a %s", ref.Type)
	}
	return t.id(ref.Type, named.Name)
}

// Get implements [Target].
func (t ControlPlane) Get(ctx context.Context, ref Ref) (State, error) {
	id, err := t.find(ref)
	if err != nil {
		return State{}, err
	}
	resource, err := t.API.Get(ctx, id, ref.APIVersion)
	s := State{Ref: ref, Properties: resource}
	s.Ref.ID, s.Ref.UID = id, id.Key()
	return s, err
}

// Delete implements [Target].
func (t ControlPlane) Delete(ctx context.Context, ref Ref) error {
	id, err := t.find(ref)
	if err != nil {
		return err
	}
	operation, err := t.API.Delete(ctx, id, ref.APIVersion)
	if core.IsCode(err, core.CodeNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	return t.await(ctx, operation)
}

// Examine implements [Examiner].
func (t ControlPlane) Examine(ctx context.Context, ref Ref, q Inquiry) (Finding, error) {
	id, err := t.find(ref)
	if err != nil {
		return Finding{}, err
	}
	return t.API.Examine(ctx, id, q)
}

// Detach implements [Detacher].
func (t ControlPlane) Detach(ctx context.Context, ref Ref) error {
	id, err := t.find(ref)
	if err != nil {
		return err
	}
	return t.API.Detach(ctx, id)
}

// ConfigID implements [Target]. It returns the key of the resource group.
func (t ControlPlane) ConfigID(context.Context) (string, error) { return t.Group.Key(), nil }
