package missing

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/core"
)

func TestOnlyADatabaseWithItsPVCIsToldToStart(t *testing.T) {
	shop := record.NamespaceID{Cluster: core.LocalCluster, Namespace: "shop"}
	claim, kept := record.Ref{NamespaceID: shop, Name: "data-db-0"}, []record.Volume{{}}
	for name, c := range map[string]struct {
		facts        facts
		reason, step string
	}{
		"a deleted server":   {facts{Object: Object{Deleted: true}}, arm.ReasonServerDeleted, "radial resource reconcile db -g g"},
		"without its Recipe": {facts{Object: Object{Deleted: true}, retained: true}, arm.ReasonServerDeleted, "roll back"},
		"with its PVC": {
			facts{Object: Object{Deleted: true, Claim: claim, Kept: kept}, maySeeEntry: true}, arm.ReasonServerDeleted, "undelete 0123",
		},
		"a stopped server":     {facts{Object: Object{Claim: claim, Kept: kept}, maySeeEntry: true}, arm.ReasonPVCDeleted, "undelete 0123"},
		"after its window":     {facts{Object: Object{Claim: claim}, maySeeEntry: true}, arm.ReasonPVCDeleted, "radial backup list db"},
		"with a hidden volume": {facts{Object: Object{Claim: claim, Kept: kept}}, arm.ReasonPVCDeleted, "ask an Owner"},
	} {
		f := c.facts
		f.ID, f.From = record.SetID(record.Ref{NamespaceID: shop, Name: "db"}), &record.Record{Name: "0123"}
		f.resource = core.GroupID("g").Resource("Radius.Data/redisCaches", "db")

		got := f.describe()
		if got.Reason != c.reason || !strings.Contains(got.NextStep, c.step) {
			t.Errorf("%s: got %+v, want %s and %q", name, got, c.reason, c.step)
		}
		f.Kept = nil
		if !f.maySeeEntry && f.describe() != got {
			t.Errorf("%s: the words reveal that a volume is kept: %+v", name, got)
		}
	}
}
