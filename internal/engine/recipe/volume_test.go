package recipe

import (
	"context"
	"fmt"
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func TestOnlyANewServerUnderTheRuleIgnoresAnEmptyRegisteredStorage(t *testing.T) {
	const builtin = "builtin:redis@sha256:1"
	required, missing := Volume{Required: true}, Volume{Missing: true}

	for name, c := range map[string]struct {
		path        string
		keepData    bool
		recorded    *Definition
		own         map[string]any
		want        Volume
		wantStorage any
	}{
		"without the rule":    {builtin, false, nil, nil, missing, ""},
		"new":                 {builtin, true, nil, nil, required, nil},
		"from a directory":    {"file:///a@b/redis/template.json", true, nil, nil, required, nil},
		"from a registry":     {"r:5000/redis:1@sha256:1", true, nil, nil, required, nil},
		"asks for none":       {builtin, true, nil, map[string]any{"storage": ""}, Volume{Required: true, Missing: true}, ""},
		"asks for a size":     {builtin, false, nil, map[string]any{"storage": "1Gi"}, Volume{}, "1Gi"},
		"older than the rule": {builtin, true, &Definition{Path: "builtin:redis@sha256:0"}, nil, missing, ""},
		"outlives the rule":   {builtin, false, &Definition{Path: builtin, Volume: required}, nil, required, nil},
		"had another recipe":  {builtin, true, &Definition{Path: "r/cloud:1"}, nil, required, nil},
		"no server":           {"builtin:postgresql-shared", true, nil, nil, Volume{}, ""},
	} {
		d, r := &fakeDriver{}, request()
		r.Recorded = c.recorded
		r.Properties["recipe"] = map[string]any{"parameters": c.own}
		r.Environment = environment(fmt.Sprintf(`{"compute":{"namespace":"n"},"recovery":{"keepData":%t},
			"recipes":{%q:{"default":{"templateKind":"template","templatePath":%q,"parameters":{"storage":""}}}}}`,
			c.keepData, redis.Type(), c.path))

		result, err := engine(d).Execute(t.Context(), r)
		if storage := d.run.Parameters["storage"]; err != nil || result.Definition.Volume != c.want || storage != c.wantStorage {
			t.Errorf("%s: got %+v, the storage %#v and %v, want %+v and %#v", name, result.Definition.Volume, storage, err, c.want, c.wantStorage)
		}
	}
}

// declaringDriver fetches a template that declares a product.
type declaringDriver struct {
	fakeDriver
	product string
}

func (d *declaringDriver) Fetch(context.Context, Run) (any, string, error) { return d, "", nil }

func (d *declaringDriver) MetadataString(...string) string { return d.product }

func TestDeclarationGuardsTheVolumeOfAnyTemplateButChangesNoRunningServer(t *testing.T) {
	const renamed = "r/orders-db:2"
	required, missing := Volume{Required: true}, Volume{Missing: true}
	running := []core.Output{{ID: core.KubernetesID(core.LocalCluster, "n", "apps", "StatefulSet", "redis-abc")}}

	for name, c := range map[string]struct {
		path, declared string
		recorded       *Definition
		previous       []core.Output
		want           Volume
	}{
		"a renamed copy":             {path: renamed, declared: "redis", want: required},
		"a product without a row":    {path: renamed, declared: "own", want: required},
		"no declaration":             {path: renamed},
		"a released template":        {path: "r/redis:1", want: required},
		"a denial of being one":      {path: "r/redis:1", declared: "No server", want: required},
		"a copy that ran before":     {renamed, "redis", &Definition{Path: "r/orders-db:1"}, running, missing},
		"from the bundled recipe":    {renamed, "redis", &Definition{Path: "builtin:redis"}, running, missing},
		"back to the bundled one":    {"builtin:redis", "", &Definition{Path: renamed, Product: "redis"}, running, missing},
		"after another product":      {renamed, "own", &Definition{Path: "builtin:redis"}, running, required},
		"after a download's failure": {renamed, "redis", &Definition{Path: renamed}, nil, required},
	} {
		d, r := &declaringDriver{product: c.declared}, request()
		d.result.Outputs = c.previous
		r.Recorded, r.Previous = c.recorded, c.previous
		r.Record = func(context.Context, []core.Output, []core.ID) error { return nil }
		r.Environment = environment(fmt.Sprintf(`{"compute":{"namespace":"n"},"recovery":{"keepData":true},
			"recipes":{%q:{"default":{"templateKind":"template","templatePath":%q,"parameters":{"storage":""}}}}}`, redis.Type(), c.path))

		result, err := engine(d).Execute(t.Context(), r)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if _, isEmpty := d.run.Parameters["storage"]; result.Definition.Volume != c.want || isEmpty == c.want.Required {
			t.Errorf("%s: got %+v with the parameters %v, want %+v", name, result.Definition.Volume, d.run.Parameters, c.want)
		}
	}
}
