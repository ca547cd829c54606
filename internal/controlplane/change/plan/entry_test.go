package plan

import (
	"encoding/json"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
)

// A plan goes stale if the replica that applies it spells a change differently from the one that saved it.
func TestEntriesKeepTheSpellingOfSavedPlans(t *testing.T) {
	id := core.GroupID("g").Resource("Applications.Core/extenders", "db")
	effects := func(core.ID) []arm.ResourceForecast { return []arm.ResourceForecast{{Effect: arm.EffectUpdate}} }
	for name, c := range map[string]struct {
		change change.Change
		want   string
	}{
		"a creation":                 {change.Change{Action: change.Create}, "Create"},
		"an update":                  {change.Change{Action: change.Update}, "Modify"},
		"a write of unknown values":  {change.Change{Action: change.Update, Certainty: change.Potential}, "Deploy"},
		"a move":                     {change.Change{Action: change.Move}, "Modify"},
		"a deletion":                 {change.Change{Action: change.Delete}, "Delete"},
		"a deletion that would fail": {change.Change{Action: change.Fail}, "Unsupported"},
		"an unknown change":          {change.Unpredictable(change.UnknownValue, ""), "Unsupported"},
		"a detachment":               {change.Change{Action: change.Retain}, "Detach"},
		"a leftover":                 {change.Change{Action: change.Ignore}, "Ignore"},
		"no change":                  {change.Change{Action: change.None}, "NoChange"},
		"only effects":               {change.Change{Action: change.None, ID: id}, "Deploy"},
		"only a new owner":           {change.Change{Action: change.None, ID: id, Management: change.Managed}, "Modify"},
		"only a deny status":         {change.Change{Action: change.None, Deny: "denyDelete"}, "Modify"},
	} {
		if got := entryOf(t.Context(), c.change, effects).ChangeType; got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestEntryOfAnUpdateHasTheStoredFieldsAndNoLiveValues(t *testing.T) {
	const id = "/planes/radius/local/resourceGroups/g/providers/A.B/c/db"
	values := map[string]any{"a": 1}
	got, err := json.Marshal(entryOf(t.Context(), change.Change{
		Affected: change.Affected{ID: id, Symbol: "db"}, Action: change.Update, Before: values, After: values, Unknown: []string{"/b"},
		Delta: []arm.PropertyChange{{Path: "a", Kind: "Create", After: 1}},
	}, nil))
	const want = `{"resourceId":"` + id + `","changeType":"Modify","id":"` + id + `","symbolicName":"db",` +
		`"delta":[{"path":"a","propertyChangeType":"Create","after":1}],"unsupportedReason":"only known during deployment: /b",` +
		`"key":"/planes/radius/local/resourcegroups/g/providers/a.b/c/db","resource":"` + id + `","partial":true}`
	if err != nil || string(got) != want {
		t.Errorf("got %s and %v, want %s", got, err, want)
	}
}
