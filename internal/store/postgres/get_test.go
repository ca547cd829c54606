//go:build integration

package postgres_test

import (
	"fmt"
	"reflect"
	"sync"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/pgtest"
)

func TestBatchedReadsReturnWhatSingleOnesDo(t *testing.T) {
	t.Parallel()
	s := openAt(t, pgtest.Database(t))
	idle, busy, missing := resource("g", "idle"), resource("g", "busy"), resource("g", "missing")
	write(t, s, planeID, core.GroupID("g"), idle)
	if _, err := s.Accept(t.Context(), put(busy, "op")); err != nil {
		t.Fatal(err)
	}
	var ids []core.ID
	for range 30 { // They need two batches.
		ids = append(ids, missing, busy, idle)
	}
	resources, live := s.GetBatch(ids)
	var readers sync.WaitGroup
	for i, id := range ids {
		readers.Go(func() {
			want, wantLive, wantErr := s.Shared.Get(t.Context(), id)
			if !reflect.DeepEqual(resources[i], want) || !reflect.DeepEqual(live[i], wantLive) {
				t.Errorf("a batch read %+v with %+v, want %+v with %+v", resources[i], live[i], want, wantLive)
			}
			got, gotLive, err := s.Get(t.Context(), id)
			if !reflect.DeepEqual(got, want) || !reflect.DeepEqual(gotLive, wantLive) || fmt.Sprint(err) != fmt.Sprint(wantErr) {
				t.Errorf("got %+v with %+v (%v), want %+v with %+v (%v)", got, gotLive, err, want, wantLive, wantErr)
			}
		})
	}
	readers.Wait()
}

func TestReadThatNeverEndsBlocksNoOther(t *testing.T) {
	t.Parallel()
	s := openAt(t, pgtest.Database(t))
	write(t, s, planeID)
	s.HoldGets()
	if r, _, err := s.Get(t.Context(), planeID); err != nil || !r.ID.Equal(planeID) {
		t.Errorf("got %s (%v), want the plane", r.ID, err)
	}
}
