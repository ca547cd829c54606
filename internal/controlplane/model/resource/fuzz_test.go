package resource

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core/schema"
	"github.com/radial-project/radial/internal/testenv/fuzztest"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// referenceMergePatch implements the algorithm in section 2 of RFC 7396 without modifying its arguments.
func referenceMergePatch(target, patch any) any {
	change, ok := patch.(map[string]any)
	if !ok {
		return patch
	}
	out := map[string]any{}
	if object, ok := target.(map[string]any); ok {
		for name, v := range object {
			out[name] = v
		}
	}
	for name, v := range change {
		if v == nil {
			delete(out, name)
		} else {
			out[name] = referenceMergePatch(out[name], v)
		}
	}
	return out
}

// FuzzPatch runs a stored object and a patch through the steps that PATCH performs before storing the result.
func FuzzPatch(f *testing.F) {
	f.Add([]byte(`{"a":"b","c":{"d":"e","f":"g"}}`), []byte(`{"a":"z","c":{"f":null}}`))
	f.Add([]byte(`{"a":[{"b":"c"}]}`), []byte(`{"a":{"0":null}}`))
	f.Add([]byte(`{"password":"p","text":"t"}`), []byte(`{"password":null,"text":{"x":[null]}}`))
	f.Add([]byte(`{}`), []byte(`{"a":{"bb":{"ccc":null}},"list":[{"token":"t"}],"n":1e999}`))
	f.Add([]byte(`{"$sealed":"x"}`), []byte(`{"tags":{"a":null},"$sealed":{"$sealed":1}}`))
	types, err := schema.Compile(json.RawMessage(`{"type":"object","properties":{
		"password":{"type":"string","minLength":2,"x-radius-sensitive":true},"text":{"type":"string","default":"d"},"n":{"type":"integer"},
		"made":{"type":"string","readOnly":true},"list":{"type":"array",
		"items":{"type":"object","properties":{"token":{"type":"string","x-radius-sensitive":true}}}}}}`))
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, stored, patch []byte) {
		fuzztest.LimitAllocations(t, len(stored)+len(patch), func() {
			var target, change map[string]any
			if armhttp.Decode(stored, &target) != nil || target == nil || armhttp.Decode(patch, &change) != nil || change == nil {
				return
			}
			want := referenceMergePatch(jsonvalue.Clone(target), jsonvalue.Clone(change))
			got := jsonvalue.MergePatch(jsonvalue.Clone(target), jsonvalue.Clone(change))
			if diff := cmp.Diff(want, got); diff != "" {
				t.Fatalf("jsonvalue.MergePatch(%s, %s) mismatch (-want +got):\n%s", stored, patch, diff)
			}
			if again := jsonvalue.MergePatch(jsonvalue.Clone(got), jsonvalue.Clone(change)); !cmp.Equal(got, again) {
				t.Fatalf("jsonvalue.MergePatch(%s, %s) is not idempotent", stored, patch)
			}
			props := got.(map[string]any)
			dropServerProperties(props)
			types.DropReadOnly(props, target)
			types.ApplyDefaults(props)
			if err := types.Validate(props); err != nil {
				return
			}
			if err := types.WalkSensitive(props, func(string, any) (any, error) { return nil, nil }); err != nil {
				t.Fatal(err)
			}
			_, _ = patchTags(map[string]string{"a": "b"}, change["tags"])
		})
	})
}
