// Package aggregation serves the control plane through the Kubernetes aggregation layer, for clients that
// cannot connect directly, such as the Radius CLI.
//
// Aggregation is optional because it has costs. An aggregated API that is down blocks the deletion of every
// namespace in the cluster. The API server also closes streams after 60 seconds, and each request uses one of
// its shared request slots. Package auth therefore shortens long polls and rejects streams on this path.
package aggregation

import (
	"context"
	"encoding/base64"
	"net/http"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
)

// The group and version under which the API is aggregated.
const (
	apiGroup   = "api.ucp.dev"
	apiVersion = "v1alpha3"
)

// Routes returns the discovery routes that the Kubernetes API server needs of an aggregated API, besides
// [armhttp.Prefix] itself. The group has no Kubernetes resources, so garbage collection and the deletion of
// namespaces find nothing in it.
func Routes() map[string]auth.Methods {
	version := metav1.GroupVersionForDiscovery{GroupVersion: apiGroup + "/" + apiVersion, Version: apiVersion}
	group := metav1.APIGroup{
		TypeMeta: metav1.TypeMeta{Kind: "APIGroup", APIVersion: "v1"}, Name: apiGroup,
		Versions: []metav1.GroupVersionForDiscovery{version}, PreferredVersion: version,
	}
	get := func(body any) auth.Methods {
		return auth.Methods{"GET": auth.Authenticated.To(func(w http.ResponseWriter, _ *armhttp.Request) error {
			return armhttp.WriteJSON(w, http.StatusOK, body)
		})}
	}
	groups := metav1.APIGroupList{TypeMeta: metav1.TypeMeta{Kind: "APIGroupList", APIVersion: "v1"}, Groups: []metav1.APIGroup{group}}
	info := map[string]string{"title": "Radial", "version": core.Version}
	return map[string]auth.Methods{
		"apis":             get(groups),
		"apis/" + apiGroup: get(group),
		"openapi/v2":       get(map[string]any{"swagger": "2.0", "info": info, "paths": map[string]any{}}),
	}
}

var apiServices = schema.GroupVersionResource{Group: "apiregistration.k8s.io", Version: "v1", Resource: "apiservices"}

// Name is the name of the APIService.
const Name = apiVersion + "." + apiGroup

// Service is the Kubernetes Service through which the API server reaches the control plane.
type Service struct {
	Namespace, Name string
	Port            int64
}

// Register creates or updates the APIService with the CA bundle for the server's certificate. If the APIService
// points to another Service, Register leaves it unchanged and returns a Conflict error.
func Register(ctx context.Context, client dynamic.Interface, s Service, bundle []byte) error {
	services := client.Resource(apiServices)
	existing, err := services.Get(ctx, Name, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
	case err != nil:
		return err
	default:
		namespace, _, _ := unstructured.NestedString(existing.Object, "spec", "service", "namespace")
		name, _, _ := unstructured.NestedString(existing.Object, "spec", "service", "name")
		if namespace != s.Namespace || name != s.Name {
			return core.Errorf(core.CodeConflict, "APIService %s points to the Service %s/%s, not to %s/%s: "+
				"delete it to let Radial serve this API (a Radius installation may be using it)",
				Name, namespace, name, s.Namespace, s.Name)
		}
	}
	o := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService",
		"metadata": map[string]any{"name": Name, "labels": map[string]any{"app.kubernetes.io/part-of": "radial"}},
		"spec": map[string]any{
			"group": apiGroup, "version": apiVersion, "groupPriorityMinimum": int64(1000), "versionPriority": int64(15),
			"service":  map[string]any{"namespace": s.Namespace, "name": s.Name, "port": s.Port},
			"caBundle": base64.StdEncoding.EncodeToString(bundle),
		},
	}}
	_, err = services.Apply(ctx, Name, o, metav1.ApplyOptions{FieldManager: "radial-server", Force: true})
	return err
}
