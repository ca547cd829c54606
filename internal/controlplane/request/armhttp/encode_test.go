package armhttp

import (
	"encoding/json"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

func TestAppendJSONMatchesMarshal(t *testing.T) {
	t.Parallel()
	if n := reflect.TypeFor[wire.GraphResource]().NumField(); n != 16 {
		t.Fatalf("a graph's node has %d fields: add the new ones to appendNode and to this test", n)
	}
	fuzztest.Check(t, func(t *rapid.T) {
		text := rapid.OneOf(rapid.String(), rapid.StringMatching(`[a-z/"\\<>&\x00-\x7f]*`), rapid.Just(""), rapid.Just("\xff\u2028\u2029"))
		node := wire.GraphResource{
			ID: text.Draw(t, "id"), Name: text.Draw(t, "name"), Type: text.Draw(t, "type"), ProvisioningState: text.Draw(t, "state"),
			Health: text.Draw(t, "health"), HealthReason: text.Draw(t, "reason"),
			Incomplete: text.Draw(t, "incomplete"), Team: text.Draw(t, "team"), Outline: rapid.Bool().Draw(t, "outline"),
			Stopped: rapid.Bool().Draw(t, "stopped"), Application: text.Draw(t, "application"), Namespace: text.Draw(t, "namespace"),
			Owner: text.Draw(t, "owner"), Technology: text.Draw(t, "technology"),
		}
		if rapid.Bool().Draw(t, "connections") {
			node.Connections = []wire.GraphConnection{}
		}
		for range rapid.IntRange(0, 3).Draw(t, "connected") {
			node.Connections = append(node.Connections, wire.GraphConnection{
				ID: text.Draw(t, "id"), Direction: text.Draw(t, "direction"), Kind: text.Draw(t, "kind"), Name: text.Draw(t, "name"),
			})
		}
		if rapid.Bool().Draw(t, "outputs") {
			node.OutputResources = []wire.GraphOutput{}
		}
		for range rapid.IntRange(0, 3).Draw(t, "made") {
			node.OutputResources = append(node.OutputResources,
				wire.GraphOutput{ID: text.Draw(t, "id"), Type: text.Draw(t, "type"), Name: text.Draw(t, "name")})
		}
		want, err := json.Marshal(node)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := appendJSON([]byte("x"), &node); err != nil || string(got) != "x"+string(want) {
			t.Errorf("appendJSON = %s, %v; want x%s", got, err, want)
		}
	})
}

func TestAppendResourceMatchesMarshal(t *testing.T) {
	t.Parallel()
	if n := reflect.TypeFor[wire.Resource]().NumField(); n != 8 {
		t.Fatalf("a resource has %d fields: add the new ones to appendResource and to this test", n)
	}
	text := rapid.OneOf(rapid.String(), rapid.SampledFrom([]string{"", "a", "B", `<"&\>`, "\xff\u2028"}))
	var value *rapid.Generator[any]
	nested := rapid.Deferred(func() *rapid.Generator[any] { return value })
	value = rapid.OneOf(text.AsAny(), rapid.MapOfN(text, nested, 0, 2).AsAny(), rapid.SliceOfN(nested, 0, 2).AsAny(),
		rapid.SampledFrom([]any{nil, true, false, json.Number("1.50"), 7, []any(nil), map[string]any(nil), []string{"a"}}))
	fuzztest.Check(t, func(t *rapid.T) {
		r := wire.Resource{ID: text.Draw(t, "id"), Name: text.Draw(t, "name"), Type: text.Draw(t, "type"), Location: text.Draw(t, "location")}
		if rapid.Bool().Draw(t, "filled") {
			r.Tags, r.Properties = rapid.MapOf(text, text).Draw(t, "tags"), rapid.MapOf(text, value).Draw(t, "properties")
			r.SystemData, r.Owner = json.RawMessage(`{"createdBy":"a"}`), &wire.Owner{Name: text.Draw(t, "owner")}
		}
		want, err := json.Marshal(r)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := appendJSON([]byte("x"), &r); err != nil || string(got) != "x"+string(want) {
			t.Errorf("appendJSON = %s, %v; want x%s", got, err, want)
		}
	})
	if _, err := appendJSON(nil, &wire.Resource{Properties: map[string]any{"a": []any{func() {}, 1}}}); err == nil {
		t.Error("got no error for a value that JSON cannot express")
	}
}
