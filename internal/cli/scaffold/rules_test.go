package scaffold

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/model/evaluator"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
)

func TestADerivedTypeKeepsTheRulesThatMeanTheSame(t *testing.T) {
	rules := func(kept, dropped string) string {
		return `"x-kubernetes-validations": [{"rule": "` + kept + `", "message": "kept"}, {"rule": "` + dropped + `", "message": "dropped"}]`
	}
	crd, err := ReadCRD(definition(`{"x-kubernetes-validations": [{"rule": "has(self.spec)", "message": "dropped"}],
		"properties": {"spec": {"type": "object", `+rules("self.size > 0", "has(self.resources)")+`, "properties": {
		"size": {"type": "integer"}, "resources": {"type": "string"},
		"tls": {"type": "object", `+rules("has(self.key)", "self.tls__dash__mode == 'a'")+`, "properties": {
			"key": {"type": "string"}, "tls-mode": {"type": "string", "default": "a"}}},
		"waits": {"type": "object", `+rules("has(self.n)", "self.all[0] < duration('1h')")+`, "properties": {"n": {"type": "integer"},
			"all": {"type": "array", "items": {"type": "string", "format": "duration"}}}},
		"ports": {"type": "array", "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"], "maxItems": 9, "items": {
			"type": "object", "properties": {"name": {"type": "string"}}, "x-kubernetes-validations": [
			{"rule": "self == oldSelf", "message": "kept"}]}}}}}}`), "")
	if err != nil {
		t.Fatal(err)
	}
	s, err := FromCRD(Options{Type: "Acme.Test/things"}, crd, "")
	if err != nil {
		t.Fatal(err)
	}
	text := string(s.Files[0].Content)
	if strings.Count(text, "kept") != 4 || strings.Contains(text, "dropped") || !strings.Contains(strings.Join(s.Notes, ""), "and 3 more") {
		t.Errorf("want four rules, and a note on four others:\n%s\n%s", text, s.Notes)
	}
	m, _ := manifest.Parse(s.Files[0].Content)
	if err := m.ActivateRules(nil, evaluator.New().CheckSchema); err != nil {
		t.Error(err)
	}
}
