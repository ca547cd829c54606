//go:build integration && slow

package topology_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// openWatches follows the watches that a client has open.
type openWatches struct {
	mu sync.Mutex
	// cancel ends a watch, as its API server does after a few minutes.
	cancel map[*http.Request]context.CancelFunc
}

func watchesOf(config *rest.Config) *openWatches {
	o := &openWatches{cancel: map[*http.Request]context.CancelFunc{}}
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTripper(func(r *http.Request) (*http.Response, error) {
			if r.URL.Query().Get("watch") != "true" {
				return next.RoundTrip(r)
			}
			ctx, cancel := context.WithCancel(r.Context())
			r = r.WithContext(ctx)
			response, err := next.RoundTrip(r)
			o.mu.Lock()
			defer o.mu.Unlock()
			if o.cancel[r] = cancel; err != nil || response.StatusCode != http.StatusOK {
				delete(o.cancel, r)
			}
			return response, err
		})
	})
	return o
}

func (o *openWatches) count() (across, inNamespaces int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for r := range o.cancel {
		switch {
		case r.Context().Err() != nil, r.URL.Query().Has("fieldSelector"):
		case strings.Contains(r.URL.Path, "/namespaces/"):
			inNamespaces++
		default:
			across++
		}
	}
	return across, inNamespaces
}

func (o *openWatches) endAll() {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, cancel := range o.cancel {
		cancel()
	}
}

// tenantNamespace creates a namespace in which a user may watch, with a ConfigMap and a Deployment, and returns their ids.
func (c cluster) tenantNamespace(f *fixture, user string, i int) (configMap, deployment string) {
	ctx, name, labels := c.t.Context(), fmt.Sprint(c.namespace, "-", i), map[string]string{"app": "a"}
	must := func(_ any, err error) { f.must(err) }
	meta, create := metav1.ObjectMeta{Name: "a"}, metav1.CreateOptions{}
	must(c.kube.CoreV1().Namespaces().Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}, create))
	must(c.kube.RbacV1().RoleBindings(name).Create(ctx, &rbacv1.RoleBinding{
		ObjectMeta: meta, RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: "radial-calls"},
		Subjects: []rbacv1.Subject{{Kind: "User", Name: user}},
	}, create))
	must(c.kube.CoreV1().ConfigMaps(name).Create(ctx, &corev1.ConfigMap{ObjectMeta: meta}, create))
	must(c.kube.AppsV1().Deployments(name).Create(ctx, &appsv1.Deployment{ObjectMeta: meta, Spec: appsv1.DeploymentSpec{
		Replicas: new(int32(0)), Selector: &metav1.LabelSelector{MatchLabels: labels}, Template: corev1.PodTemplateSpec{
			ObjectMeta: metav1.ObjectMeta{Labels: labels}, Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "a", Image: "a"}}},
		},
	}}, create))
	return core.KubernetesID("east", name, "", "ConfigMap", "a").String(), core.KubernetesID("east", name, "apps", "Deployment", "a").String()
}

func TestWatchesFollowTheRightsInACluster(t *testing.T) {
	for name, connect := range map[string]func(*fixture, *rest.Config){
		"by kubeconfig": func(f *fixture, config *rest.Config) { f.connect("east", config) },
		"registered":    func(f *fixture, config *rest.Config) { f.register("east"); f.startAgent("east", config) },
	} {
		t.Run(name, func(t *testing.T) { followRights(t, connect) })
	}
}

func followRights(t *testing.T, connect func(*fixture, *rest.Config)) {
	f, c := start(t), startCluster(t)
	config := c.as(c.namespace, "default")
	open := watchesOf(config)
	connect(f, config)
	var ids []string
	use := func(n int) {
		for range n {
			configMap, deployment := c.tenantNamespace(f, config.Impersonate.UserName, len(ids)/2)
			ids = append(ids, configMap, deployment)
		}
		f.provision(fmt.Sprint(shop, extenders, "r", len(ids)), created(ids[len(ids)-2*n:]...))
	}
	use(10)
	v, deleted := f.watch("?application="+shopApp), 0
	const kinds = 4 // ConfigMaps, Deployments, pods and events are watched.
	check := func(wantAcross, wantInNamespaces int) {
		t.Helper()
		wait.For(t, "the watches", func() error {
			across, inNamespaces := open.count()
			return wait.Unless(across == wantAcross && inNamespaces == wantInNamespaces,
				"got %d across the cluster and %d in namespaces, want %d and %d", across, inNamespaces, wantAcross, wantInNamespaces)
		})
		v.awaitHealth(ids[len(ids)-1], arm.HealthReady, "")
		for i := 2 * deleted; i < len(ids); i++ {
			v.awaitHealth(ids[i], arm.HealthReady, "")
		}
		f.must(c.kube.CoreV1().ConfigMaps(fmt.Sprint(c.namespace, "-", deleted)).Delete(t.Context(), "a", metav1.DeleteOptions{}))
		f.must(c.kube.AppsV1().Deployments(fmt.Sprint(c.namespace, "-", deleted)).Delete(t.Context(), "a", metav1.DeleteOptions{}))
		v.awaitHealth(ids[2*deleted], arm.HealthFailed, "does not exist")
		v.awaitHealth(ids[2*deleted+1], arm.HealthFailed, "does not exist")
		deleted++
	}
	check(0, 10*kinds)
	c.kubectl("", "create", "clusterrolebinding", c.namespace, "--clusterrole=radial-calls", "--user="+config.Impersonate.UserName)
	use(1)
	check(kinds, 0)
	use(1)
	check(kinds, 0)
	c.kubectl("", "delete", "clusterrolebinding", c.namespace)
	wait.Until(t, "the cluster refuses the watches across it", func() bool {
		across, _ := open.count()
		if across > 0 {
			open.endAll()
		}
		_, inNamespaces := open.count()
		return across == 0 && inNamespaces == 12*kinds
	})
	check(0, 12*kinds)
	if strings.Contains(v.received.String(), "may not watch") {
		t.Errorf("a viewer was warned about a watch that its nodes do not need: %q", v.warnings)
	}
}
