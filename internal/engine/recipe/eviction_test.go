package recipe

import (
	"context"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/change"
)

var cacheSet = core.KubernetesID(core.LocalCluster, "shop", "apps", "StatefulSet", "own-cache")

func TestWhichChangesMayEvictKeys(t *testing.T) {
	type changes = []change.Change
	all := dataloss.Eviction{Scope: dataloss.AllKeys, Limit: 9}
	creation := change.Change{ID: cacheSet, Action: change.Create, Eviction: dataloss.EvictionChange{To: all}}
	update := change.Change{ID: cacheSet, Action: change.Update}
	version := change.Change{ID: core.KubernetesID(core.LocalCluster, "shop", "", "ConfigMap", "own-cache-version")}
	for name, c := range map[string]struct {
		changes  changes
		recorded []RecordedSet
		declared string
		want     int
	}{
		"a new server":      {changes: changes{creation}},
		"returning keys":    {changes: changes{creation}, recorded: []RecordedSet{{ID: cacheSet}}, want: 1},
		"a returning cache": {changes: changes{creation}, recorded: []RecordedSet{{ID: cacheSet, Eviction: all}}},
		"a replacement":     {changes: changes{{ID: cacheSet, Action: change.Replace, Eviction: creation.Eviction}}, want: 1},
		"an unknown change": {changes: changes{{ID: cacheSet, Action: change.Unknown}}, want: 1},
		"unknown variables": {changes: changes{update, version}, want: 1},
		"a declared server": {changes: changes{update}, declared: "own", want: 1},
		"another recipe":    {changes: changes{update}},
		"unknown outputs":   {changes: changes{{Address: OutputsAddress, Action: change.Unknown}}},
	} {
		check := evictionCheck{sets: []core.ID{cacheSet}, recorded: c.recorded, declared: c.declared}
		if got := check.losses(c.changes); len(got) != c.want {
			t.Errorf("%s: got the losses %v, want %d", name, got, c.want)
		}
	}
}

func TestEvictionWithoutAPreviewNeedsConsentToItsSettings(t *testing.T) {
	r := request()
	r.Previous = []core.Output{{ID: cacheSet}}
	r.Data = DataRule{NeedsConsent: true, ConsentStep: func(token string) string {
		r.Data.Consents = []string{token}
		return "consent"
	}}
	r.Record = func(context.Context, []core.Output, []core.ID) error { return nil }

	for i, c := range []struct {
		policy, limit string
		refused       bool
	}{{"noeviction", "9mb", false}, {"allkeys-lru", "9mb", true}, {"allkeys-lru", "9mb", false}, {"allkeys-lru", "8mb", true}} {
		settings := map[string]any{"maxmemory-policy": c.policy, "maxmemory": c.limit}
		r.Properties["recipe"] = map[string]any{"parameters": map[string]any{"settings": settings}}
		if _, err := engine(&fakeDriver{}).Execute(t.Context(), r); core.IsCode(err, core.CodeDataLossRefused) != c.refused {
			t.Errorf("run %d with %+v: got %v", i, c, err)
		}
	}
}
