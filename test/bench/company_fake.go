package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
)

const joinSecret = "join"

// readDiscovery returns the real cluster's discovery documents by their paths.
func (c *company) readDiscovery(ctx context.Context) (map[string][]byte, error) {
	groups, err := c.kube.Discovery().ServerGroups()
	if err != nil {
		return nil, err
	}
	paths := []string{"/version", "/api", "/apis", "/api/v1"}
	for _, version := range metav1.ExtractGroupVersions(groups) {
		if version != "v1" {
			paths = append(paths, "/apis/"+version)
		}
	}
	documents := map[string][]byte{}
	for _, p := range paths {
		documents[p], err = c.kube.Discovery().RESTClient().Get().AbsPath(p).SetHeader("Accept", "application/json").DoRaw(ctx)
		if err != nil {
			return nil, err
		}
	}
	return documents, nil
}

// fakeCluster stands in for the API server of a member in which nothing changes. It has Secrets and adopted Deployments, and
// allows everything. The lists of all other kinds are empty.
type fakeCluster struct {
	discovery   map[string][]byte
	uid         types.UID
	deployments []*appsv1.Deployment
	// secrets holds Secrets as JSON, by their names.
	secrets sync.Map
}

func newFakeCluster(registration arm.Cluster, discovery map[string][]byte) *fakeCluster {
	f := &fakeCluster{discovery: discovery, uid: types.UID(uuid.NewString())}
	join, _ := json.Marshal(corev1.Secret{ // A Secret always encodes.
		TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"},
		Data:     map[string][]byte{"token": []byte(registration.JoinToken), "ca.crt": []byte(registration.CABundle)},
	})
	f.secrets.Store(joinSecret, join)
	for i := range namespacesInMember * workloadsPerNamespace {
		d := newDeployment(workloadName(i))
		d.APIVersion, d.Kind, d.Namespace = "apps/v1", "Deployment", fmt.Sprintf("team%d", i/workloadsPerNamespace)
		d.UID, d.ResourceVersion, d.Spec.Replicas = types.UID(uuid.NewString()), "1", new(int32(0))
		d.Annotations = map[string]string{radapp.AnnotationEnabled: "true"}
		d.Spec.Template.Spec.Containers[0].Env = addressesOf(i, "team0")
		f.deployments = append(f.deployments, d)
	}
	return f
}

func (f *fakeCluster) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	parent, name := path.Split(r.URL.Path)
	switch document := f.discovery[r.URL.Path]; {
	case document != nil:
		_, _ = w.Write(document)
	case strings.HasSuffix(parent, "/secrets/"):
		f.serveSecret(w, r, name)
	case r.Method != http.MethodGet:
		w.WriteHeader(http.StatusMethodNotAllowed)
	case parent == "/api/v1/namespaces/":
		fmt.Fprintf(w, `{"apiVersion":"v1","kind":"Namespace","metadata":{"name":%q,"uid":%q}}`, name, f.uid)
	case name == "rolebindings":
		fmt.Fprint(w, `{"apiVersion":"rbac.authorization.k8s.io/v1","kind":"RoleBindingList"}`)
	case r.URL.Query().Get("watch") == "true":
		serveSilentWatch(w, r)
	default:
		f.serveList(w, parent, name)
	}
}

func (f *fakeCluster) serveSecret(w http.ResponseWriter, r *http.Request, name string) {
	if r.Method == http.MethodPatch {
		if applied, err := io.ReadAll(r.Body); err == nil {
			f.secrets.Store(name, applied)
		}
	}
	if secret, ok := f.secrets.Load(name); ok {
		_, _ = w.Write(secret.([]byte))
	} else {
		w.WriteHeader(http.StatusNotFound)
	}
}

func (f *fakeCluster) serveList(w http.ResponseWriter, parent, resource string) {
	kind, items := "List", []*appsv1.Deployment{}
	if resource == "deployments" {
		kind, items = "DeploymentList", slices.DeleteFunc(slices.Clone(f.deployments), func(d *appsv1.Deployment) bool {
			return strings.Contains(parent, "/namespaces/") && path.Base(parent) != d.Namespace
		})
	}
	_ = json.NewEncoder(w).Encode(map[string]any{
		"apiVersion": "v1", "kind": kind, "metadata": metav1.ListMeta{ResourceVersion: "1"}, "items": items,
	})
}

// serveSilentWatch sends no event until the timeout that the request asks for, or until the client disconnects.
func serveSilentWatch(w http.ResponseWriter, r *http.Request) {
	_ = http.NewResponseController(w).Flush()
	var timeout <-chan time.Time
	if d, err := time.ParseDuration(r.URL.Query().Get("timeoutSeconds") + "s"); err == nil {
		timeout = time.After(d)
	}
	select {
	case <-timeout:
	case <-r.Context().Done():
	}
}
