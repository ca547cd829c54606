package replicated

import (
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

const (
	joinSecret   = "radial-join"
	callsAccount = "radial-calls"
)

// Member is a registered cluster with its controller.
type Member struct {
	Cluster    *clustertest.Cluster
	Controller *Program

	installation *Installation
	name         string
	remove       func()
}

// AddMember starts a new cluster, whose controller joins with the token of a registration.
func (i *Installation) AddMember(t *testing.T, registration arm.Cluster) *Member {
	t.Helper()
	m := &Member{installation: i, name: registration.Name}
	m.Cluster, m.remove = clustertest.Unique(t)
	ctx, admin := t.Context(), kubernetes.NewForConfigOrDie(m.Cluster.Config)

	_, commonErr := setup.Install(ctx, m.Cluster.Config, installation.Files)
	_, memberErr := setup.Install(ctx, m.Cluster.Config, installation.MemberFiles)
	_, secretErr := admin.CoreV1().Secrets(installation.Namespace).Create(ctx, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: joinSecret},
		StringData: map[string]string{"token": registration.JoinToken, "ca.crt": registration.CABundle},
	}, metav1.CreateOptions{})
	_, volumesErr := admin.RbacV1().ClusterRoleBindings().Create(ctx, &rbacv1.ClusterRoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: callsAccount + "-volumes"},
		RoleRef:    rbacv1.RoleRef{Kind: "ClusterRole", Name: "radial-volumes"},
		Subjects:   []rbacv1.Subject{{Kind: "ServiceAccount", Namespace: installation.Namespace, Name: callsAccount}},
	}, metav1.CreateOptions{})
	if err := errors.Join(commonErr, memberErr, secretErr, volumesErr); err != nil {
		t.Fatal(err)
	}

	token := tokenOf(t, admin, installation.Namespace, installation.ControllerAccount)
	clustertest.WriteKubeconfig(t, i.File(m.name), clustertest.WithToken(m.Cluster.Config, token))
	m.StartController(t)
	return m
}

// StartController starts the member's controller. The caller has ended the previous one.
func (m *Member) StartController(t *testing.T) {
	t.Helper()
	i := m.installation
	m.Controller = i.start(t, "controller", nil, "--kubeconfig", i.File(m.name), "--server", i.URL, "--cluster", m.name,
		"--join-secret", joinSecret, "--calls-account", callsAccount, "--health-listen", "127.0.0.1:0")
	m.Controller.AwaitReady(t)
}

// Destroy ends the cluster and its controller for good.
func (m *Member) Destroy() {
	m.Controller.Kill()
	m.remove()
}
