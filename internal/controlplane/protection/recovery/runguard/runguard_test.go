package runguard

import (
	"context"
	"encoding/json"
	"slices"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/protection/recovery/cluster"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/start"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/volumeprotection"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/clustermock"
)

var (
	db       = core.GroupID("g").Resource("Radius.Data/redisCaches", "db")
	shop     = record.NamespaceID{Cluster: core.LocalCluster, Namespace: "shop"}
	ofRecipe = core.Owner{Cluster: core.LocalCluster, Namespace: "shop", Kind: "Recipe", Name: "db"}
	set      = core.Output{ID: record.SetID(record.Ref{NamespaceID: shop, Name: "db"}), Managed: true}
)

// runOn returns a run of db with a status, in a cluster that gives some answers.
func runOn(status string, answers clustermock.Answers, outputs ...core.Output) *run {
	stored := core.Resource{ID: db, Owner: ofRecipe, Status: json.RawMessage(status)}
	return &run{
		job:  &worker.Job{Leased: store.Leased{Resource: stored, Outputs: outputs}},
		data: &volumeprotection.Data{Resource: stored, Outputs: outputs, Clusters: cluster.NewConnections(answers.Resolver())},
	}
}

func TestNothingRunsOnDataWhoseStatusIsDamaged(t *testing.T) {
	for _, kind := range []core.OperationKind{core.KindWrite, core.KindDelete, core.KindRepair} {
		r := runOn(`{"data": {"stores": "damaged"}}`, nil, set)
		r.job.Operation.Kind = kind
		_, err := r.surround(t.Context(), worker.ControllerFunc(func(context.Context, *worker.Job) (worker.Outcome, error) {
			t.Errorf("%s: the operation has run", kind)
			return worker.Outcome{}, nil
		}))
		if !core.IsCode(err, core.CodeInternal) {
			t.Errorf("%s: got %v, want the error of the status", kind, err)
		}
	}
}

func TestDataReturnsOnlyToTheNamespaceThatHadIt(t *testing.T) {
	from := &record.Record{Summary: record.Summary{Namespaces: []record.RecordedNamespace{{NamespaceID: shop, UID: "first"}}}}
	for name, c := range map[string]struct {
		answer string
		// want is the verdict on the owner. Unless that is the same one, the namespace counts as deleted, and the run is no heir.
		want      start.Owner
		wantError bool
	}{
		"the same namespace":   {answer: clustermock.Namespace("first"), want: start.SameOwner},
		"a recreated one":      {answer: clustermock.Namespace("second"), want: start.RecreatedOwner},
		"a deleted one":        {want: start.RecreatedOwner},
		"a hidden one":         {answer: clustermock.Forbidden, want: start.RecreatedOwner},
		"a cluster that fails": {answer: clustermock.Down, wantError: true},
	} {
		r := runOn("", clustermock.Answers{"/api/v1/namespaces/shop": c.answer})
		r.data.Environment.ID = core.GroupID("g").Resource("Radius.Core/environments", "production")
		from.Environment.ID = r.data.Environment.ID

		owner, ownerErr := r.compareOwner(t.Context(), from, ofRecipe)
		deleted, deletedErr := r.deletedNamespace(t.Context(), from)
		isHeir, heirErr := r.isHeirOf(t.Context(), from, ofRecipe)
		for _, err := range []error{ownerErr, deletedErr, heirErr} {
			if (err != nil) != c.wantError {
				t.Errorf("%s: got the error %v, want one: %t", name, err, c.wantError)
			}
		}
		isSame := !c.wantError && c.want == start.SameOwner
		if isHeir != isSame {
			t.Errorf("%s: the run is the heir: %t, want %t", name, isHeir, isSame)
		}
		if !c.wantError && (owner != c.want || (deleted == "") != isSame) {
			t.Errorf("%s: got the owner %v and the deleted namespace %q, want the owner %v", name, owner, deleted, c.want)
		}
	}
}

func TestAKeptVolumeReplacesOnlyAPVCThatIsNotTheResourcesOwn(t *testing.T) {
	claim := func(metadata, volume string) string {
		return `{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {` + metadata + `}, "spec": {"volumeName": "` + volume + `"}}`
	}
	ofDB := `"radapp.io/resource-id": "` + db.String() + `"`
	at := record.Ref{NamespaceID: shop, Name: "data"}
	from := &record.Record{Summary: record.Summary{Claims: []record.Claim{{Ref: at, UID: "recorded"}}}}
	kept := record.Volume{Cluster: shop.Cluster}
	kept.Name, kept.Claim.Namespace = "kept", at.Namespace
	kept.Claim.Name = at.Name

	for name, c := range map[string]struct {
		answer          string
		want, wantError bool
	}{
		"no PVC":                    {},
		"one for the kept volume":   {answer: claim(`"uid": "recorded"`, "kept")},
		"the recorded one":          {answer: claim(`"uid": "recorded"`, "other"), want: true},
		"a new one of the resource": {answer: claim(`"uid": "new", "annotations": {`+ofDB+`}`, "other"), want: true},
		"that of a stranger":        {answer: claim(`"uid": "new"`, "other")},
		"no answer":                 {answer: clustermock.Down, wantError: true},
	} {
		r := runOn("", clustermock.Answers{"/api/v1/namespaces/shop/persistentvolumeclaims/data": c.answer})
		if _, err := r.data.Clusters.Get(t.Context(), shop.Cluster); err != nil {
			t.Fatal(err)
		}
		got, err := r.isReplaced(t.Context(), from, kept, false)
		if (err != nil) != c.wantError {
			t.Errorf("%s: got the error %v, want one: %t", name, err, c.wantError)
		}
		if got != c.want {
			t.Errorf("%s: the volume counts as replaced: %t, want %t", name, got, c.want)
		}
	}
}

func TestAResourceIsNewUntilItManagesAnObject(t *testing.T) {
	for name, c := range map[string]struct {
		outputs []core.Output
		want    bool
	}{
		"no objects":             {want: true},
		"one that it only lists": {[]core.Output{{ID: set.ID}}, true},
		"its own server":         {[]core.Output{set}, false},
	} {
		if got := runOn("", nil, c.outputs...).isNew(); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestTheNewestStatusSaysWhetherARunWasRefused(t *testing.T) {
	const refused = `{"refused": "it would lose data"}`
	for name, c := range map[string]struct {
		before string
		after  *core.Resource
		want   bool
	}{
		"a new refusal":   {"", &core.Resource{ID: db, Status: json.RawMessage(refused)}, true},
		"an ended one":    {refused, &core.Resource{ID: db}, false},
		"a lasting one":   {refused, nil, true},
		"no refusal ever": {"", nil, false},
	} {
		if got := isRefused(runOn(c.before, nil).job, worker.Outcome{Resource: c.after}); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestRestoredPVCsWaitOnlyForDataOfTheOwnersNamespace(t *testing.T) {
	recordOf := func(name, namespace string) *record.Record {
		owner := core.Owner{Cluster: ofRecipe.Cluster, Namespace: namespace, Kind: "Recipe", Name: "db", UID: "earlier"}
		return &record.Record{Name: name, Summary: record.Summary{Resource: record.Identity{ID: db}, Owner: owner}}
	}
	current := &record.Record{Name: "current", Summary: record.Summary{Resource: record.Identity{ID: db}, Owner: ofRecipe}}
	for name, c := range map[string]struct {
		known []*record.Record
		want  []string
	}{
		"no record":         {},
		"its own is newest": {known: []*record.Record{current, recordOf("earlier", "shop")}},
		"a new owner":       {[]*record.Record{recordOf("foreign", "blog"), recordOf("earlier", "shop")}, []string{"earlier"}},
	} {
		r := runOn("", nil)
		r.data.Known = c.known
		var got []string
		for _, e := range r.newGatherer().restoredEntries() {
			got = append(got, e.Name)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
