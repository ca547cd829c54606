//go:build integration

package postgres

import (
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/pgtest"
)

func TestOperationAcceptedByReplicaWithoutTenantsIsLeased(t *testing.T) {
	t.Parallel()
	s, err := Open(t.Context(), pgtest.Database(t), Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	id := core.MustParseID("/planes/radius/local")
	if _, err := s.Accept(t.Context(), store.Write{Resource: core.Resource{ID: id}}); err != nil {
		t.Fatal(err)
	}
	if _, err := s.pool.Exec(t.Context(),
		`INSERT INTO operations (id, resource_key, resource_id, verb, api_version, state, grp, parent, created, deadline, trace)
		VALUES ('old', $1, $2, 'PUT', '', 'Accepted', 'g', NULL, 1, 0, '')`, id.Key(), id.String()); err != nil {
		t.Fatal(err)
	}
	got, err := s.Lease(t.Context(), store.Lease{Worker: "new", Max: 2, Until: time.Now().Add(time.Hour)})
	if err != nil || len(got) != 1 || got[0].Operation.Tenant != "" || got[0].Operation.Crashes != 0 {
		t.Errorf("leased %+v (%v), want the operation without tenant or crashes", got, err)
	}
}

func TestNewTenantIsServedAfterAnotherWasAlone(t *testing.T) {
	t.Parallel()
	for _, newcomer := range []string{"a", "z"} {
		s, err := Open(t.Context(), pgtest.Database(t), Options{})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		accept := func(tenant, name string) {
			id := core.MustParseID("/planes/radius/" + name)
			op := &core.Operation{ID: name, ResourceID: id, Verb: core.VerbPut, State: core.StateAccepted, Group: "g", Tenant: tenant}
			if _, err := s.Accept(t.Context(), store.Write{Resource: core.Resource{ID: id}, Operation: op}); err != nil {
				t.Fatal(err)
			}
		}
		wantNext := func(name string) {
			got, err := s.Lease(t.Context(), store.Lease{Worker: "w", Max: 1, Until: time.Now().Add(time.Hour)})
			if err != nil || len(got) != 1 || got[0].Operation.ID != name || got[0].Operation.Fence != 1 {
				t.Fatalf("leased %+v (%v), want the first lease of %s", got, err, name)
			}
		}
		for _, name := range []string{"first", "second", "third"} {
			accept("m", name)
		}
		wantNext("first")
		wantNext("second")
		accept(newcomer, "new")
		wantNext("new")
		wantNext("third")
	}
}
