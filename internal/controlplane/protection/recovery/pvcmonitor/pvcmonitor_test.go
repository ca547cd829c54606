package pvcmonitor

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/controlplane/view/finding"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/deletedclaim"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/clustermock"
)

var (
	db   = core.GroupID("g").Resource("Radius.Data/redisCaches", "db")
	shop = record.NamespaceID{Cluster: core.LocalCluster, Namespace: "shop"}
)

func TestOnlyANewOrAnEndedDeletionWakesTheMonitor(t *testing.T) {
	for name, c := range map[string]struct {
		uid               string
		terminating, gone bool
		wakes             bool
		want              []string
	}{
		"a change of a sound PVC":     {uid: "new", want: []string{"known"}},
		"a new deletion":              {uid: "new", terminating: true, wakes: true, want: []string{"known", "new"}},
		"a change of a deleted PVC":   {uid: "known", terminating: true, want: []string{"known"}},
		"the end of a deleted PVC":    {uid: "known", terminating: true, gone: true, wakes: true},
		"the end of a PVC not in use": {uid: "new", terminating: true, gone: true, want: []string{"known"}},
	} {
		claims := &deletedClaims{byUID: map[string]record.Ref{"known": {}}}
		wakes := claims.note(c.uid, record.Ref{}, c.terminating, c.gone)
		if got := slices.Sorted(maps.Keys(claims.all())); wakes != c.wakes || !slices.Equal(got, c.want) {
			t.Errorf("%s: got %t and %v, want %t and %v", name, wakes, got, c.wakes, c.want)
		}
	}
}

func TestAResourceIsExaminedAgainAfterItsChange(t *testing.T) {
	for name, c := range map[string]struct {
		changed             core.ID
		concerns, isCurrent bool
	}{
		"the resource":     {db, true, false},
		"another resource": {db.Scope().Resource(db.Type(), "other"), false, true},
		"a record":         {record.LocalPlane.Resource(record.Type, "0123"), true, true},
	} {
		followed := &subject{id: db, current: true}
		m := &monitor{subjects: map[string]*subject{db.Key(): followed}}
		if got := m.concerns(store.Change{ID: c.changed}); got != c.concerns || followed.current != c.isCurrent {
			t.Errorf("%s: it concerns the monitor: %t, and the resource is current: %t", name, got, followed.current)
		}
	}
}

func TestAClusterThatCannotBeReadIsAnErrorAndHasNoSoundPVCs(t *testing.T) {
	const claims = `{"apiVersion": "v1", "kind": "PersistentVolumeClaimList", "items": [{"metadata": {"name": "sound", "uid": "a"}},
		{"metadata": {"name": "deleted", "uid": "b", "deletionTimestamp": "2020-01-01T00:00:00Z"}}]}`
	unknown := record.NamespaceID{Cluster: "east", Namespace: "shop"}
	for name, c := range map[string]struct {
		answer       string
		namespaces   []record.NamespaceID
		want, failed []string
	}{
		"an answer":          {claims, []record.NamespaceID{shop}, []string{"b"}, nil},
		"no answer":          {clustermock.Down, []record.NamespaceID{shop}, nil, []string{shop.Cluster}},
		"no permission":      {clustermock.Forbidden, []record.NamespaceID{shop}, nil, []string{shop.Cluster}},
		"one of two answers": {claims, []record.NamespaceID{unknown, shop}, []string{"b"}, []string{"east"}},
	} {
		s := &Service{Resolver: clustermock.Answers{"/api/v1/namespaces/shop/persistentvolumeclaims": c.answer}.Resolver()}
		found, failed := s.listClaims(t.Context(), c.namespaces)
		if !slices.Equal(slices.Sorted(maps.Keys(found)), c.want) || !slices.Equal(slices.Sorted(maps.Keys(failed)), c.failed) {
			t.Errorf("%s: got %v and the errors %#v, want %v and those of %v", name, found, failed, c.want, c.failed)
		}
	}
}

func TestOnlyTheClustersOfReadableResourcesAreAsked(t *testing.T) {
	recordIn := func(id core.ID, at record.NamespaceID) *record.Record {
		namespaces := []record.RecordedNamespace{{NamespaceID: at}}
		return &record.Record{Summary: record.Summary{Resource: record.Identity{ID: id}, Namespaces: namespaces}}
	}
	records := map[string]*record.Record{
		"own": recordIn(db, shop), "foreign": recordIn(core.GroupID("other").Resource(db.Type(), "db"), record.NamespaceID{Cluster: "east"}),
	}
	for want, q := range map[record.NamespaceID]finding.Query{shop: {Subjects: []core.ID{db}}, {Cluster: shop.Cluster}: {}} {
		if got := namespacesToList(q, records, map[string]core.Resource{db.Key(): {ID: db}}); !slices.Equal(got, []record.NamespaceID{want}) {
			t.Errorf("for %v: got %v, want only %v", q, got, want)
		}
	}
}

func TestOnlyADatabaseIsToldToRestart(t *testing.T) {
	for c, want := range map[deletedclaim.Case]string{
		deletedclaim.Database: "radial recovery undelete db -g g", deletedclaim.Replica: "kubectl -n shop delete pod db-1",
		deletedclaim.Operator: "", deletedclaim.Namespace: "",
	} {
		claims := []deletedclaim.Claim{{Namespace: "shop", Name: "data-db-1", Pod: "db-1", Case: c}}
		f := deleted{claims: claims}.findingOf(core.Resource{ID: db})
		if f.Command != want || !strings.Contains(f.NextStep, want) || f.Subject.Namespace != "shop" {
			t.Errorf("case %d: got %+v, want the command %q", c, f, want)
		}
	}
}
