package topology

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// fixedStore has resources that never change, and counts how often all are read.
type fixedStore struct {
	store.Reader
	resources []core.Resource
	lists     int
}

func (s *fixedStore) List(context.Context, store.Query) (store.Page, error) {
	s.lists++
	return store.Page{Resources: append([]core.Resource{}, s.resources...)}, nil
}

func (*fixedStore) OutputsOf(context.Context, []core.ID) (map[string][]core.Output, error) {
	return nil, nil
}

func applicationOf(team int) core.ID {
	return core.GroupID(fmt.Sprint("team", team)).Resource("Applications.Core/applications", fmt.Sprint("app", team))
}

func databaseOf(team int) core.ID {
	return applicationOf(team).Scope().Resource("Applications.Core/extenders", "db")
}

// hubOfTeams returns a hub with an application and a database for each team. The first database uses the second, which has failed.
func hubOfTeams(t *testing.T, teams int) (*Hub, *fixedStore) {
	s := &fixedStore{}
	for team := range teams {
		database := core.Resource{ID: databaseOf(team), Application: applicationOf(team), State: core.StateSucceeded}
		if team == 1 {
			database.State = core.StateFailed
		}
		s.resources = append(s.resources, database, core.Resource{ID: applicationOf(team), State: core.StateSucceeded})
	}
	outline := func(r core.Resource) (edges []core.Edge, usesRecipe bool) {
		if r.ID.Equal(databaseOf(0)) {
			edges = []core.Edge{{To: databaseOf(1), Kind: core.EdgeConnection}}
		}
		return edges, false
	}
	return New(Options{Store: s, Feed: changefeed.New(), Outline: outline, Stopping: t.Context().Done()}), s
}

func TestCommandsOfAWorkingDayShareOneReadOfTheInstallation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hub, s := hubOfTeams(t, 2)
		for _, step := range []struct {
			pause time.Duration
			lists int
		}{{0, 1}, {time.Minute, 1}, {50 * time.Minute, 1}, {2 * time.Hour, 2}} {
			time.Sleep(step.pause)
			if _, err := hub.Report(t.Context(), Question{Name: "app0"}); err != nil {
				t.Fatal(err)
			}
			if s.lists != step.lists {
				t.Errorf("after a pause of %s, the store has been read %d times, want %d", step.pause, s.lists, step.lists)
			}
		}
	})
}

func TestHealthOfAnApplicationChecksRightsOnlyForItsMembersAndWhatTheyUse(t *testing.T) {
	hub, _ := hubOfTeams(t, 100)
	m, release, err := hub.acquire(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer release()

	checked := keySet{}
	reader := rights{mayRead: func(id core.ID) bool {
		checked.set(id.Key(), true)
		return true
	}}
	if got := m.healthOf(reader, []string{applicationOf(0).Key()})[0]; got.Value != arm.HealthDegraded {
		t.Errorf("got %+v, want the application degraded by the database of another", got)
	}
	if len(checked) != 3 {
		t.Errorf("the rights to %d resources were checked, want those to the application and two databases", len(checked))
	}
}
