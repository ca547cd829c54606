//go:build integration

package deployment_test

import (
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestDenySettingsIdentifyControllerByPermission(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	account := func(namespace string, rules ...rbacv1.PolicyRule) clientset.Interface {
		meta, rbac := metav1.ObjectMeta{Name: p.namespace + "-" + namespace}, p.client.RbacV1()
		_, err := rbac.ClusterRoles().Create(t.Context(), &rbacv1.ClusterRole{ObjectMeta: meta, Rules: rules}, metav1.CreateOptions{})
		if err != nil {
			t.Fatal(err)
		}
		config := rest.CopyConfig(clustertest.Start(t).Config)
		config.Impersonate.UserName = "system:serviceaccount:" + namespace + ":radial-controller"
		binding := &rbacv1.ClusterRoleBinding{
			ObjectMeta: meta, RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: meta.Name},
			Subjects: []rbacv1.Subject{{Kind: "User", Name: config.Impersonate.UserName}},
		}
		if _, err := rbac.ClusterRoleBindings().Create(t.Context(), binding, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
		return clientset.NewForConfigOrDie(config)
	}
	deletes := rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: []string{"delete"}}
	reports := rbacv1.PolicyRule{APIGroups: []string{"radapp.io"}, Resources: []string{"recipes/status"}, Verbs: []string{"patch"}}
	namesake, controller := account("radial-system", deletes), account("elsewhere", deletes, reports)

	name := "guarded-" + p.namespace
	p.apply(name, stackBody(p.configMapTemplate("", "a"), `"denySettings":{"mode":"denyDelete"}`), "succeeded")
	wait.Until(p, "the stack refuses the namesake", func() bool {
		return strings.Contains(p.waitDeleteDenied(namesake, "a", true), "denyDelete")
	})
	p.waitDeleteDenied(controller, "a", false)
	p.remove(name, "", "")
}
