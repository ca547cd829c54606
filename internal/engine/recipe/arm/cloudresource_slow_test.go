//go:build integration && slow

package arm_test

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/google/uuid"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	apiwatch "k8s.io/apimachinery/pkg/watch"
	ctrl "sigs.k8s.io/controller-runtime"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/arm"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/testenv/ankkatest"
	"github.com/radial-project/radial/internal/testenv/wait"
	"github.com/radial-project/radial/provider"
	"github.com/radial-project/radial/provider/scripted"
)

// The recipe declares a cloud request for a bucket, owned by its Recipe object. The control plane creates the
// request with its own permissions, waits for the provider, and reads the outputs.
func TestRecipeWaitsForCloudResource(t *testing.T) {
	w := ankkatest.Start(t)
	t.Parallel()
	ctrl.SetLogger(logr.Discard())
	project := w.Project(t, "media")
	ns := v1alpha1.Namespace(project)
	owner := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "radapp.io/v1alpha3", "kind": "Recipe",
		"metadata": map[string]any{"name": "pictures", "namespace": ns}, "spec": map[string]any{"type": "Applications.Core/extenders"}}}
	if err := w.Admin.Create(t.Context(), owner); err != nil {
		t.Fatal(err)
	}
	account, err := scripted.NewAccount("")
	if err != nil {
		t.Fatal(err)
	}
	settings := provider.Settings{
		Provider: "scripted-template", Account: "acme", Location: "Nowhere-1", RotationGrace: time.Minute, Installation: "under-test",
	}
	serve := func() {
		ctx, cancel := context.WithCancel(context.Background())
		stopped := make(chan error, 1)
		go func() {
			stopped <- provider.Run(ctx, provider.Options{
				Cloud: scripted.Cloud{Account: account}, Settings: settings, Config: w.ConfigFor(t, ankkatest.Provider),
				RetryMin: 20 * time.Millisecond, RetryMax: 200 * time.Millisecond,
			})
		}()
		t.Cleanup(func() {
			cancel()
			if err := <-stopped; err != nil {
				t.Errorf("the provider failed: %v", err)
			}
		})
	}

	controlPlane := w.ConfigFor(t, ankkatest.ControlPlane)
	file := filepath.Join(t.TempDir(), "recipe.json")
	engine := recipe.NewEngine(authority.Unconfined, recipe.Options{Drivers: map[string]recipe.Driver{"template": arm.New(arm.Options{
		Fetcher: oci.New(oci.Options{AllowFiles: true}),
		Resolver: scope.NewResolver(map[string]scope.Connect{"local": func(context.Context) (*kubernetes.Cluster, error) {
			return kubernetes.New("local", controlPlane, kubernetes.Options{ReadyTimeout: wait.Timeout})
		}}),
		Now: time.Now, NewGUID: uuid.NewString,
	})}})
	writeTemplate := func(location string) {
		t.Helper()
		content := `{"contentVersion":"1.0.0.0","languageVersion":"2.0","imports":{"k":{"provider":"Kubernetes","version":"1.0.0",
			"config":{"kubeConfig":"","namespace":"[parameters('context').runtime.kubernetes.namespace]"}}},
 "parameters":{"context":{"type":"object"}},
 "resources":{"bucket":{"import":"k","type":"ankka.thinkmorestupidless.com/CloudResource@v1alpha1","properties":{
  "metadata":{"name":"pictures-bucket","ownerReferences":["[parameters('context').runtime.kubernetes.owner]"]},
  "spec":{"provider":"scripted-template","kind":"bucket","subject":{"project":"` + project +
			`","service":"[parameters('context').runtime.kubernetes.owner.name]"},
   "parameters":{"purpose":"service","location":"` + location +
			`","versioning":"false","softDeleteDays":"0","corsOrigins":"","kmsKey":"","namePrefix":"acme","noncurrentVersionDays":""}}}}},
 "outputs":{"result":{"type":"object","value":{"values":{"bucket":"[reference('bucket').status.outputs.bucket]",
 "endpoint":"[reference('bucket').status.outputs.endpoint]"}}}}}`
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	env, err := json.Marshal(map[string]any{
		"compute": map[string]any{"kind": "kubernetes", "namespace": ns},
		"recipes": map[string]any{
			"Test.X/things": map[string]any{"default": map[string]any{"templateKind": "template", "templatePath": "file://" + file}},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	var inventory []core.Output
	request := func() recipe.Request {
		return recipe.Request{
			Execution: execution.Local,
			Resource: core.Resource{ID: core.GroupID("g").Resource("Test.X/things", "pictures"),
				Owner: core.Owner{Cluster: "local", Namespace: ns, Kind: "Recipe", Name: "pictures", UID: string(owner.GetUID())}},
			Environment: core.Resource{ID: core.GroupID("g").Resource("Applications.Core/environments", "dev"), Properties: env},
			Previous:    inventory,
			Record: func(_ context.Context, put []core.Output, _ []core.ID) error {
				inventory = put
				return nil
			},
		}
	}

	// The deployment blocks until a provider runs.
	writeTemplate("Nowhere-1")
	type outcome struct {
		result recipe.Result
		err    error
	}
	done := make(chan outcome, 1)
	go func() {
		result, err := engine.Execute(t.Context(), request())
		done <- outcome{result, err}
	}()
	// The garbage collector only discovers new kinds every 30 seconds.
	ctx, cancel := context.WithTimeout(t.Context(), 2*wait.Timeout)
	defer cancel()
	watch, err := w.Admin.Watch(ctx, &v1alpha1.CloudResourceList{}, kube.InNamespace(ns))
	if err != nil {
		t.Fatal(err)
	}
	defer watch.Stop()
	select {
	case o := <-done:
		t.Fatalf("Execute returned before the request was fulfilled: %+v, %v", o.result, o.err)
	case <-watch.ResultChan():
	}
	serve()
	o := <-done
	if o.err != nil {
		t.Fatal(o.err)
	}
	name, err := v1alpha1.BucketName("acme", project, "pictures")
	if err != nil {
		t.Fatal(err)
	}
	if o.result.Values["bucket"] != name || o.result.Values["endpoint"] != scripted.Endpoint {
		t.Errorf("got values %v, want the bucket's name and endpoint", o.result.Values)
	}
	r := &v1alpha1.CloudResource{}
	if err := w.Admin.Get(t.Context(), kube.ObjectKey{Namespace: ns, Name: "pictures-bucket"}, r); err != nil {
		t.Fatal(err)
	}
	if c := metav1.GetControllerOf(r); c == nil || c.Kind != "Recipe" || c.UID != owner.GetUID() {
		t.Errorf("got controller %+v, want the Recipe", c)
	}

	// If the provider rejects a later generation, the run fails with the provider's message despite the earlier
	// success.
	writeTemplate("Elsewhere-2")
	_, err = engine.Execute(t.Context(), request())
	if err == nil || !strings.Contains(err.Error(), v1alpha1.DetailMoved) {
		t.Errorf("got %v, want the provider to reject the new location", err)
	}

	// Delete leaves the request in place. It is garbage collected with its owner.
	if err := engine.Delete(t.Context(), request()); err != nil {
		t.Errorf("delete: %v", err)
	}
	if err := w.Admin.Get(t.Context(), kube.ObjectKeyFromObject(r), r); err != nil || r.DeletionTimestamp != nil {
		t.Errorf("want the request to exist as long as its owner, but it was deleted: %v", err)
	}
	if err := w.Admin.Delete(t.Context(), owner); err != nil {
		t.Fatal(err)
	}
	gone := false
	for !gone {
		e, ok := <-watch.ResultChan()
		if !ok {
			break
		}
		gone = e.Type == apiwatch.Deleted
	}
	if !gone || !account.Holds(name) {
		t.Errorf("request deleted = %v, bucket retained = %v; want both", gone, account.Holds(name))
	}
}
