package deployment

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/sqlite"
)

func TestInputsOfFinishedOperationsAreEvicted(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	db, err := sqlite.Open(t.Context(), filepath.Join(t.TempDir(), "radial.db"),
		sqlite.Options{Listener: changefeed.New().Publish, Clock: func() time.Time { return now }})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	s := New(Options{Store: db, Now: func() time.Time { return now }})
	for _, id := range []core.ID{core.MustParseID("/planes/radius/local"), core.GroupID("default")} {
		if _, err := db.Accept(t.Context(), store.Write{Resource: core.Resource{ID: id, State: core.StateSucceeded}, Now: now}); err != nil {
			t.Fatal(err)
		}
	}
	begin := func(name string) {
		id := core.GroupID("default").Resource(Type, name)
		s.cacheInputs(name, inputs{URI: name})
		_, err := db.Accept(t.Context(),
			store.Write{Resource: core.Resource{ID: id, State: core.StateAccepted}, Now: now, Operation: &core.Operation{
				ID: name, ResourceID: id, Verb: core.VerbPut, State: core.StateAccepted, Group: core.GroupID("default").Key(),
				Created: now, Deadline: now.Add(time.Hour)}})
		if err != nil {
			t.Fatal(err)
		}
	}
	begin("canceled")
	begin("waiting")
	if _, err := db.Cancel(t.Context(),
		store.Cancel{Operation: "canceled", Error: core.Errorf(core.CodeCanceled, "by request"), Now: now}); err != nil {
		t.Fatal(err)
	}
	s.cacheInputs("refused", inputs{}) // This operation is never accepted.
	for _, step := range []struct {
		after  time.Duration
		cached map[string]bool
	}{
		{0, map[string]bool{"canceled": true, "waiting": true, "refused": true}},
		{2 * inputGracePeriod, map[string]bool{"canceled": false, "waiting": true, "refused": false}},
	} {
		now = now.Add(step.after)
		s.cacheInputs("next", inputs{})
		for name, want := range step.cached {
			if _, ok := s.cachedInputs(name); ok != want {
				t.Errorf("after %s: inputs of %s cached = %t, want %t", step.after, name, ok, want)
			}
		}
	}
}
