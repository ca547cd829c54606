package seal

import (
	"bytes"
	"context"
	"encoding/json"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/schema"
	"github.com/radial-project/radial/internal/store"
)

// resealRecorder remembers the last row that was resealed.
type resealRecorder struct {
	store.Store
	last store.ResealRequest
}

func (r *resealRecorder) Reseal(_ context.Context, row store.ResealRequest) error {
	r.last = row
	return nil
}

func TestResealingReportsUnreadableValues(t *testing.T) {
	f := newFixture(t)
	s, recorder := f.sealer(), &resealRecorder{Store: f.Store}
	r := sealedRow(t, s, 0)
	for i, want := range []bool{false, true} {
		r.ID = rowID(i) // Values open only under the id that they were sealed for.
		if err := f.rotator("a", s, recorder).resealRow(t.Context(), r); err != nil || recorder.last.Unreadable != want {
			t.Errorf("unreadable: %t (%v), want %t", recorder.last.Unreadable, err, want)
		}
	}
}

func TestRowsOfKilledReplicasAreRemoved(t *testing.T) {
	f := newFixture(t)
	for name, silent := range map[string]time.Duration{"killed": 2 * time.Hour, "slow": time.Minute} {
		if err := f.Heartbeat(t.Context(), store.Replica{Name: name, Seen: f.now.Add(-silent)}); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := f.rotator("a", f.sealer(), nil).Advance(t.Context()); err != nil {
		t.Fatal(err)
	}
	if left, err := f.Replicas(t.Context(), time.Time{}); err != nil || len(left) != 1 || left[0].Name != "slow" {
		t.Errorf("replicas are %v (%v), want only the slow one", left, err)
	}
}

// A sensitive value at any schema path is resealed without the schema. A value that only looks sealed is left
// unchanged.
func TestResealFindsValuesWithoutSchema(t *testing.T) {
	ctx := context.Background()
	f := newFixture(t)
	s := f.sealer()
	k := f.rotator("a", s, nil)
	shapes := map[string]struct{ schema, value string }{
		"named": {
			`{"type":"object","properties":{"a.b":{"type":"object","properties":{
				"c":{"type":"string","x-radius-sensitive":true}}}}}`,
			`{"a.b":{"c":"v"}}`,
		},
		"array of arrays": {
			`{"type":"object","properties":{"l":{"type":"array","items":{"type":"array",
				"items":{"type":"string","x-radius-sensitive":true}}}}}`,
			`{"l":[["v"],["w","x"]]}`,
		},
		"map of maps": {
			`{"type":"object","properties":{"m":{"type":"object",
				"additionalProperties":{"type":"object","additionalProperties":{"type":"string","x-radius-sensitive":true}}}}}`,
			`{"m":{"[*]":{"a":"v"},"b":{"c.d":"w"}}}`,
		},
		"root map": {
			`{"type":"object","additionalProperties":{"type":"string","x-radius-sensitive":true}}`,
			`{"x":"v","y":"w"}`,
		},
		"whole object": {
			`{"type":"object","properties":{
				"o":{"type":"object","x-radius-sensitive":true,"additionalProperties":{"type":"string"}}}}`,
			`{"o":{"a":"v"}}`,
		},
		"map with named properties": {
			`{"type":"object","properties":{"m":{"type":"object","properties":{
				"n":{"type":"string","x-radius-sensitive":true}},"additionalProperties":{"type":"string","x-radius-sensitive":true}}}}`,
			`{"m":{"n":"v","o":"w"}}`,
		},
	}
	id := core.GroupID("g").Resource("Applications.Core/extenders", "x")
	for name, shape := range shapes {
		t.Run(name, func(t *testing.T) {
			sch, err := schema.Compile(json.RawMessage(shape.schema))
			if err != nil {
				t.Fatal(err)
			}
			var props map[string]any
			if err := json.Unmarshal([]byte(shape.value), &props); err != nil {
				t.Fatal(err)
			}
			if err := sch.WalkSensitive(props, func(path string, v any) (any, error) { return s.Seal(id, path, v) }); err != nil {
				t.Fatal(err)
			}
			raw := must[[]byte](t)(json.Marshal(props))
			r := core.Resource{ID: id, Properties: raw}
			s.Stamp(&r)
			primary := s.ring.Load().primary.Version
			if r.Keyset != primary {
				t.Fatalf("Stamp set version %d, want the primary", r.Keyset)
			}
			must[store.Keyset](t)(k.Rotate(ctx))
			if err := k.Acknowledge(ctx); err != nil {
				t.Fatal(err)
			}
			must[bool](t)(k.Advance(ctx))
			next, unreadable, err := s.reseal(r)
			if err != nil || unreadable > 0 || next.Keyset != primary+1 {
				t.Fatalf("reseal: %d unreadable, version %d, error %v; want all values on the new version", unreadable, next.Keyset, err)
			}
			s.Stamp(&next)
			if next.Keyset != primary+1 {
				t.Errorf("a value still uses version %d", next.Keyset)
			}
			var resealed map[string]any
			if err := json.Unmarshal(next.Properties, &resealed); err != nil {
				t.Fatal(err)
			}
			if err := sch.WalkSensitive(resealed, func(path string, v any) (any, error) { return s.Open(id, path, v) }); err != nil {
				t.Fatal(err)
			}
			if raw := must[[]byte](t)(json.Marshal(resealed)); string(raw) != shape.value {
				t.Errorf("opened properties = %s, want %s", raw, shape.value)
			}
		})
	}
	lookalike := core.Resource{ID: id, Properties: json.RawMessage(`{"a":{"$sealed":"AQ=="},"b":{"$sealed":"%"},"n":1.50}`)}
	next, unreadable, err := s.reseal(lookalike)
	if err != nil || unreadable != 2 || next.Keyset != 0 || !bytes.Equal(next.Properties, lookalike.Properties) {
		t.Errorf("reseal of values that only look sealed = %d, %+v, %v; want 2 unreadable and no change", unreadable, next, err)
	}
}
