package pairing

import (
	"testing"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

func testDesired() Desired {
	return Desired{
		ID:         core.GroupID("default-demo").Resource("Applications.Datastores/redisCaches", "db"),
		APIVersion: "2023-10-01-preview", RetryOn: "env-1",
		Body: arm.Put{Resource: arm.Resource{
			Properties: map[string]any{"environment": "/e", "recipe": map[string]any{"name": "small"}},
			Owner:      &arm.Owner{Cluster: "local", Namespace: "demo", Kind: "Recipe", Name: "db", UID: "one"},
		}},
	}
}

func TestDecideChoosesNextAction(t *testing.T) {
	desired := testDesired()
	hash := desired.Hash()
	live := func(state string, change ...func(*arm.Resource)) *arm.Resource {
		r := &arm.Resource{ID: desired.ID.String(), Owner: desired.Body.Owner, Properties: map[string]any{
			"environment": "/e", "recipe": map[string]any{"name": "small", "recipeStatus": "x"}, "provisioningState": state}}
		for _, f := range change {
			f(r)
		}
		return r
	}
	repairing := live("Accepted", func(r *arm.Resource) {
		r.Properties["status"] = map[string]any{"drift": map[string]any{"repairing": true}}
	})
	applied := Record{AppliedHash: hash}
	settled := Record{AppliedHash: hash, LiveHash: liveHash(desired.Body.Properties, live("Succeeded").Properties)}
	failure := func(on string) Record {
		return Record{AppliedHash: "older", Failure: &Failure{Hash: hash, RetryOn: on, Count: 1}}
	}
	for name, tc := range map[string]struct {
		reason string
		snap   snapshot
		want   action
	}{
		"Missing": {"a new resource is created", snapshot{retryDue: true}, actPut},
		"UpToDate": {"an up-to-date resource is left unchanged",
			snapshot{live: live("Succeeded"), record: applied, retryDue: true}, actDone},
		"ComputedFields": {"computed properties are not drift", snapshot{live: live("Succeeded"), record: settled, retryDue: true}, actDone},
		"RecordLost":     {"without a record the applied state is unknown", snapshot{live: live("Succeeded"), retryDue: true}, actPut},
		"DesiredChanged": {"the desired state is compared with the last successful PUT",
			snapshot{live: live("Succeeded"), record: Record{AppliedHash: "other"}, retryDue: true}, actPut},
		"DeletedOutside": {"a deleted resource is created again", snapshot{record: settled, retryDue: true}, actPut},
		"ChangedOutside": {"a property changed by another client is restored", snapshot{live: live("Succeeded", func(r *arm.Resource) {
			r.Properties["recipe"] = map[string]any{"name": "large"}
		}), record: settled, retryDue: true}, actPut},
		"FailedOutside": {"a resource that failed is not up to date", snapshot{live: live("Failed"), record: applied, retryDue: true}, actPut},
		"InFlight": {"an operation whose token was lost is awaited",
			snapshot{live: live("Updating"), retryDue: true}, actWait},
		"Repairing": {"a repair of drift leaves the resource provisioned", snapshot{live: repairing, record: settled, retryDue: true}, actDone},
		"ChangedDuringRepair": {"a change waits for the repair",
			snapshot{live: repairing, record: Record{AppliedHash: "other"}, retryDue: true}, actWait},
		"Deleting":     {"a running deletion is awaited", snapshot{live: live("Deleting"), record: applied, retryDue: true}, actWait},
		"FailedNotDue": {"a failure is not retried early", snapshot{live: live("Failed"), record: failure("env-1"), retryDue: false}, actBackOff},
		"FailedDue":    {"a failure is retried when due", snapshot{live: live("Failed"), record: failure("env-1"), retryDue: true}, actPut},
		"FailedDueOnSucceeded": {"a failed update is retried although the old state is Succeeded", snapshot{live: live("Succeeded"),
			record: Record{AppliedHash: hash, Failure: &Failure{Hash: hash, RetryOn: "env-1"}}, retryDue: true}, actPut},
		"RepeatedByServer": {"a write that an undo has superseded and repeated needs no delay", snapshot{live: live("Succeeded"),
			record: Record{Failure: &Failure{Hash: hash, RetryOn: "env-1", Code: core.CodeCanceled}}}, actPut},
		"RefusedOnSucceeded": {"a refusal is not retried early although the old state is Succeeded", snapshot{live: live("Succeeded"),
			record: Record{Failure: &Failure{Hash: hash, RetryOn: "env-1", Code: core.CodeInvalidContent}}}, actBackOff},
		"FailedElsewhere": {"a failure is retried at once when the environment changes",
			snapshot{live: live("Failed"), record: failure("env-0"), retryDue: false}, actPut},
		"Foreign": {"another object's resource is left unchanged", snapshot{live: live("Succeeded", func(r *arm.Resource) {
			r.Owner = &arm.Owner{Cluster: "local", Namespace: "other", Kind: "Recipe", Name: "db", UID: "two"}
		}), record: applied, retryDue: true}, actConflict},
	} {
		t.Run(name, func(t *testing.T) {
			tc.snap.desired, tc.snap.hash = desired, hash
			if got, why := decide(tc.snap); got != tc.want {
				t.Errorf("%s: decide = %s (%s), want %s", tc.reason, got, why, tc.want)
			}
		})
	}
}

func TestHashCoversIDVersionAndBody(t *testing.T) {
	base := testDesired().Hash()
	same := testDesired()
	same.Body.Replaces = "dead"
	same.RetryOn = "env-2"
	if same.Hash() != base {
		t.Error("Replaces or RetryOn changed the hash")
	}
	for name, change := range map[string]func(*Desired){
		"a resolved id":  func(g *Desired) { g.Body.Properties["environment"] = "/other" },
		"the id":         func(g *Desired) { g.ID = core.GroupID("g").Resource("A.B/c", "db") },
		"the version":    func(g *Desired) { g.APIVersion = "2025-01-01" },
		"a nested value": func(g *Desired) { g.Body.Properties["recipe"] = map[string]any{"name": "large"} },
	} {
		g := testDesired()
		change(&g)
		if g.Hash() == base {
			t.Errorf("changing %s does not change the hash", name)
		}
	}
}

func TestRecordIntentTracksPreviousIDs(t *testing.T) {
	desired := testDesired()
	other := desired
	other.ID = core.GroupID("default-demo").Resource("Applications.Messaging/rabbitMQQueues", "db")
	other.APIVersion = "v2"

	var rec Record
	if !RecordIntent(desired, &rec) || rec.Resource != desired.ID.String() {
		t.Fatalf("record = %+v, want the id recorded before its first PUT", rec)
	}
	rec.AppliedHash = "h"
	if RecordIntent(desired, &rec) || rec.AppliedHash != "h" {
		t.Errorf("record = %+v, want it unchanged for the same id", rec)
	}
	if !RecordIntent(other, &rec) || rec.AppliedHash != "" || len(rec.Previous) != 1 ||
		rec.Previous[0] != (Former{desired.ID.String(), desired.APIVersion}) {
		t.Errorf("record = %+v, want the old id and its version in Previous", rec)
	}
	if !RecordIntent(desired, &rec) || len(rec.Previous) != 1 || rec.Previous[0].ID != other.ID.String() {
		t.Errorf("record after moving back = %+v, want only the other id in Previous", rec)
	}
	alias := Record{
		Requested: "/planes/radius/local/resourceGroups/g/providers/Applications.Link/redisCaches/db", Resource: desired.ID.String(),
	}
	again := desired
	again.ID = core.MustParseID(alias.Requested)
	if RecordIntent(again, &alias) {
		t.Errorf("record = %+v, want it unchanged for an alias of the same id", alias)
	}
}

func TestRetryDelayGrowsToMaximum(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	r := &Runner{Now: func() time.Time { return now }}
	var rec Record
	last := time.Duration(0)
	for range 12 {
		out := r.fail(&rec, "h", "", core.Errorf(core.CodeInternal, "no"))
		if out.RetryAfter < last || out.RetryAfter > maxRetry {
			t.Fatalf("got delay %s after %s, want it to grow up to %s", out.RetryAfter, last, maxRetry)
		}
		last = out.RetryAfter
	}
	if last != maxRetry {
		t.Errorf("delay after twelve failures = %s, want the maximum %s", last, maxRetry)
	}
	if r.fail(&rec, "other hash", "", core.Errorf(core.CodeInternal, "no")).RetryAfter != firstRetry {
		t.Error("a new desired state inherited the retry delay of the old one")
	}
}

func TestScopeDerivesResourceGroup(t *testing.T) {
	for name, tc := range map[string]struct {
		ref  Reference
		want string
	}{
		"the application defaults to the namespace": {Reference{Namespace: "demo"}, "default-demo"},
		"an explicit application":                   {Reference{Namespace: "demo", Application: "shop"}, "default-shop"},
		"an explicit environment":                   {Reference{Namespace: "demo", Environment: "prod"}, "prod-demo"},
		"an environment id contributes its name": {Reference{
			Namespace: "demo", Environment: "/planes/radius/local/resourceGroups/x/providers/Applications.Core/environments/prod",
		}, "prod-demo"},
		"another cluster is part of the name": {Reference{Cluster: "east", Namespace: "demo"}, "east-default-demo"},
		"an application id determines the group": {Reference{
			Cluster: "east", Namespace: "demo",
			Application: "/planes/radius/local/resourceGroups/team/providers/Applications.Core/applications/shop",
		}, "team"},
		"a dash in a name differs from a separator": {Reference{Namespace: "b-c", Environment: "a"}, core.ImplicitGroup("", "a", "b-c")},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := tc.ref.Scope()
			if err != nil || got.Group() != tc.want {
				t.Errorf("Scope = %s, %v; want group %s", got, err, tc.want)
			}
		})
	}
	a, _ := Reference{Environment: "a", Namespace: "b-c"}.Scope()
	b, _ := Reference{Environment: "a-b", Namespace: "c"}.Scope()
	if a.Equal(b) {
		t.Errorf("environment a with b-c and a-b with c share %s", a)
	}
	if _, err := (Reference{Application: "/nonsense"}).Scope(); err == nil {
		t.Error("Scope accepted an invalid application id")
	}
}
