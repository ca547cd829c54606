package recovery

import (
	"context"
	"encoding/json"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/switchreport"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/reclaim"
	"github.com/radial-project/radial/internal/store"
)

const (
	shopPath        = "/api/v1/namespaces/shop"
	recipesPath     = "/apis/radapp.io/v1alpha3/namespaces/shop/recipes"
	deploymentsPath = "/apis/apps/v1/namespaces/shop/deployments"
	setsPath        = "/apis/apps/v1/namespaces/shop/statefulsets"
	revisionPath    = shopPath + "/secrets/sh.helm.release.v1.app.v1"
	shopCaches      = "/planes/radius/local/resourceGroups/g/providers/Radius.Data/redisCaches/"
)

func object(metadata string) string {
	return "{apiVersion: v1, kind: Object, metadata: {" + metadata + "}}"
}

// listOf returns a list with one object, or with none if it has no fields.
func listOf(fields string) string {
	if fields != "" {
		fields = "{apiVersion: radapp.io/v1, kind: Recipe, " + fields + "}"
	}
	return "{apiVersion: v1, kind: List, items: [" + fields + "]}"
}

// shopWith returns a cluster whose namespace shop is empty, but for some answers, and the record of a Recipe that was deleted there.
func shopWith(answers map[string]string) (*stillCluster, *record.Record) {
	c := &stillCluster{answers: map[string]string{
		shopPath: object("uid: first"), recipesPath: listOf(""), deploymentsPath: listOf(""), setsPath: listOf(""), revisionPath: "",
	}}
	maps.Copy(c.answers, answers)

	shop := record.NamespaceID{Cluster: core.LocalCluster, Namespace: "shop"}
	return c, &record.Record{Name: "0123456789abcdef", Summary: record.Summary{
		Resource: record.Identity{ID: core.MustParseID(shopCaches + "db"), Created: time.Now()}, KeepData: true,
		Owner:      core.Owner{Cluster: core.LocalCluster, Namespace: "shop", Kind: "Recipe", Name: "db", UID: "deleted"},
		Namespaces: []record.RecordedNamespace{{NamespaceID: shop, UID: "first", ConfigID: "another"}},
		Claims:     []record.Claim{{Ref: record.Ref{NamespaceID: shop, Name: "data"}, UID: "data"}},
	}}
}

func TestAVolumeWaitsForARecipeThatMayWantIt(t *testing.T) {
	const ready = `status: {observedGeneration: 1, resource: ` + shopCaches + `db, conditions: [{type: Ready, status: "True"}]}`
	deleted := listOf(`metadata: {name: db, deletionTimestamp: "2000-01-01T00:00:00Z"}`)
	returned := listOf("metadata: {name: db, generation: 1}")
	for name, c := range map[string]struct {
		answers map[string]string
		edit    func(*record.Record)
		// status is that of the resource, if it still exists.
		status string
		// want is a part of the reason for which the volume waits. Without one, it expires.
		want string
	}{
		"no Recipe":          {},
		"a returned Recipe":  {answers: map[string]string{recipesPath: returned}, want: "Recipe db in namespace shop may want"},
		"another Recipe":     {answers: map[string]string{recipesPath: listOf("metadata: {name: orders}")}},
		"one that continues": {answers: map[string]string{recipesPath: listOf("metadata: {name: b}, spec: {continues: db}")}, want: "Recipe b"},
		"one that goes":      {answers: map[string]string{recipesPath: deleted}},
		"one with other data": {answers: map[string]string{recipesPath: listOf("metadata: {name: db, generation: 1}, " + ready)},
			status: `{"data":{"stores":[{"members":["other"]}]}}`},
		"one that misses its PVC": {answers: map[string]string{recipesPath: listOf("metadata: {name: db, generation: 1}, " + ready)},
			status: `{"data":{"stores":[{"members":["data"]}]}}`, want: "Recipe db"},
		"an edit that may revert": {answers: map[string]string{recipesPath: listOf("metadata: {name: db, generation: 2}, " + ready)},
			want: "Recipe db"},
		"the Recipe of its first parent": {answers: map[string]string{recipesPath: listOf("metadata: {name: top}")}, want: "Recipe top",
			edit: func(r *record.Record) {
				r.Owner = core.Owner{}
				r.Parent, r.Root = core.MustParseID(shopCaches+"middle"), core.MustParseID(shopCaches+"top")
			}},
		"superseded data":       {answers: map[string]string{recipesPath: returned}, edit: func(r *record.Record) { r.Superseded = true }},
		"a recreated namespace": {answers: map[string]string{recipesPath: returned, shopPath: object("uid: second")}},
		"a deleted namespace":   {answers: map[string]string{shopPath: ""}},
		"no answer":             {answers: map[string]string{recipesPath: "down"}, want: "cannot ask"},
		"a hidden namespace":    {answers: map[string]string{shopPath: "forbidden"}, want: "cannot ask"},
		"an unknown member":     {edit: func(r *record.Record) { r.Owner.Cluster = "east" }, want: "of cluster east"},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			cluster, r := shopWith(c.answers)
			s := newService(t, cluster, new(atomic.Int64))
			s.Demand.Provider = &resource.Provider{Options: resource.Options{Types: manifest.NewRegistry()}}
			if c.edit != nil {
				c.edit(r)
			}
			if c.status != "" {
				must(s.o.Store.Accept(ctx, store.Write{Resource: core.Resource{ID: core.GroupID("g")}, Now: time.Now()}))
				live := core.Resource{ID: r.Resource.ID, Status: json.RawMessage(c.status), SystemData: core.SystemData{CreatedAt: time.Now()}}
				r.Resource = record.IdentityOf(must(s.o.Store.Accept(ctx, store.Write{Resource: live, Now: time.Now()})))
			}
			must(0, s.Records.Save(ctx, r, record.Content{}, nil))
			cluster.add(r.Name, "data", "Released", `, "radapp.io/recovery-deadline": "`+time.Now().Add(time.Hour).Format(time.RFC3339)+`"`)
			var running sync.WaitGroup
			running.Go(func() { s.Expiry.Run(ctx) })
			defer func() { cancel(); running.Wait() }()

			time.Sleep(2 * time.Hour)
			written, _ := cluster.lastWrite.Load().(string)
			if purged := strings.Contains(written, `ReclaimPolicy":"Delete`); written == "" || purged != (c.want == "") {
				t.Errorf("%s: got the write %q, want a later deadline: %t", name, written, c.want != "")
			}
			listed := must(s.list(ctx, core.ID{})).Value[0]
			if !strings.Contains(listed.KeptBecause, c.want) || listed.PurgeTime.IsZero() != (c.want != "") {
				t.Errorf("%s: the list has %+v, want the reason %q", name, listed, c.want)
			}
		})
	}
}

func TestAReportKeepsDataUnlessItIsKnownToBeThrowaway(t *testing.T) {
	shop := core.Namespace{Cluster: core.LocalCluster, Name: "shop"}
	plain, ofRelease := &abandonment.Fresh{}, &abandonment.Fresh{Release: abandonment.Release{Namespace: shop, Name: "app", UID: "first"}}
	member := listOf("metadata: {name: orders, annotations: {meta.helm.sh/release-name: app}}")
	for name, c := range map[string]struct {
		shortLived *abandonment.Fresh
		lived      time.Duration
		answers    map[string]string
		expires    bool
	}{
		"a deleted namespace":      {shortLived: plain, answers: map[string]string{shopPath: ""}, expires: true},
		"a recreated namespace":    {shortLived: plain, answers: map[string]string{shopPath: object("uid: second")}, expires: true},
		"not known to be fresh":    {answers: map[string]string{shopPath: ""}},
		"an old volume":            {shortLived: plain, lived: time.Hour, answers: map[string]string{shopPath: ""}},
		"a hidden namespace":       {shortLived: plain, answers: map[string]string{shopPath: "forbidden"}},
		"no known release":         {shortLived: plain},
		"an uninstalled release":   {shortLived: ofRelease, expires: true},
		"one installed again":      {shortLived: ofRelease, answers: map[string]string{revisionPath: object("uid: second")}, expires: true},
		"one that goes on":         {shortLived: ofRelease, answers: map[string]string{revisionPath: object("uid: first")}},
		"a pruned history":         {shortLived: ofRelease, answers: map[string]string{recipesPath: member}},
		"one with only a workload": {shortLived: ofRelease, answers: map[string]string{deploymentsPath: member}},
		"no answer":                {shortLived: ofRelease, answers: map[string]string{revisionPath: "down"}},
		"a kept history": {shortLived: ofRelease, expires: true,
			answers: map[string]string{revisionPath: object("uid: first, labels: {status: uninstalled}")}},
	} {
		cluster, r := shopWith(c.answers)
		s, now := newService(t, cluster, new(atomic.Int64)), time.Now()
		r.ShortLived = c.shortLived
		open := switchreport.KeptSwitch{Resource: r.Resource.ID, Switch: abandonment.Switch{From: r.Resource.ID}}
		must(s.Reports.KeptTable.Put(t.Context(), s.Reports.KeptTable.NewRow("a", store.RecordOwner{Resource: r.Resource.ID, Time: now}), open))

		v := record.Volume{Volume: reclaim.Volume{Created: now.Add(-c.lived), Marks: reclaim.Marks{Lost: now}}}
		if kept := must(s.Reports.IsKeptForReport(t.Context(), r, must(s.Records.SettingsFor(t.Context(), r)), v)); kept == c.expires {
			t.Errorf("%s: kept is %t, want %t", name, kept, !c.expires)
		}
	}
}

func TestADamagedStatusKeepsDeletedData(t *testing.T) {
	for status, isDamaged := range map[string]bool{`{"data": {}}`: false, `{"data": {"moves": "damaged"}}`: true} {
		ctx := t.Context()
		cluster, r := shopWith(nil)
		s := newService(t, cluster, new(atomic.Int64))
		user := core.Resource{ID: core.MustParseID(shopCaches + "other"), Status: json.RawMessage(status)}
		must(s.o.Store.Accept(ctx, store.Write{Resource: core.Resource{ID: core.GroupID("g")}, Now: time.Now()}))
		must(s.o.Store.Accept(ctx, store.Write{Resource: user, Now: time.Now()}))

		if kept := must(s.Reports.IsKeptForReport(ctx, r, must(s.Records.SettingsFor(ctx, r)))); kept != isDamaged {
			t.Errorf("%s: kept is %t, want %t", status, kept, isDamaged)
		}
		if _, err := s.Reports.List(ctx); (err != nil) != isDamaged {
			t.Errorf("%s: the list of switches has the error %v, want one: %t", status, err, isDamaged)
		}
	}
}
