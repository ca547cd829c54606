package recipe

import (
	"fmt"
	"testing"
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
