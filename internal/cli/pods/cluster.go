// Package pods reaches the pods of an application, a workload or a resource with the user's own rights: it finds and
// watches them, reads their logs and forwards their ports.
package pods

import (
	"context"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	clientset "k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/cli/kube"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/ownership"
)

// Cluster is the cluster of the user's kubeconfig. It is safe for concurrent use.
type Cluster struct {
	Typed   *clientset.Clientset
	Dynamic dynamic.Interface
	// Notify prints a line for the user on standard error.
	Notify func(string)

	clients *kube.Clients
	kinds   *kubernetes.Target
	tracer  ownership.Tracer
}

// NewCluster sends no request.
func NewCluster(clients *kube.Clients, notify func(string)) (c *Cluster, err error) {
	c = &Cluster{Notify: notify, clients: clients.WithoutWarnings()}
	c.tracer.Cluster, c.tracer.ByName = c, true
	if c.Typed, err = c.clients.Typed(); err != nil {
		return nil, err
	}
	if c.Dynamic, err = c.clients.Dynamic(); err != nil {
		return nil, err
	}
	kinds, err := kubernetes.New(c.clients.Config.Host, c.clients.Config, kubernetes.Options{})
	if err != nil {
		return nil, err
	}
	c.kinds = kinds.Target("")
	return c, nil
}

// Inspect implements [ownership.Reader].
func (c *Cluster) Inspect(ctx context.Context, gk schema.GroupKind, namespace, name string) (*unstructured.Unstructured, error) {
	client, _, err := c.kinds.ClientForKind(ctx, gk)
	if err != nil {
		return nil, err
	}
	o, err := client.Namespace(namespace).Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil, core.Errorf(core.CodeNotFound, "%s %s/%s does not exist in cluster %s", gk.Kind, namespace, name, c.clients.Config.Host)
	}
	return o, Explain(err, "get", strings.ToLower(gk.Kind)+"s", namespace)
}

// Explain returns the error of a request for the user. A refusal has [core.CodeForbidden] and names the missing right.
func Explain(err error, verb, resource, namespace string) error {
	switch {
	case err == nil:
		return nil
	case apierrors.IsForbidden(err):
		return forbidden(verb, resource, namespace)
	case apierrors.IsUnauthorized(err):
		return core.Errorf(core.CodeForbidden, "the cluster does not accept the credentials of your kubeconfig: renew them")
	}
	return fmt.Errorf("cannot %s %s in namespace %s: %w", verb, resource, namespace, err)
}

func forbidden(verb, resource, namespace string) error {
	return core.Errorf(core.CodeForbidden, "your kubeconfig has no permission to %[1]s %[2]s in namespace %[3]s: "+
		"ask an administrator of the cluster for a role with the verb %[1]q on the resource %[2]q", verb, resource, namespace)
}
