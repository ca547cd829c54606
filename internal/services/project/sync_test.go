//go:build integration

package project_test

import (
	"context"
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/services/project"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/sqlite"
	"github.com/radial-project/radial/internal/testenv/ankkatest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// A service that was deleted from the cluster while no control plane was watching becomes NotDeployed. A
// service that was never applied to the cluster does not.
func TestStatusSyncDetectsDeletionsMissedWhileStopped(t *testing.T) {
	t.Parallel()
	w := ankkatest.Start(t)
	broker := changefeed.New()
	db, err := sqlite.Open(t.Context(), filepath.Join(t.TempDir(), "radial.db"), sqlite.Options{Listener: broker.Publish})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.Accept(t.Context(),
		store.Write{Now: time.Now(), Resource: core.Resource{ID: core.ID{Plane: core.Segment{Type: "radius", Name: "local"}},
			APIVersion: project.APIVersion, Location: "global", Properties: []byte("{}"), State: core.StateSucceeded}}); err != nil {
		t.Fatal(err)
	}
	projectName := w.Project(t, unique("absent"))
	row := func(name string, values map[string]any) core.ID {
		t.Helper()
		status, err := json.Marshal(resource.Status{ComputedValues: values})
		if err != nil {
			t.Fatal(err)
		}
		id := project.ServiceID(projectName, name)
		if _, err := db.Accept(t.Context(),
			store.Write{Now: time.Now(), Parents: []core.Resource{
				{ID: project.GroupID(projectName), APIVersion: project.APIVersion, Location: "global", Properties: []byte("{}"),
					State: core.StateSucceeded},
			}, Resource: core.Resource{ID: id, APIVersion: project.APIVersion, Location: "global",
				Properties: []byte(`{"image":"x"}`), Status: status, State: core.StateSucceeded}}); err != nil {
			t.Fatal(err)
		}
		return id
	}
	never := row("never", map[string]any{})
	gone := row("gone", map[string]any{"generation": 1, "observed": map[string]any{"lifecycle": "Ready"}})
	changes := broker.SubscribeFromNow()
	s, err := project.New(project.Options{
		Store: db, Feed: broker,
		Installation: &project.Installation{Settings: settings(), Config: w.ConfigFor(t, ankkatest.ControlPlane), Cluster: "local"},
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), wait.Timeout)
	defer cancel()
	ended := make(chan struct{})
	go func() { s.SyncStatus(ctx); close(ended) }()
	for {
		r, _, err := db.Get(t.Context(), gone)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(r.Status), "NotDeployed") {
			break
		}
		if _, err := changes.Next(ctx); err != nil {
			t.Fatalf("status = %s, want NotDeployed", r.Status)
		}
	}
	if r, _, err := db.Get(t.Context(), never); err != nil || strings.Contains(string(r.Status), "NotDeployed") {
		t.Errorf("never applied service: error = %v, status = %s; want no NotDeployed lifecycle", err, r.Status)
	}
	cancel()
	<-ended
}
