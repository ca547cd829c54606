//go:build integration

package deployment_test

import (
	"context"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	clientset "k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// impersonate returns a client for another user with full permissions in the cluster.
func impersonate(t *testing.T, user string, groups ...string) clientset.Interface {
	t.Helper()
	config := rest.CopyConfig(clustertest.Start(t).Config)
	config.Impersonate = rest.ImpersonationConfig{UserName: user, Groups: append(groups, "system:masters")}
	client, err := clientset.NewForConfig(config)
	if err != nil {
		t.Fatal(err)
	}
	return client
}

var dryRunDelete = metav1.DeleteOptions{DryRun: []string{metav1.DryRunAll}}

// waitDeleteDenied waits until a user's deletion of a ConfigMap is denied, or allowed if want is false. The API
// server enforces policy changes with a short delay.
func (p *plane) waitDeleteDenied(c clientset.Interface, name string, want bool) (message string) {
	p.Helper()
	wait.Until(p, "the policy change takes effect", func() bool {
		err := c.CoreV1().ConfigMaps(p.namespace).Delete(p.Context(), name, dryRunDelete)
		if err != nil {
			message = err.Error()
		}
		if err != nil && !apierrors.IsForbidden(err) && !apierrors.IsInvalid(err) {
			p.Fatal(err)
		}
		return (err != nil) == want
	})
	return message
}

func patch(t *testing.T, c clientset.Interface, namespace, name string) error {
	t.Helper()
	_, err := c.CoreV1().ConfigMaps(namespace).Patch(t.Context(), name, types.MergePatchType, []byte(`{"data":{"x":"y"}}`),
		metav1.PatchOptions{DryRun: []string{metav1.DryRunAll}})
	return err
}

func (p *plane) policies() int {
	p.Helper()
	list, err := p.client.AdmissionregistrationV1().ValidatingAdmissionPolicies().List(p.Context(), metav1.ListOptions{})
	if err != nil {
		p.Fatal(err)
	}
	bindings, err := p.client.AdmissionregistrationV1().ValidatingAdmissionPolicyBindings().List(p.Context(), metav1.ListOptions{})
	if err != nil {
		p.Fatal(err)
	}
	n := 0
	for _, policy := range list.Items {
		for _, v := range policy.Spec.Validations {
			if strings.Contains(v.Message, stacks+"/guarded-"+p.namespace) {
				n++
			}
		}
	}
	for _, b := range bindings.Items {
		if strings.HasSuffix(b.Annotations["radapp.io/resource-id"], "/guarded-"+p.namespace) {
			n++
		}
	}
	return n
}

// Deny settings must not lock Radial out after its user name in the cluster changes.
func TestDenySettingsSurviveChangeOfRadialUser(t *testing.T) {
	t.Parallel()
	user := "radial-one"
	p := newPlane(t, func(p *plane) {
		p.resolver = scope.NewResolver(map[string]scope.Connect{"local": func(context.Context) (*kubernetes.Cluster, error) {
			config := rest.CopyConfig(clustertest.Start(t).Config)
			config.Impersonate = rest.ImpersonationConfig{UserName: user, Groups: []string{"system:masters"}}
			return kubernetes.New("local", config, kubernetes.Options{})
		}})
	})
	name := "relocated-" + p.namespace
	const deny = `"denySettings":{"mode":"denyWriteAndDelete"}`
	p.apply(name, stackBody(p.configMapTemplate("", "a", "b"), deny), "succeeded")
	p.waitDeleteDenied(impersonate(t, "mallory"), "a", true)
	for _, step := range []string{"update", "delete"} {
		p.stop()
		user = "radial-" + step
		resolver := scope.NewResolver(map[string]scope.Connect{"local": func(context.Context) (*kubernetes.Cluster, error) {
			config := rest.CopyConfig(clustertest.Start(t).Config)
			config.Impersonate = rest.ImpersonationConfig{UserName: user, Groups: []string{"system:masters"}}
			return kubernetes.New("local", config, kubernetes.Options{})
		}})
		p.resolver = resolver
		p.start()
		if step == "update" {
			p.apply(name, stackBody(strings.Replace(p.configMapTemplate("", "a"), `"a":"b"`, `"a":"c"`, 1), deny), "succeeded")
			continue
		}
		if end := p.remove(name, "", ""); end.body["status"] != "Succeeded" || p.configMaps() != "" {
			t.Errorf("deletion as another user = %s with ConfigMaps %q, want Succeeded and none", end.raw, p.configMaps())
		}
	}
}
