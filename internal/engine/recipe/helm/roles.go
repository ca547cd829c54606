package helm

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// RoleKinds returns the kinds of RBAC that a chart renders with its registered values, for an empty cluster. Many public charts have
// them by default.
func (d *Driver) RoleKinds(ctx context.Context, def recipe.Definition) ([]string, error) {
	leave, err := d.downloads.Enter(ctx, nil)
	if err != nil {
		return nil, err
	}
	defer leave()
	chart, err := d.charts.Fetch(ctx, def.Reference())
	if err != nil {
		return nil, err
	}

	values := jsonvalue.OrEmpty(jsonvalue.Clone(def.Parameters))
	if _, err := takeOptions(values); err != nil {
		return nil, err
	}
	q := wire.Request{Chart: chart.Data, Release: &wire.Release{
		Name: "example", Namespace: "default", Revision: 1, Install: true, Time: d.o.Now(), Seed: []byte(rand.Text()),
	}}
	if q.Values, err = json.Marshal(values); err != nil {
		return nil, err
	}
	rendered, err := d.call(ctx, q, func(context.Context, wire.Lookup) (map[string]any, error) { return nil, nil })

	var kinds []string
	for _, m := range slices.Concat(rendered.Objects, rendered.Hooks) {
		var o struct{ APIVersion, Kind string }
		if json.Unmarshal(m.Object, &o) == nil && strings.HasPrefix(o.APIVersion, "rbac.authorization.k8s.io/") &&
			!slices.Contains(m.Events, "test") {
			kinds = append(kinds, o.Kind)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(kinds))), err
}
