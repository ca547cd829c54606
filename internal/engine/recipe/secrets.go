package recipe

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// registerPublic names the parts of a context that are no secrets, even if a weak secret equals one of them.
func (c Context) registerPublic(ctx context.Context) {
	known := redact.From(ctx)
	texts := []string{c.Resource.ID, c.Application.Name, c.Environment.Name}
	if k := c.Runtime.Kubernetes; k != nil {
		texts = append(texts, k.Namespace)
	}
	if c.Azure != nil {
		texts = append(texts, c.Azure.Subscription.ID, c.Azure.ResourceGroup.ID)
	}
	if c.AWS != nil {
		texts = append(texts, c.AWS.Account, c.AWS.Region)
	}
	for _, text := range texts {
		known.Public(text)
	}
}

// registerInputs registers the parameters that were stored as secrets or are marked as such. It records that the other inputs of a run
// are not computed from secrets, except those that the driver registers, and the parameters that take one from the context.
func (r Run) registerInputs(ctx context.Context) {
	known := redact.From(ctx)
	known.Name(r.Definition.Name)
	for _, layer := range append(slices.Clone(r.Inherited), r.Parameters) {
		known.AddRecorded(layer)
		RegisterSecrets(ctx, r.Definition.Marks.Tree(layer), layer)
	}
	known.Independent("", r.Context.toMap())
	known.Independent("", r.Context.Resource.Properties)
	for _, connection := range r.Context.Resource.Connections {
		known.Independent("", connection.Properties)
	}
	if parameters, err := ExpandValid(r.Parameters, r.Context.WithoutSecrets(ctx), r.Supplied...); err == nil {
		known.Independent("", parameters)
	}
	for _, layer := range r.Inherited {
		if parameters, err := ExpandValid(layer, r.Context.WithoutSecrets(ctx)); err == nil {
			known.Independent("", parameters)
		}
	}
}

// WithoutSecrets returns the context with a mark in place of each secret. It omits the resource's parameters, of which only a
// driver knows whether they are secure.
func (c Context) WithoutSecrets(ctx context.Context) Context {
	hide := func(properties map[string]any) map[string]any {
		return redact.MapFields("", properties, func(name string, v any) any {
			if redact.From(ctx).RevealsField(name, v) {
				return redact.Mark
			}
			return v
		}).(map[string]any)
	}
	c.Resource.Properties, c.Resource.Connections = hide(c.Resource.Properties), maps.Clone(c.Resource.Connections)
	delete(c.Resource.Properties, "recipe")
	for name, connection := range c.Resource.Connections {
		connection.Properties, connection.named = hide(connection.Properties), hide(connection.named)
		c.Resource.Connections[name] = connection
	}
	return c
}

// sealRevealing turns the values that contain a secret of the run, or one that the recipe returns, into secrets. It is the last
// defence for every driver: none can follow a secret through a cluster, a provider, an extension or a script. It leaves alone the
// values that the driver has found to be [redact.Values.Independent].
func (r *Result) sealRevealing(ctx context.Context, def Definition) error {
	if err := redact.From(ctx).Err(); err != nil {
		return err
	}
	var returned []string
	for _, v := range r.Secrets {
		if text, ok := v.(string); ok { // A secret object often repeats public values.
			returned = append(returned, text)
		}
	}
	reveals := redact.From(ctx).WithReturned(returned)
	for _, g := range r.Grants {
		if reveals("role", g.Role) || reveals("scope", g.Scope) {
			return core.Errorf(core.CodeRecipeOutputs, "recipe %q (%s): a grant contains a secret: state only a role and the ID of a resource",
				def.Name, def.Path)
		}
	}
	for _, name := range slices.Concat(slices.Sorted(maps.Keys(r.Values)), slices.Sorted(maps.Keys(r.Secrets))) {
		if reveals("", map[string]any{name: nil}) {
			return core.Errorf(core.CodeRecipeOutputs, "recipe %q (%s): the name of an output contains a secret: use a constant name",
				def.Name, def.Path)
		}
		if v, public := r.Values[name]; public && reveals(name, v) && reveals(cmp.Or(r.sources[name], name), v) {
			r.seal(name)
		}
	}
	return nil
}

// seal turns a value into a secret. Connections pass on both in the same way.
func (r *Result) seal(name string) {
	if r.Secrets == nil {
		r.Secrets = map[string]any{}
	}
	if _, taken := r.Secrets[name]; !taken {
		r.Secrets[name] = r.Values[name]
	}
	delete(r.Values, name)
	r.Sealed = append(r.Sealed, name)
	r.Warnings = append(r.Warnings, fmt.Sprintf("the value %q is computed from a secret or contains one, so it is stored as a secret: "+
		"connections and listSecrets have it, and GET does not", name))
}
