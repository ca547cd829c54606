package helm

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
)

// A release without state is not always new: the store may be older than the cluster, or a namespace may have been restored. Its
// Secrets then have the only copy of its generated values.

// liveKey is a key that both the rendering and the cluster have in a Secret of the release.
type liveKey struct {
	secret         *object
	key            string
	rendered, live any
}

// inheritLiveValues gives a release without state the generated values that its Secrets have, and reports whether it must be rendered
// again. It fails if the rendering would overwrite a value that cannot be read back.
func (r *release) inheritLiveValues(ctx context.Context) (changed bool, err error) {
	if r.state.stored != "" || len(r.state.Generated) == 0 {
		return false, nil
	}
	keys, err := r.changedKeys(ctx)
	if err != nil {
		return false, err
	}

	for _, call := range slices.Sorted(maps.Keys(r.state.Generated)) {
		g := r.state.Generated[call]
		if value, found := liveValueOf(g, keys); found {
			g.Value = value
			r.state.Generated[call] = g
			changed = true
			continue
		}
		for _, k := range keys {
			if slices.Contains(g.Places, wire.SecretPlace(k.secret.Unstructured.Object, r.run.Scope.Namespace, k.key)) {
				return false, k.refusal()
			}
		}
	}
	return changed, nil
}

// changedKeys returns the keys that the rendering would change in the Secrets that the resource owns.
func (r *release) changedKeys(ctx context.Context) (keys []liveKey, _ error) {
	for _, o := range slices.Concat(r.objects, r.hooks) {
		if !o.is("Secret") {
			continue
		}
		live, err := r.lookup(ctx, o)
		if err != nil && !core.IsCode(err, core.CodeForbidden) { // A run may always read what it owns.
			return nil, err
		}
		if !strings.EqualFold(core.StringAt(live, "metadata", "annotations", kubernetes.OwnerKey), r.run.Owner.String()) {
			continue
		}

		rendered, present := secretData(o.Unstructured.Object), secretData(live)
		for _, key := range slices.Sorted(maps.Keys(rendered)) {
			if value, found := present[key]; found && value != rendered[key] {
				keys = append(keys, liveKey{secret: o, key: key, rendered: rendered[key], live: value})
			}
		}
	}
	return keys, nil
}

// liveValueOf returns what the cluster has in the keys that consist of a generated text, provided that they agree.
func liveValueOf(g wire.Generated, keys []liveKey) (_ json.RawMessage, found bool) {
	var text string
	if json.Unmarshal(g.Value, &text) != nil || text == "" {
		return nil, false
	}

	var values []any
	for _, k := range keys {
		if k.rendered == text {
			values = append(values, k.live)
		}
	}
	if len(slices.Compact(values)) != 1 {
		return nil, false
	}

	live, _ := values[0].(string)
	raw, err := json.Marshal(live)
	return raw, err == nil && utf8.ValidString(live)
}

func (k liveKey) refusal() error {
	return core.Errorf(core.CodeRecipeDeployment,
		"Radial has no record of this release, and would replace the key %q of its Secret %s/%s with "+
			"a newly generated value, so it has changed nothing: pass the present value to the chart as a parameter, or save a copy of "+
			"the Secret and remove the key to get a new value", k.key, k.secret.GetNamespace(), k.secret.GetName())
}
