package extension

import (
	"context"
	"encoding/json"
	"maps"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// ControlPlane is the [Target] for the resources of the control plane. With a Group it serves the import Radius, whose declarations
// have the form {"import": "Radius", "type": …, "properties": {"name", "properties", "tags"}}, and a resource's ID also serves as
// its UID. Without one it serves the resources that are declared by their ID.
type ControlPlane struct {
	Unsupported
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
	if w.Resolver == nil {
		return nil, NoResolverError(s)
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
	ref := Ref{ID: id, Type: r.Type, APIVersion: r.APIVersion, Owner: r.Owner}
	if r.ID.IsZero() {
		ref.Identifiers, _ = json.Marshal(map[string]string{"name": id.Name()}) // Strings always marshal.
	}
	return ref
}

// Address returns the ID of a resource and the body of its PUT request.
func (t ControlPlane) Address(r Resource) (core.ID, map[string]any, error) {
	if !r.ID.IsZero() {
		return r.ID, r.Properties, nil
	}
	name, _ := r.Properties["name"].(string)
	id, err := t.id(r.Type, name)
	body := maps.Clone(r.Properties)
	delete(body, "name")
	return id, body, err
}

// existing completes the reference to a resource that exists.
func (t ControlPlane) existing(ref Ref, id core.ID) Ref {
	if ref.ID = id; !t.Group.IsZero() {
		ref.UID = id.Key()
	}
	return ref
}

// Identify implements [Target].
func (t ControlPlane) Identify(_ context.Context, r Resource) (State, error) {
	id, _, err := t.Address(r)
	return State{Ref: t.ref(r, id)}, err
}

// Preview implements [Target].
func (t ControlPlane) Preview(ctx context.Context, r Resource) (State, error) {
	id, body, err := t.Address(r)
	if err != nil || len(r.Unevaluated) > 0 || r.Patch {
		if r.Mode == Preflight && !r.ID.IsZero() {
			err = t.CheckType(ctx, id, r.APIVersion)
		}
		return State{Ref: t.ref(r, id)}, err
	}
	preview, err := t.API.Preview(ctx, id, r.APIVersion, body)
	return State{Ref: t.ref(r, id), Properties: preview, Metadata: &PreviewMetadata{ReadOnly: []string{
		"/systemData", "/properties/provisioningState", "/properties/status", "/properties/recipe",
	}}}, err
}

// CheckType rejects a type or an API version that the control plane does not serve, for a resource whose body cannot be previewed.
func (t ControlPlane) CheckType(ctx context.Context, id core.ID, version string) error {
	_, err := t.API.Get(ctx, id, version)
	if core.IsCode(err, core.CodeInvalidResourceType) || core.IsCode(err, core.CodeInvalidAPIVersion) {
		return err
	}
	return nil
}

// Apply implements [Target].
func (t ControlPlane) Apply(ctx context.Context, r Resource) (State, error) {
	id, body, err := t.Address(r)
	if err != nil {
		return State{}, err
	}
	written, operation, err := t.API.Put(ctx, id, r.APIVersion, body, r.Patch)
	if err != nil {
		return State{}, err
	}
	ref := t.existing(t.ref(r, id), id)
	ref.Created, _ = time.Parse(time.RFC3339Nano, core.StringAt(written, "systemData", "createdAt")) // The zero time means unknown.
	if operation != "" {
		return State{Ref: ref}, Pending{Operation: operation}
	}
	return State{Ref: ref, Properties: written, Note: warningOf(written)}, nil
}

func warningOf(resource map[string]any) string {
	status, _, _ := core.LookupPointer(resource, "/properties/status")
	fields, _ := status.(map[string]any)
	return strings.Trim(core.StringAt(fields, "warning")+"; "+core.StringAt(fields, "drift", "warning"), "; ")
}

// AwaitOperation implements [Target].
func (t ControlPlane) AwaitOperation(ctx context.Context, ref Ref, p Pending, block bool) (State, error) {
	read := t.API.Operation
	if block {
		read = t.API.Await
	}
	op, err := read(ctx, p.Operation)
	s := State{Accepted: op.Created}
	switch {
	case core.IsCode(err, core.CodeNotFound) && p.Deletion:
		return s, nil // The operation was deleted with the resource.
	case core.IsCode(err, core.CodeNotFound):
		return s, t.checkProvisioned(ctx, ref)
	case err != nil:
		return s, err
	case !op.State.Terminal():
		return s, p
	case p.Deletion:
		return s, op.Failure("its deletion")
	}
	if err := op.Failure("its operation"); err != nil {
		return s, err
	}
	written, _ := t.API.Get(ctx, op.ResourceID, op.APIVersion) // The write has succeeded even if its caller may not read the result.
	s.Note = warningOf(written)
	return s, nil
}

// checkProvisioned derives the outcome of a write whose operation has expired from the live resource.
func (t ControlPlane) checkProvisioned(ctx context.Context, ref Ref) error {
	live, err := t.Get(ctx, ref)
	if state := core.StringAt(live.Properties, "properties", "provisioningState"); state != "" && core.State(state) != core.StateSucceeded {
		return core.Errorf(core.CodeConflict,
			"the resource is in state %s, and the operation that this deployment started no longer exists: deploy again", state)
	}
	return err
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
	return State{Ref: t.existing(ref, id), Properties: resource}, err
}

// Delete implements [Target]. A type that is unknown cannot have stored resources, and an API version that is unknown does not
// prevent the deletion.
func (t ControlPlane) Delete(ctx context.Context, ref Ref) error {
	id, err := t.find(ref)
	if err != nil {
		return err
	}
	operation, err := t.API.Delete(ctx, id, ref.APIVersion)
	if core.IsCode(err, core.CodeInvalidAPIVersion) && ref.APIVersion != "" {
		operation, err = t.API.Delete(ctx, id, "")
	}
	switch {
	case core.IsCode(err, core.CodeNotFound), core.IsCode(err, core.CodeInvalidResourceType):
		return nil
	case err == nil && operation != "":
		return Pending{Operation: operation, Deletion: true}
	}
	return err
}

// Invoke implements [Target].
func (t ControlPlane) Invoke(ctx context.Context, ref Ref, action string, args map[string]any) (any, error) {
	result, err := t.API.Invoke(ctx, ref.ID, ref.APIVersion, action, args)
	if err == nil {
		redact.Add(ctx, result)
	}
	return result, err
}

// Relations implements [Target].
func (t ControlPlane) Relations(ref Ref) Relations {
	id, err := t.find(ref)
	if err != nil {
		return Relations{}
	}
	return Relations{Key: t.API.Canonical(id).Key()}
}

// Examine implements [Target].
func (t ControlPlane) Examine(ctx context.Context, ref Ref, q Inquiry) (Finding, error) {
	id, err := t.find(ref)
	if err != nil {
		return Finding{}, err
	}
	return t.API.Examine(ctx, id, q)
}

// Detach implements [Target].
func (t ControlPlane) Detach(ctx context.Context, ref Ref) error {
	id, err := t.find(ref)
	if err != nil {
		return err
	}
	return t.API.Detach(ctx, id)
}

// ConfigID implements [Target]. It returns the key of the resource group.
func (t ControlPlane) ConfigID(context.Context) (string, error) { return t.Group.Key(), nil }
