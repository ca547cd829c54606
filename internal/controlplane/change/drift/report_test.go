package drift

import (
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/runtime/redact"
)

func TestReportHidesWhatWasSetByHandIfItMayBeASecret(t *testing.T) {
	const container = "/spec/template/spec/containers/0"
	ctx, _ := redact.With(t.Context())
	for _, c := range []struct {
		path   string
		actual any
		hidden bool
	}{
		{container + "/env/0/value", "x", true},
		{container + "/env/0", map[string]any{"name": "A", "value": "x"}, true},
		{container + "/args", []any{"x"}, true},
		{container + "/command/1", "x", true},
		{"/metadata/annotations/example.com~1note", "x", true},
		{"/data/DB_PASSWORD", "x", true},
		{"/data/url", "postgres://app:x@db", true},
		{container + "/env/0/value", nil, false},
		{container + "/image", "web:2", false},
		{"/metadata/labels/value", "x", false},
		{"/spec/replicas", int64(3), false},
		{"/data/colour", "red", false},
	} {
		f := modified(ctx, arm.DriftedObject{}, []extension.Difference{{Path: c.path, Expected: "y", Actual: c.actual}}).Fields[0]
		if f.Secret != c.hidden || (f.Actual == "") != (c.hidden || c.actual == nil) {
			t.Errorf("%s = %v is reported as %+v, want it hidden: %t", c.path, c.actual, f, c.hidden)
		}
	}
}
