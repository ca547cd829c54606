package resource

import (
	"bytes"
	"context"
	"encoding/json"
	"reflect"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/jsonvalue"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/core/schema"
	"github.com/radial-project/radial/internal/core/task"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store/seal"
)

// The recipe's template, not a schema, determines whether a recipe parameter is secret. A write therefore reads
// the template and seals every value that is not known to be public.

// Templates reports which parameters of a recipe are not secure. It is implemented by [recipe.Engine].
type Templates interface {
	PublicParameters(ctx context.Context, environment core.Resource, set recipe.ParameterSet) (map[string]bool, error)
}

// A write waits at most TemplateTimeout in total for its templates, and reads at most maxTemplateReads at a
// time.
const (
	TemplateTimeout  = 3 * time.Second
	maxTemplateReads = 4
)

// ParameterPath is the path that a sealed parameter is bound to. It has the
// form of a schema's path, so that a key rotation finds it.
func ParameterPath(set recipe.ParameterSet, name string) string {
	return schema.JoinPath(schema.Path(set.Path...), name)
}

// ParameterValues returns the values of all recipe parameters by their path.
func ParameterValues(id core.ID, props map[string]any) map[string]any {
	values := map[string]any{}
	for _, set := range recipe.ParameterSets(id.Type(), props) {
		for name, v := range set.Values {
			values[ParameterPath(set, name)] = v
		}
	}
	return values
}

// sealParameters seals the recipe parameters of a write in place. A null retains the stored sealed value, so
// that a client can send a GET response back. If a template cannot be read, only values that are already stored
// unsealed remain unsealed.
func (p *Provider) sealParameters(ctx context.Context, s Subject, stored core.Resource) error {
	sets := recipe.ParameterSets(s.ID.Type(), s.Properties)
	if len(sets) == 0 {
		return nil
	}
	storedProps, err := jsonvalue.Decode(stored.Properties)
	if err != nil {
		return err
	}
	before := ParameterValues(s.ID, storedProps)
	public, err := p.publicParameters(ctx, s, sets)
	if err != nil {
		return err
	}
	for i, set := range sets {
		for name, v := range set.Values {
			path := ParameterPath(set, name)
			_, sealedBySchema := v.(json.RawMessage)
			switch {
			case v == nil && seal.IsSealed(before[path]):
				if v, err = p.Sealer.Open(s.ID, path, before[path]); err != nil {
					return errUnreadable(s.ID, path)
				}
			case v == nil, sealedBySchema:
				continue
			case seal.IsSealed(v): // A client's value that only looks sealed must not be opened later.
			case public[i][lower(name)], public[i] == nil && reflect.DeepEqual(v, before[path]):
				continue
			}
			if set.Values[name], err = p.Sealer.Seal(s.ID, path, v); err != nil {
				return err
			}
		}
	}
	return nil
}

// publicParameters returns the public parameters of each set, or nil for a set whose template cannot be read.
// An unreadable template is not an error here: a recipe may be registered before it is published, and its run
// reports the problem.
func (p *Provider) publicParameters(ctx context.Context, s Subject, sets []recipe.ParameterSet) ([]map[string]bool, error) {
	public := make([]map[string]bool, len(sets))
	if p.Templates == nil {
		return public, nil
	}
	environment, err := p.recipeEnvironment(ctx, s)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, TemplateTimeout)
	defer cancel()
	var readers task.Group
	for first := range min(len(sets), maxTemplateReads) {
		readers.Go(func() {
			for i := first; i < len(sets) && ctx.Err() == nil; i += maxTemplateReads {
				_ = task.Catch(func() (err error) { // All parameters of an unreadable template count as secure.
					public[i], err = p.Templates.PublicParameters(ctx, environment, sets[i])
					return err
				})
			}
		})
	}
	readers.Wait()
	return public, nil
}

// recipeEnvironment returns the environment in which the recipes of a write are looked up, or the zero value if
// there is none. For an environment, this is the written resource itself.
func (p *Provider) recipeEnvironment(ctx context.Context, s Subject) (core.Resource, error) {
	if core.IsEnvironment(s.ID.Type()) {
		raw, err := jsonvalue.Encode(s.Properties)
		return core.Resource{ID: s.ID, Properties: raw}, err
	}
	if s.Placement.Environment.IsZero() {
		return core.Resource{}, nil
	}
	r, _, err := p.Store.Get(ctx, s.Placement.Environment)
	if core.IsCode(err, core.CodeNotFound) {
		return core.Resource{}, nil
	}
	return r, err
}

// OpenParameters opens the sealed recipe parameters in props, registers them for redaction in ctx, and returns
// copies of them keyed by path.
func OpenParameters(ctx context.Context, id core.ID, props map[string]any, open opener) (map[string]any, error) {
	opened := map[string]any{}
	for _, set := range recipe.ParameterSets(id.Type(), props) {
		for name, sealed := range set.Values {
			if !seal.IsSealed(sealed) {
				continue
			}
			path := ParameterPath(set, name)
			v, err := open(id, path, sealed)
			if err != nil {
				return nil, err
			}
			redact.Mask(ctx, v) // It may be sealed only because its template was unavailable. The driver registers secure ones.
			set.Values[name], opened[path] = v, jsonvalue.Clone(v)
		}
	}
	return opened, nil
}

// WithOpenParameters returns an environment or a recipe pack with its recipe
// parameters opened. The result must not be stored.
func (p *Provider) WithOpenParameters(ctx context.Context, r core.Resource) (core.Resource, error) {
	r, err := p.withOpenPacks(ctx, r)
	if err != nil || !bytes.Contains(r.Properties, []byte(seal.Envelope)) {
		return r, err
	}
	props, err := jsonvalue.Decode(r.Properties)
	if err != nil {
		return r, err
	}
	opened, err := OpenParameters(ctx, r.ID, props, p.Sealer.Open)
	if err != nil {
		return r, err
	}
	for _, set := range recipe.ParameterSets(r.ID.Type(), props) {
		for name := range set.Values {
			if _, sealed := opened[ParameterPath(set, name)]; sealed && recipe.IsPack(r.ID.Type()) {
				set.MarkSealed()
			}
		}
	}
	r.Properties, err = jsonvalue.Encode(props)
	return r, err
}

// ClearUnchangedParameters sets the opened parameters that a patch did not change to null. They then stay
// sealed even if the patch selects another template.
func ClearUnchangedParameters(id core.ID, props, opened map[string]any) {
	for _, set := range recipe.ParameterSets(id.Type(), props) {
		for name, v := range set.Values {
			if reflect.DeepEqual(v, opened[ParameterPath(set, name)]) {
				set.Values[name] = nil
			}
		}
	}
}
