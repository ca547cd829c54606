package helmstorage

import (
	"context"
	"fmt"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
)

// storedRevisions serves the Secrets of the release app in the namespace flux, which have the given statuses.
type storedRevisions struct {
	kube.Reader
	statuses map[int]string
	requests int
}

func (s *storedRevisions) Get(_ context.Context, key kube.ObjectKey, o kube.Object, _ ...kube.GetOption) error {
	s.requests++
	for number, status := range s.statuses {
		if key.String() == fmt.Sprint("flux/sh.helm.release.v1.app.v", number) {
			o.SetLabels(map[string]string{"status": status})
			return nil
		}
	}
	return apierrors.NewNotFound(schema.GroupResource{}, key.Name)
}

func TestNewestRevisionIsFoundWithoutListing(t *testing.T) {
	stored := &storedRevisions{}
	history := &History{reader: stored, release: Release{"shop", "app", "flux"}}
	for _, step := range []struct {
		name              string
		statuses          map[int]string
		want, maxRequests int
	}{
		{"a pruned history", map[int]string{299: "superseded", 300: "deployed", 301: "pending-upgrade"}, 301, 700},
		{"the next upgrade", map[int]string{301: "deployed", 302: "pending-upgrade"}, 302, 6},
		{"pruned failures", map[int]string{302: "deployed", 308: "failed", 309: "pending-upgrade"}, 309, 20},
		{"a new installation", map[int]string{1: "pending-install"}, 1, 30},
		{"no Secrets", nil, 0, 4 * maxScan},
		{"no Secrets again", nil, 0, 2},
		{"an installation soon after", map[int]string{1: "pending-install"}, 1, 30},
	} {
		stored.statuses, stored.requests = step.statuses, 0
		v, err := history.Latest(t.Context(), time.Unix(0, 0))
		if err != nil {
			t.Fatal(err)
		}
		got := v.Number
		if got != step.want || stored.requests > step.maxRequests {
			t.Errorf("%s: found %d with %d requests, want %d with at most %d", step.name, got, stored.requests, step.want, step.maxRequests)
		}
	}
}

func TestCostDoesNotGrowWithTheRevision(t *testing.T) {
	cost := func(position int32, oldest, newest int) int {
		stored := &storedRevisions{statuses: map[int]string{newest - 1: "deployed", newest: "pending-upgrade"}}
		for number := oldest; number < newest-1; number++ {
			stored.statuses[number] = "superseded"
		}

		history := new(Histories).Of(stored, Release{Namespace: "flux", Name: "app"})
		history.Resume(position)
		if v, err := history.Latest(t.Context(), time.Unix(0, 0)); v.Number != newest || err != nil {
			t.Errorf("from %d, found %d (%v), want %d", position, v.Number, err, newest)
		}
		return stored.requests
	}

	for _, newest := range []int{1000, 100000} {
		if got, want := cost(int32(newest-1), newest-9, newest), cost(1, 1, 2); got != want {
			t.Errorf("revision %d takes %d requests after a restart, want %d", newest, got, want)
		}
	}
	if got := cost(0, 1, 1000); got > 60 {
		t.Errorf("an unpruned history without a position takes %d requests", got)
	}

	// The position may be missing or wrong.
	cost(0, 2994, 3003)
	cost(700, 31, 33)
	cost(-1, 1, 2)
}

func TestRevisionAwaitsOnlyTheHookThatItRuns(t *testing.T) {
	for _, c := range []struct {
		status, event, phase string
		want                 bool
	}{
		{"pending-upgrade", "pre-upgrade", "Running", true},
		{"pending-upgrade", "post-upgrade", "", false},
		{"failed", "pre-upgrade", "Failed", false},
		{"failed", "pre-upgrade", "Running", false},
		{"pending-rollback", "pre-upgrade", "Running", false},
		{"uninstalling", "pre-delete", "Running", true},
		{"deployed", "test", "Running", true},
	} {
		k := Hook{Kind: "Job", Name: "migrate", Events: []string{c.event}}
		k.LastRun.Phase = c.phase
		record := Record{Hooks: []Hook{k}}
		record.Revision.Labels = map[string]string{"status": c.status}
		if record.Awaits("migrate") != c.want || record.Awaits("other") {
			t.Errorf("wrong answer for %+v", c)
		}
	}
}
