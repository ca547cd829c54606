package recovery

import (
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
)

func TestAMoveToAnEmptyCloudNativePGClusterIsReported(t *testing.T) {
	at := ref{namespaceID{Cluster: "local", Namespace: "shop"}, "db"}
	cluster := func(uid, volume string) *survey {
		c := claim{ref: ref{at.namespaceID, "db-1"}, UID: uid + volume, Volume: volume, Operand: uid}
		return &survey{
			operands: []liveOperand{{operand: operand{ref: at, APIVersion: "postgresql.cnpg.io/v1", Kind: "Cluster", UID: uid}}},
			claims:   []liveClaim{{claim: c, live: &unstructured.Unstructured{}}},
		}
	}
	bundled := &survey{
		sets:   []set{{ref: at, UID: "set", Templates: []string{"data"}}},
		claims: []liveClaim{{claim: claim{ref: ref{at.namespaceID, "data-db-0"}, UID: "data", Set: "set"}, live: &unstructured.Unstructured{}}},
	}
	recovered := cluster("second", "b")
	recovered.operands[0].startsWithData = true

	for name, c := range map[string]struct {
		history  []*survey
		retained []string
		want     int
	}{
		"a first cluster":             {history: []*survey{cluster("first", "a")}},
		"every instance was replaced": {history: []*survey{cluster("first", "a"), cluster("first", "b")}},
		"it is made anew":             {history: []*survey{cluster("first", "a"), cluster("second", "b")}, want: 1},
		"its volume returns":          {history: []*survey{cluster("first", "a"), cluster("second", "b"), cluster("third", "a")}},
		"it recovers a backup":        {history: []*survey{cluster("first", "a"), recovered}},
		"it gives way to a set":       {history: []*survey{cluster("first", "a"), bundled}, want: 1},
		"it follows a retained set of its name": {
			history: []*survey{bundled, cluster("first", "a")}, retained: []string{setID(at).String()}, want: 1,
		},
	} {
		var state abandonment.State
		var stale resource.Stale
		for _, v := range c.history {
			state.Observe(v.stores(resource.Stale{}, stale), time.Time{})
			stale.RetainedOutputs = c.retained
		}
		if len(state.Moves) != c.want {
			t.Errorf("%s: got %+v, want %d moves", name, state.Moves, c.want)
		}
	}
}
