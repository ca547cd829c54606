package resource

import (
	"bytes"
	"context"
	"encoding/json"
	"reflect"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/core/schema"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store/seal"
)

// Whether a recipe parameter is a secret is said by the recipe's template, not
// by a schema. A write therefore reads the template, and seals every value that
// is not known to be public.

// Templates tells which parameters of a recipe are not secure; [recipe.Engine]
// implements it.
type Templates interface {
	PublicParameters(ctx context.Context, environment core.Resource, set recipe.ParameterSet) (map[string]bool, error)
}

// A write waits templateTimeout for all its templates together, and reads at
// most maxTemplateReads at a time.
const (
	templateTimeout  = 3 * time.Second
	maxTemplateReads = 4
)

// parameterPath is the path that a sealed parameter is bound to. It has the
// form of a schema's path, so that a key rotation finds it.
func parameterPath(set recipe.ParameterSet, name string) string {
	return schema.Member(schema.Path(set.Path...), name)
}

// parameterValues returns the values of all recipe parameters by their path.
func parameterValues(id core.ID, props map[string]any) map[string]any {
	values := map[string]any{}
	for _, set := range recipe.ParameterSets(id.Type(), props) {
		for name, v := range set.Values {
			values[parameterPath(set, name)] = v
		}
	}
	return values
}

// sealParameters seals the recipe parameters of a write in place. A null keeps
// the sealed value that is stored, so that the answer of a GET can be sent back.
// When a template cannot be read, only values that are already stored unsealed
// remain so.
func (p *Provider) sealParameters(ctx context.Context, s Subject, stored core.Resource) error {
	sets := recipe.ParameterSets(s.ID.Type(), s.Properties)
	if len(sets) == 0 {
		return nil
	}
	storedProps, err := decode(stored.Properties)
	if err != nil {
		return err
	}
	before := parameterValues(s.ID, storedProps)
	public, err := p.publicParameters(ctx, s, sets)
	if err != nil {
		return err
	}
	for i, set := range sets {
		for name, v := range set.Values {
			path := parameterPath(set, name)
			_, sealedBySchema := v.(json.RawMessage)
			switch {
			case v == nil && seal.IsSealed(before[path]):
				if v, err = p.o.Sealer.Open(s.ID, path, before[path]); err != nil {
					return errUnreadable(s.ID, path)
				}
			case v == nil, sealedBySchema:
				continue
			case seal.IsSealed(v): // A client's value that only looks sealed must not be opened later.
			case public[i][lower(name)], public[i] == nil && reflect.DeepEqual(v, before[path]):
				continue
			}
			if set.Values[name], err = p.o.Sealer.Seal(s.ID, path, v); err != nil {
				return err
			}
		}
	}
	return nil
}

// publicParameters returns the public parameters of each set, nil for a set
// whose template cannot be read. That is no error here: a recipe may be
// registered before it is published, and its run reports what is wrong.
func (p *Provider) publicParameters(ctx context.Context, s Subject, sets []recipe.ParameterSet) ([]map[string]bool, error) {
	public := make([]map[string]bool, len(sets))
	if p.o.Templates == nil {
		return public, nil
	}
	environment, err := p.recipeEnvironment(ctx, s)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, templateTimeout)
	defer cancel()
	var readers sync.WaitGroup
	for first := range min(len(sets), maxTemplateReads) {
		readers.Go(func() {
			// A template that makes its reader panic is unreadable; it must not end the server.
			defer func() { _ = recover() }()
			for i := first; i < len(sets) && ctx.Err() == nil; i += maxTemplateReads {
				public[i], _ = p.o.Templates.PublicParameters(ctx, environment, sets[i])
			}
		})
	}
	readers.Wait()
	return public, nil
}

// recipeEnvironment returns the environment in which the recipes of a write are
// looked up: the written resource itself if it is one, the zero value for none.
func (p *Provider) recipeEnvironment(ctx context.Context, s Subject) (core.Resource, error) {
	if recipe.UsesPacks(s.ID.Type()) {
		raw, err := encode(s.Properties)
		return core.Resource{ID: s.ID, Properties: raw}, err
	}
	if s.Place.Environment.IsZero() {
		return core.Resource{}, nil
	}
	r, _, err := p.o.Store.Get(ctx, s.Place.Environment)
	if core.IsCode(err, core.CodeNotFound) {
		return core.Resource{}, nil
	}
	return r, err
}

// openParameters opens the sealed recipe parameters in props, conceals them in
// the run of ctx, and returns copies of them by their path.
func openParameters(ctx context.Context, id core.ID, props map[string]any, open opener) (map[string]any, error) {
	opened := map[string]any{}
	for _, set := range recipe.ParameterSets(id.Type(), props) {
		for name, sealed := range set.Values {
			if !seal.IsSealed(sealed) {
				continue
			}
			path := parameterPath(set, name)
			v, err := open(id, path, sealed)
			if err != nil {
				return nil, err
			}
			redact.Add(ctx, v)
			set.Values[name], opened[path] = v, clone(v)
		}
	}
	return opened, nil
}

// withOpenParameters returns an environment or a recipe pack with its recipe
// parameters opened.
func (p *Provider) withOpenParameters(ctx context.Context, r core.Resource) (core.Resource, error) {
	if !bytes.Contains(r.Properties, []byte(seal.Envelope)) {
		return r, nil
	}
	props, err := decode(r.Properties)
	if err != nil {
		return r, err
	}
	if _, err := openParameters(ctx, r.ID, props, p.o.Sealer.Open); err != nil {
		return r, err
	}
	r.Properties, err = encode(props)
	return r, err
}

// keepSealed replaces by null the opened parameters that a patch has left
// unchanged. They then stay sealed even if the patch names another template.
func keepSealed(id core.ID, props, opened map[string]any) {
	for _, set := range recipe.ParameterSets(id.Type(), props) {
		for name, v := range set.Values {
			if reflect.DeepEqual(v, opened[parameterPath(set, name)]) {
				set.Values[name] = nil
			}
		}
	}
}
