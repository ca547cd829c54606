package baseline

import (
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
)

func TestOnlyARunningRepairCountsAsOne(t *testing.T) {
	s := State{ETag: "write.1", Report: arm.DriftReport{Repair: &arm.DriftRepair{State: arm.RepairRunning}}}
	for name, c := range map[string]struct {
		state core.State
		etag  string
		live  *core.Operation
		want  bool
	}{
		"a repair":                          {core.StateAccepted, "write.2", &core.Operation{Kind: core.KindRepair}, true},
		"a canceled repair":                 {core.StateCanceled, "write.3", nil, false},
		"a refresh after a canceled repair": {core.StateUpdating, "write.4", &core.Operation{Kind: core.KindRefresh}, false},
		"a write after one":                 {core.StateUpdating, "other", &core.Operation{Kind: core.KindWrite}, false},
		"a deletion after one":              {core.StateDeleting, "write.4", &core.Operation{Kind: core.KindDelete}, false},
	} {
		if got := s.Shown(core.Resource{State: c.state, ETag: c.etag}, c.live)["repairing"] == true; got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestRecordOfAStackHasOnlyHashesOfItsSecrets(t *testing.T) {
	const secret = "correct-horse-battery"
	ctx, _ := redact.With(t.Context())
	redact.Add(ctx, secret)
	id, live := core.KubernetesID("local", "n", "", "ConfigMap", "c"), map[string]any{"url": "redis://" + secret + "@host", "port": int64(1)}
	var c Collector
	c.Add(applier.Applied{ID: id, Properties: live})
	stored := recipe.NewMemoryState()
	state, err := c.Record(ctx, true).Save(ctx, stored, "first", time.Time{}, State{})
	if raw, _ := stored.Read(ctx, attachment); err != nil || strings.Contains(string(raw), secret) {
		t.Fatalf("stored %s with the error %v, want a record without the secret", raw, err)
	}
	if r, _ := Load(ctx, stored, State{Recorded: "other"}); r != nil {
		t.Error("got the record of another operation, want none")
	}
	r, err := Load(ctx, stored, *state)
	if err != nil {
		t.Fatal(err)
	}
	later, _ := redact.With(t.Context())
	if got, complete := r.Restore(later, r.Objects[id.Key()], live); !complete || got["url"] != live["url"] || got["port"] != live["port"] {
		t.Errorf("restored %v, want the live object that still has the secret", got)
	}
	if !IsSecret(later, live["url"]) {
		t.Error("the restored value is not secret in the check")
	}
	if _, complete := r.Restore(later, r.Objects[id.Key()], map[string]any{"url": "changed"}); complete {
		t.Error("the object counts as restored although its secret is gone")
	}
}
