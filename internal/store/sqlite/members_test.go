package sqlite

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

func TestNamespacesOfAFullMemberClusterHideNoOtherTenant(t *testing.T) {
	s, err := Open(t.Context(), filepath.Join(t.TempDir(), "radial.db"), Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	plane, tenants := core.MustParseID("/planes/radius/local"), []string{"namespace:west/a", "user:bob"}
	for i := 10; i < 50; i++ {
		tenants = append(tenants, fmt.Sprint("namespace:east/n", i))
	}
	_, err = s.Accept(t.Context(), store.Write{Resource: core.Resource{ID: plane}})
	for i := 0; err == nil && i < len(tenants); i++ {
		id := plane.Resource("Test.Things/things", fmt.Sprint("r", i))
		_, err = s.Accept(t.Context(), store.Write{Resource: core.Resource{ID: id}, Expect: "*", Operation: &core.Operation{
			ID: id.Name(), ResourceID: id, Verb: core.VerbPut, State: core.StateAccepted, Group: "g", Tenant: tenants[i],
		}})
	}
	if err != nil {
		t.Fatal(err)
	}
	leased, err := s.Lease(t.Context(), store.Lease{
		Worker: "w", Max: 4, Now: time.Now(), Until: time.Now().Add(time.Hour), FullMembers: []string{"east"},
		Quotas: map[string]store.Quota{"namespace:east/n49": {Max: 1}},
	})
	var got []string
	for _, l := range leased {
		got = append(got, l.Operation.Tenant)
	}
	if slices.Sort(got); err != nil || !slices.Equal(got, []string{"namespace:east/n49", "namespace:west/a", "user:bob"}) {
		t.Errorf("leased from %q (%v), want the tenants outside the cluster and the one with a quota", got, err)
	}
}
