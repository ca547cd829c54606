package undelete

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/internal/controlplane/protection/recovery/cluster"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/platform/reclaim"
)

func TestAllClaimsOfAStatefulSetWithOtherDataMakeWay(t *testing.T) {
	named := func(name string) record.Ref {
		return record.Ref{NamespaceID: record.NamespaceID{Cluster: "local", Namespace: "shop"}, Name: name}
	}
	from := &record.Record{Summary: record.Summary{Sets: []record.StatefulSet{{Ref: named("db"), UID: "first", Templates: []string{"data"}}}}}
	lost := record.Volume{Volume: reclaim.Volume{Name: "a"}, Cluster: "local"}
	lost.Claim = types.NamespacedName{Namespace: "shop", Name: "data-db-0"}

	for uid, want := range map[string]int{"first": 1, "second": 2} {
		live := []cluster.Claim{
			{Claim: record.Claim{Ref: named("data-db-0"), UID: "0", Set: uid}},
			{Claim: record.Claim{Ref: named("data-db-1"), UID: "1", Set: uid}},
			{Claim: record.Claim{Ref: named("logs"), UID: "2"}},
		}
		for i := range live {
			live[i].Live = &unstructured.Unstructured{}
		}
		if e := planSteps(from, []record.Volume{lost}, live); len(e.displaced) != want {
			t.Errorf("the StatefulSet %s loses %d claims, want %d", uid, len(e.displaced), want)
		}
	}
}
