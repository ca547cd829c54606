//go:build integration && slow

package drift_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controlplane/model/baseline"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/postgres"
	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/internal/testenv/granttest"
	"github.com/radial-project/radial/internal/testenv/pgtest"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestTwoReplicasRepairOnceAndOneWithoutWorkersAsksThem(t *testing.T) {
	f := connect(t)
	dsn, key := pgtest.Database(t), filepath.Join(t.TempDir(), "key")
	for _, noWorkers := range []bool{false, false, true} {
		feed := changefeed.New()
		opened, err := postgres.Open(t.Context(), dsn, postgres.Options{Listener: feed.Publish})
		f.must(err)
		t.Cleanup(func() { _ = opened.Close() })
		kek, err := seal.LoadOrCreateKey(key)
		f.must(err)
		o := server.Options{Store: opened, Feed: feed, NoWorkers: noWorkers}
		o.Sealer, err = seal.Open(t.Context(), opened, kek)
		f.must(err)
		f.configure(&o)
		l, err := net.Listen("tcp", "127.0.0.1:0")
		f.must(err)
		stop, err := servertest.Serve(o, l, nil)
		f.must(err)
		t.Cleanup(stop)
		f.Plane = &servertest.Plane{URL: "http://" + l.Addr().String()}
	}
	f.api = client.New(f.URL, client.Options{})
	f.put(group, version, `{}`)
	f.setEnvironment(`{"mode":"repair"}`)
	f.provision(configMap("a", "one"))
	const rounds = 3
	for range rounds {
		f.patch(configMaps, "a", "rival", `{"data":{"key":"two"}}`)
		f.awaitValue(configMaps, "a", "/data/key", "one")
		f.await(db)
	}
	if r, err := f.api.CheckDrift(t.Context(), db); err != nil || changes(r) != "" {
		t.Errorf("got %q and %v from the replica without workers, want no drift", changes(r), err)
	}
	if page, _ := f.store.Operations(t.Context(), store.OperationQuery{Resource: db, Limit: 100}); len(page.Operations) != 1+rounds {
		t.Errorf("got %d operations, want the creation and one for each of %d changes", len(page.Operations), rounds)
	}
}

func TestObjectThatAnInterruptedRepairCreatedIsNotLost(t *testing.T) {
	t.Run("resource", func(t *testing.T) {
		f := start(t, `{"mode":"repair"}`)
		f.provision(configMap("a", "one"))
		f.interruptRepairAndRemove(db, version)
	})
	t.Run("stack", func(t *testing.T) {
		f, id := start(t, `{}`), group.Resource(stack.Type, "s")
		f.put(id, "2025-07-01", `{"tags":{"radapp.io/drift":"repair"},"properties":{"template":`+f.template(configMap("a", "one"))+`}}`)
		f.interruptRepairAndRemove(id, "2025-07-01")
	})
}

func (f *fixture) interruptRepairAndRemove(owner core.ID, version string) {
	t := f.T
	created, done := context.WithCancel(t.Context())
	var once sync.Once
	f.intercept.Store(new(func(r *http.Request, next http.RoundTripper) (*http.Response, error) {
		response, err := next.RoundTrip(r)
		if r.Method == http.MethodPatch && !strings.Contains(r.URL.RawQuery, "dryRun") {
			once.Do(func() {
				done()
				<-r.Context().Done() // The server stops before it has the answer.
				response, err = nil, r.Context().Err()
			})
		}
		return response, err
	}))
	f.delete(configMaps, "a")
	wait.Receive(t, "the repair creates the object", created.Done())
	f.Stop()
	f.Start()
	f.await(owner)
	if f.remove(owner, version); f.value(configMaps, "a", "/kind") != "" {
		t.Error("the recreated object has outlived its owner")
	}
}

func TestKindThatMayNotBeWatchedIsCheckedOnTheSchedule(t *testing.T) {
	f := start(t, `{"interval":"10s"}`)
	f.intercept.Store(new(func(r *http.Request, next http.RoundTripper) (*http.Response, error) {
		if strings.HasSuffix(r.URL.Path, "/secrets") {
			return &http.Response{StatusCode: http.StatusForbidden, Body: http.NoBody, Request: r}, nil
		}
		return next.RoundTrip(r)
	}))
	f.provision(secret)
	f.delete(secrets, "login")
	f.await(db, "login deleted")
}

func TestResourceWithoutARecordIsComparedWithThePreviewOfItsRecipe(t *testing.T) {
	f := start(t, `{"mode":"off"}`)
	f.provision(configMap("a", "one"), secret)
	r, err := baseline.State{}.In(f.stored(db))
	f.must(err)
	_, err = f.store.Accept(t.Context(), store.Write{Resource: r, Expect: r.ETag, StatusOnly: true})
	f.must(err)
	f.setEnvironment(`{}`)
	f.patch(configMaps, "a", "mallory", `{"data":{"key":"two"}}`)
	f.delete(secrets, "login")
	f.await(db, `a/data/key "one">"two" by mallory`, "login deleted")
	if got := f.repair(db, true, arm.RepairIncomplete); changes(got) != "login deleted" || f.value(configMaps, "a", "/data/key") != "one" {
		t.Errorf("got %q after the repair, want the field restored and no Secret with another password", changes(got))
	}
	f.setRecipe(configMap("a", "newer"), secret)
	f.patch(configMaps, "a", "mallory", `{"data":{"key":"three"}}`)
	got, err := f.api.CheckDrift(t.Context(), db)
	if text, _ := json.Marshal(got); err != nil || strings.Contains(string(text), "newer") || len(got.Unchecked) == 0 {
		t.Errorf("got %s and %v after the recipe has moved, want a note instead of a comparison with the new one", text, err)
	}
}

func TestAzureResourceIsRepairedAndRecreatedOnlyOnRequest(t *testing.T) {
	f, azure := connect(t), granttest.Start(t)
	f.clouds = azure.Clouds
	f.Plane = servertest.StartWith(t, f.configure)
	f.api = client.New(f.URL, client.Options{})
	properties := azure.Environment(f.ns)
	properties["drift"], properties["recovery"] = map[string]any{"interval": "10s"}, map[string]any{"window": "off"}
	body, _ := json.Marshal(map[string]any{"properties": properties})
	f.put(environment, version, string(body))
	db, account := group.Resource(caches, "files"), granttest.Account("files")
	f.put(db, version, fmt.Sprintf(`{"properties":{"environment":%q}}`, environment))
	if r, err := f.api.CheckDrift(t.Context(), db); err != nil || changes(r) != "" {
		t.Fatalf("got %q and %v after the run, want no drift", changes(r), err)
	}
	changed := azure.Resource(account)
	changed["sku"] = map[string]any{"name": "Standard_GRS"}
	azure.Put(account, changed)
	f.await(db, `files/sku/name "Standard_LRS">"Standard_GRS" by `)
	if f.repair(db, false, arm.RepairRepaired); core.StringAt(azure.Resource(account), "sku", "name") != "Standard_LRS" {
		t.Errorf("Azure has %v, want the applied SKU", azure.Resource(account))
	}
	azure.Remove(account)
	if f.repair(db, false, arm.RepairIncomplete); azure.Resource(account) != nil {
		t.Error("the account was recreated unasked")
	}
	f.repair(db, true, arm.RepairRepaired)
	if f.remove(db, version); azure.Resource(account) != nil {
		t.Error("the recreated account has outlived its resource")
	}
}

func TestFailedRepairIsRetriedAfterAnotherChange(t *testing.T) {
	f := start(t, `{"mode":"repair"}`)
	f.provision(configMap("a", "one"))
	f.intercept.Store(new(func(r *http.Request, next http.RoundTripper) (*http.Response, error) {
		if r.Method == http.MethodPatch && !strings.Contains(r.URL.RawQuery, "dryRun") {
			return &http.Response{StatusCode: http.StatusBadRequest, Body: http.NoBody, Request: r}, nil
		}
		return next.RoundTrip(r)
	}))
	f.patch(configMaps, "a", "editor", `{"data":{"key":"two"}}`)
	if r := f.await(db, `a/data/key "one">"two" by editor`); r.Repair.State != arm.RepairIncomplete || r.Repair.Reason == "" {
		t.Errorf("got %+v, want the reason of the failure", r.Repair)
	}
	f.intercept.Store(nil)
	f.patch(configMaps, "a", "editor", `{"data":{"key":"three"}}`)
	f.await(db, `a/data/key "one">"three" by editor`)
	f.skew.Store(int64(time.Minute))
	f.setEnvironment(`{"mode":"repair"}`) // The server looks at the resource again, and finds that its pause is over.
	f.awaitValue(configMaps, "a", "/data/key", "one")
}

func TestRepairNeedsNoApprovalAndAppliesNothingThatWaitsForOne(t *testing.T) {
	f := start(t, `{}`)
	f.provision(configMap("a", "one"), configMap("b", "one"))
	f.setEnvironment(`{"mode":"repair"},"approval":"All"`)
	f.setRecipe(configMap("a", "newer"))
	change := map[string]any{"tags": map[string]any{"a": "b"}, "properties": map[string]any{"environment": environment.String()}}
	if _, err := f.api.Put(t.Context(), db, version, change); !core.IsCode(err, core.CodeApprovalRequired) {
		t.Fatalf("got %v, want a change that waits", err)
	}
	f.patch(configMaps, "a", "editor", `{"data":{"key":"two"}}`)
	if _, err := f.api.CheckDrift(t.Context(), db); core.IsCode(err, core.CodeApprovalRequired) {
		t.Fatalf("got %v, want no plan for a repair", err)
	}
	f.awaitValue(configMaps, "a", "/data/key", "one")
	f.await(db)
	plans, err := f.api.Plans(t.Context(), arm.PlanWaiting)
	if f.must(err); len(plans) != 1 || plans[0].Kind != arm.PlanOfWrite || f.value(configMaps, "b", "/data/key") != "one" {
		t.Fatalf("got the plans %+v, want only that of the change, and b not deleted", plans)
	}
	_, err = f.api.DecidePlan(t.Context(), plans[0].Name, true, "")
	f.must(err)
	_, err = f.api.Put(t.Context(), db, version, change)
	f.must(err)
	f.awaitValue(configMaps, "a", "/data/key", "newer")
}

// duringRepair changes the ConfigMap a, and sends a request with the given method while the repair of its owner is held up.
func (f *fixture) duringRepair(owner core.ID, method string, request func() error) {
	f.Helper()
	reached, reach := context.WithCancel(f.Context())
	defer reach()
	released, release := context.WithCancel(f.Context())
	defer release()
	f.intercept.Store(new(func(r *http.Request, next http.RoundTripper) (*http.Response, error) {
		if r.Method == http.MethodPatch && !strings.Contains(r.URL.RawQuery, "dryRun") {
			reach()
			<-released.Done()
		}
		return next.RoundTrip(r)
	}))
	f.patch(configMaps, "a", "editor", `{"data":{"key":"two"}}`)
	wait.Receive(f, "the repair writes", reached.Done())
	before, result := f.Requests(method, owner.String()), make(chan error, 1)
	go func() { result <- request() }()
	wait.Until(f, "the request arrives", func() bool { return f.Requests(method, owner.String()) > before })
	repair := f.report(owner).Repair
	release()
	f.must(wait.Receive(f, "the answer", result))
	if repair == nil || repair.State != arm.RepairRunning {
		f.Fatalf("got the repair %+v, want it left running", repair)
	}
	if op, err := f.store.Operation(f.Context(), repair.Operation); err == nil && op.State != core.StateSucceeded {
		f.Errorf("the repair is %s, want the request to wait for its end", op.State)
	}
}

func TestWriteOfAResourceWaitsForItsRepair(t *testing.T) {
	f := start(t, `{"mode":"repair"}`)
	f.provision(configMap("a", "one"))
	f.duringRepair(db, http.MethodPut, func() error {
		_, err := f.api.Put(t.Context(), db, version, map[string]any{"properties": map[string]any{"environment": environment.String()}})
		return err
	})
}

func TestStackStaysSucceededDuringItsRepairAndItsDeletionWaits(t *testing.T) {
	f := start(t, `{}`)
	id := group.Resource(stack.Type, "s")
	f.put(id, "2025-07-01", `{"tags":{"radapp.io/drift":"repair"},"properties":{"template":`+f.template(configMap("a", "one"))+`}}`)
	f.duringRepair(id, http.MethodDelete, func() error {
		if s, err := f.api.Stack(t.Context(), id); err != nil || s.Properties.ProvisioningState != string(stack.StateSucceeded) {
			t.Errorf("got %+v and %v, want the result of the last update", s, err)
		}
		_, err := f.api.Delete(t.Context(), id, "2025-07-01", "")
		return err
	})
	f.awaitValue(configMaps, "a", "/kind", "")
}

func TestClusterThatCannotBeWatchedIsReportedAsNotChecked(t *testing.T) {
	f := start(t, `{"interval":"10s"}`)
	f.provision(configMap("a", "one"))
	f.Stop()
	f.intercept.Store(new(func(r *http.Request, _ http.RoundTripper) (*http.Response, error) {
		return &http.Response{StatusCode: http.StatusUnauthorized, Body: http.NoBody, Request: r}, nil
	}))
	f.Start()
	wait.Until(t, "the report says so", func() bool { return len(f.report(db).Unchecked) > 0 })
	f.intercept.Store(nil)
	f.await(db)
}

func TestExplanationOfAnEnvironmentHasTheDriftOfItsMembers(t *testing.T) {
	f := start(t, `{}`)
	f.provision(configMap("a", "one"))
	f.patch(configMaps, "a", "editor", `{"data":{"key":"two"}}`)
	f.await(db, `a/data/key "one">"two" by editor`)
	if e, err := f.api.Explain(t.Context(), environment); err != nil {
		t.Fatal(err)
	} else if len(e.Findings) != 1 || !strings.Contains(e.Findings[0].Summary, "editor") {
		t.Errorf("got %+v and %v, want the drift of db", e, err)
	}
}

func TestFieldOnWhichARunHasFailedIsTakenBackWithoutUndoingThatRun(t *testing.T) {
	for _, id := range []core.ID{db, group.Resource(stack.Type, "s")} {
		t.Run(id.Name(), func(t *testing.T) {
			f := start(t, `{}`)
			deploy := func(value string) error {
				resources, apiVersion, properties := []string{configMap("a", value), configMap("b", value)}, version, map[string]any{}
				if f.setRecipe(slices.Clone(resources)...); id.Equal(db) {
					properties["environment"] = environment.String()
				} else {
					apiVersion, properties["template"] = "2025-07-01", json.RawMessage(f.template(resources...))
				}
				a, err := f.api.Put(t.Context(), id, apiVersion, map[string]any{"properties": properties})
				f.must(err)
				return f.api.Wait(t.Context(), a.Token)
			}
			f.must(deploy("one"))
			f.patch(configMaps, "a", "editor", `{"data":{"key":"edited"}}`)
			if deploy("two") == nil {
				t.Fatal("the run has taken a field from another manager, want it to fail")
			}
			// A failed run may have come this far with b.
			b, err := f.objects(configMaps).Get(t.Context(), "b", metav1.GetOptions{})
			f.must(err)
			b.SetManagedFields(nil)
			b.Object["data"] = map[string]any{"key": "two", "other": "x"}
			_, err = f.objects(configMaps).Apply(t.Context(), "b", b, metav1.ApplyOptions{FieldManager: "radial"})
			f.must(err)
			f.patch(configMaps, "b", "editor", `{"data":{"other":"edited"}}`)
			r := f.repair(id, false, arm.RepairIncomplete)
			got := []string{f.value(configMaps, "a", "/data/key"), f.value(configMaps, "b", "/data/key"), string(f.stored(id).State)}
			if want := []string{"one", "two", "Failed"}; !slices.Equal(got, want) || !strings.Contains(r.Repair.Reason, "the failed run") {
				t.Errorf("got %q and the repair %+v, want %q and b left alone", got, r.Repair, want)
			}
			f.patch(configMaps, "b", "editor", `{"data":{"other":"x"}}`)
			f.must(deploy("two"))
			f.await(id)
		})
	}
}

func TestListWaitsForAChange(t *testing.T) {
	f := start(t, `{}`)
	f.provision(configMap("a", "one"))
	before, err := f.api.Drift(t.Context(), environment)
	f.must(err)
	address := fmt.Sprintf("%s%s?id=%s&after=%s", f.URL, arm.DriftPath, environment, before.Revision)
	request, err := http.NewRequestWithContext(wait.Context(t), http.MethodGet, address, nil)
	f.must(err)
	request.Header.Set("Prefer", "wait=60")
	f.delete(configMaps, "a")
	response, err := f.Client().Do(request)
	f.must(err)
	defer response.Body.Close()
	var after arm.DriftList
	if f.must(json.NewDecoder(response.Body).Decode(&after)); len(after.Value) != 1 || after.Revision == before.Revision {
		t.Errorf("got %+v, want the report of the deletion", after)
	}
}
