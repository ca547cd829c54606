package ui

import (
	"encoding/json"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

func TestDetailTreeListsEachErrorOnce(t *testing.T) {
	raw := `{"code":"X","message":"two objects failed","details":[
		{"code":"A","message":"Secret db: it exists\nand is not managed; delete it","target":"resources.secret","details":[
			{"code":"B","message":"two objects failed"},{"code":"C","message":"owner: shop","target":"metadata"}]},
		{"code":"D","message":"Deployment db: not ready"}]}`
	var wire arm.Error
	if err := json.Unmarshal([]byte(raw), &wire); err != nil {
		t.Fatal(err)
	}
	e := core.ErrorFromWire(&wire)
	got := detailTree(e.Message, e.Details, "  ")
	want := "  - resources.secret: Secret db: it exists and is not managed; delete it\n    - metadata: owner: " +
		"shop\n  - Deployment db: not ready\n"
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestErrorTextSplitsConcatenatedDetails(t *testing.T) {
	a := core.Error{Target: "depth", Message: "must be an integer"}
	b := core.Error{Target: "password", Message: "password: must have at least 8 characters"}
	for name, c := range map[string]struct {
		message string
		details []core.Error
		want    string
	}{
		"none":                      {"it failed; try again", nil, "it failed; try again\n"},
		"one detail in the message": {"failed: must be an integer", []core.Error{a}, "failed: must be an integer\n"},
		"one separate detail":       {"failed", []core.Error{a}, "failed\n  - depth: must be an integer\n"},
		"two concatenated details": {"x.yaml: failed: depth: must be an integer; password: must have at least 8 characters",
			[]core.Error{a, b}, "x.yaml: failed:\n  - depth: must be an integer\n  - password: must have at least 8 characters\n"},
		"text after the details": {"failed: depth: must be an integer; password: must have at least 8 characters. Do this",
			[]core.Error{a, b}, "failed:\n  - depth: must be an integer\n  - password: must have at least 8 characters\nDo this\n"},
		"details with a common prefix": {"failed: a: is required, such as x; b: is required",
			[]core.Error{{Target: "a", Message: "is required, such as x"}, {Target: "b", Message: "is required"}},
			"failed:\n  - a: is required, such as x\n  - b: is required\n"},
		"target inside a word": {"failed: a: known here is name; b: x", []core.Error{
			{Target: "a", Message: "known here is name"}, {Target: "b", Message: "x"},
		}, "failed:\n  - a: known here is name\n  - b: x\n"},
		"one of two in the message": {"failed: must be an integer", []core.Error{a, b},
			"failed: must be an integer\n  - password: must have at least 8 characters\n"},
	} {
		if got := ErrorText(c.message, c.details); got != c.want {
			t.Errorf("%s: got\n%swant\n%s", name, got, c.want)
		}
	}
}
