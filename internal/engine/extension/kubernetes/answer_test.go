package kubernetes

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/httpclient"
	"github.com/radial-project/radial/internal/runtime/budget"
)

// repeater is a cluster that gives one answer to every request.
type repeater string

func (r repeater) RoundTrip(request *http.Request) (*http.Response, error) {
	header := http.Header{"Content-Type": {"application/json"}}
	return &http.Response{Request: request, StatusCode: http.StatusOK, Header: header, Body: io.NopCloser(strings.NewReader(string(r)))}, nil
}

// answering returns a cluster with one answer, and the handle of a Deployment in it.
func answering(t *testing.T, answer string) (*Cluster, objectHandle) {
	c, err := New("east", &rest.Config{Host: "http://cluster.invalid", Transport: repeater(answer)}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	o := &unstructured.Unstructured{Object: map[string]any{"metadata": map[string]any{"name": "a", "namespace": "n"}}}
	return c, c.Target("n").newHandle(schema.GroupVersionKind{Group: "apps", Version: "v1", Kind: "Deployment"}, kind{"deployments", true}, o)
}

func TestObjectsOfAnotherKindAreRefused(t *testing.T) {
	const pod = `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a"}}`
	c, a := answering(t, pod)
	_, get := a.client.Get(t.Context(), "a", metav1.GetOptions{})
	_, _, apply := c.apply(t.Context(), a, a.object, false)
	_, remove := c.remove(t.Context(), a, "uid", "")
	_, a = answering(t, `{"apiVersion":"apps/v1","kind":"DeploymentList","items":[`+pod+`]}`)
	_, list := a.client.List(t.Context(), metav1.ListOptions{})
	for verb, err := range map[string]error{"get": get, "apply": apply, "delete": remove, "list": list} {
		if err == nil || !strings.Contains(err.Error(), "another kind") {
			t.Errorf("%s: got %v, want a refusal", verb, err)
		}
	}
	_, a = answering(t, `{"type":"ADDED","object":`+pod+`}`)
	w, err := a.client.Watch(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer w.Stop()
	if event := <-w.ResultChan(); event.Type != watch.Error {
		t.Errorf("watch: got an event of type %q, want an error", event.Type)
	}
}

func TestAnswersAreLimitedInCount(t *testing.T) {
	c, a := answering(t, `{"metadata":{"continue":"again"},"items":[]}`)
	err := c.eachMetadata(t.Context(), collectionOf{a.gvk, "deployments", "n"}, func(metav1.ObjectMeta) bool { return true })
	if _, complete := c.listForPrefetch(t.Context(), a, 10); complete || err == nil {
		t.Errorf("an endless list is complete (%t) or no error (%v)", complete, err)
	}
	c, a = answering(t, `{"resources":[`+strings.Repeat("{},", maxDiscovered)+`{}]}`)
	if _, err := c.discover(t.Context(), a.gvk.GroupVersion()); err == nil {
		t.Error("too many resources were accepted")
	}
	withValues := func(n int) objectHandle {
		_, a := answering(t, `{"apiVersion":"apps/v1","kind":"Deployment","spec":[`+strings.Repeat(`{"":0},`, n)+`0]}`)
		return a
	}
	if _, err := withValues(1<<20).client.Get(t.Context(), "a", metav1.GetOptions{}); !errors.Is(err, httpclient.ErrTooManyValues) {
		t.Errorf("a million objects in one answer: got %v, want a refusal", err)
	}
	workBudget := budget.Part(t.Context(), budget.Limits{Bytes: 1 << 20})
	if _, err := withValues(10_000).client.Get(workBudget, "a", metav1.GetOptions{}); !core.IsCode(err, core.CodeTooLarge) {
		t.Errorf("an answer beyond the budget: got %v, want a refusal", err)
	}
}

func TestProxyPassesOnLargeSchemasAndRefusesWritesBeyondItsBudget(t *testing.T) {
	many := `[` + strings.Repeat(`{"":0},`, 400_000) + `0]`
	send := func(answer, method, path, body string) int {
		c, _ := answering(t, answer)
		w, proxy := httptest.NewRecorder(), &Proxy{Target: func(context.Context) (*Target, error) { return c.Target("n"), nil }}
		proxy.ServeHTTP(w, httptest.NewRequest(method, path, strings.NewReader(body)))
		return w.Code
	}
	if status := send(many, "GET", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", ""); status != http.StatusOK {
		t.Errorf("many definitions: got status %d, want them passed on", status)
	}
	const discovery = `{"resources":[{"name":"configmaps","kind":"ConfigMap","namespaced":true}]}`
	if status := send(discovery, "POST", "/api/v1/namespaces/n/configmaps", many); status != http.StatusRequestEntityTooLarge {
		t.Errorf("a write with too many values: got status %d, want it refused", status)
	}
}

func FuzzAnswersOfClusters(f *testing.F) {
	const deployment = `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"a","managedFields":[{"fieldsV1":{"f:spec":{}}}]},` +
		`"spec":{"replicas":1},"status":{"conditions":[{"type":"Progressing"}]}}`
	for _, seed := range []string{
		deployment, `{"type":"ADDED","object":` + deployment + `}`, `{"kind":"DeploymentList","items":[` + deployment + `,null]}`,
		`{"groups":[{"name":"a","versions":[{"version":"v1"}]}],"resources":[{"name":"a","namespaced":true,"verbs":["list","delete"]}]}`,
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, answer string) {
		ctx := t.Context()
		c, a := answering(t, answer)
		if o, err := a.client.Get(ctx, "a", metav1.GetOptions{}); err == nil {
			_, _ = computeStatus(o)
			isApplied(a.object, o, fieldManager)
		}
		_, _, _ = c.apply(ctx, a, a.object, true)
		_, _ = c.remove(ctx, a, "uid", "")
		_, _ = a.client.List(ctx, metav1.ListOptions{})
		_, _ = c.listForPrefetch(ctx, a, 10)
		_, _, _ = c.lookupAny(ctx, a.gvk)
		_, _ = c.collectionsIn(ctx, "n")
		if w, err := a.client.Watch(ctx, metav1.ListOptions{}); err == nil {
			defer w.Stop()
			for range w.ResultChan() {
			}
		}
	})
}
