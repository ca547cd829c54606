package armtest

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"strings"
	"testing"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/radial-project/radial/internal/testenv/wait"
)

// account is the ServiceAccount whose tokens are issued.
const account = "armtest"

// Cluster is a managed cluster in the fake ARM, backed by a real API server.
type Cluster struct {
	s      *Server
	id     string
	config *rest.Config
	// kubeconfig is the current credential, and secret names the Secret that its token is bound to.
	kubeconfig []byte
	secret     string
	// gateway is nil if the API server validates tokens itself.
	gateway *gateway
}

// AddCluster adds a managed cluster, or another resource with credentials, backed by the API server of config.
// The config must have administrator permissions. The returned kubeconfigs contain the token of a cluster-admin
// ServiceAccount.
func (s *Server) AddCluster(tb testing.TB, id string, config *rest.Config) *Cluster {
	tb.Helper()
	c := &Cluster{s: s, id: id}
	c.Replace(tb, config)
	s.AddResource(id)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.clusters[strings.ToLower(id)] = c
	return c
}

// credentials answers the actions that return a cluster's kubeconfig. The kubeconfig of a cluster without an API server
// points to a path of this server that does not exist.
func (s *Server) credentials(r *resource, action string) reply {
	if action == "listclusteradmincredential" && at(r.body, "properties.disableLocalAccounts") == true {
		return failure(http.StatusBadRequest, "BadRequest", "The cluster has no static credentials, because its local accounts are disabled.")
	}
	kubeconfig := fmt.Appendf(nil, `{"apiVersion":"v1","kind":"Config","current-context":"c","contexts":[{"name":"c","context":`+
		`{"cluster":"c"}}],"clusters":[{"name":"c","cluster":{"server":%q}}]}`, s.URL+"/no-cluster")
	if c := s.clusters[r.key()]; c != nil {
		kubeconfig = c.kubeconfig
	}
	name := "clusterUser"
	if action == "listclusteradmincredential" {
		name = "clusterAdmin"
	}
	// JSON uses base64 for []byte.
	return reply{status: http.StatusOK, body: object{"kubeconfigs": []any{object{"name": name, "value": kubeconfig}}}}
}

// ID returns the cluster's ARM resource ID.
func (c *Cluster) ID() string { return c.id }

// Replace points the ID to another API server, as if the cluster had been recreated.
func (c *Cluster) Replace(tb testing.TB, config *rest.Config) {
	tb.Helper()
	secret, kubeconfig, token := mint(tb, config)
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	c.config, c.secret, c.kubeconfig = config, secret, kubeconfig
	c.s.secrets = append(c.s.secrets, token, string(kubeconfig))
}

// Rotate issues a new token, revokes the old one and waits until it is rejected with 401. This can take ten
// seconds, because the API server caches valid tokens.
func (c *Cluster) Rotate(tb testing.TB) {
	tb.Helper()
	if c.gateway != nil {
		c.rotateGatewayToken(tb)
		return
	}
	c.s.mu.Lock()
	config, secret, kubeconfig := c.config, c.secret, c.kubeconfig
	c.s.mu.Unlock()
	c.Replace(tb, config)
	client := clientOf(tb, config)
	if err := client.CoreV1().Secrets(metav1.NamespaceSystem).Delete(tb.Context(), secret, metav1.DeleteOptions{}); err != nil {
		tb.Fatalf("revoke a token: %v", err)
	}
	old, err := clientcmd.RESTConfigFromKubeConfig(kubeconfig)
	if err != nil {
		tb.Fatal(err)
	}
	// Poll, because the expiry of the API server's token cache cannot be watched.
	former := clientOf(tb, old)
	wait.For(tb, "the old token is revoked", func() error {
		_, err := former.CoreV1().Namespaces().Get(tb.Context(), metav1.NamespaceSystem, metav1.GetOptions{})
		return wait.Unless(apierrors.IsUnauthorized(err), "got %v", err)
	})
}

// SetKubeconfig makes ARM return arbitrary content as the cluster's kubeconfig.
func (c *Cluster) SetKubeconfig(kubeconfig []byte) {
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	c.kubeconfig = kubeconfig
}

// SetPowerState makes ARM report the cluster as Running or Stopped.
func (c *Cluster) SetPowerState(code string) {
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	c.s.find(c.id).body["properties"].(object)["powerState"] = object{"code": code}
}

// Kubeconfig returns the current kubeconfig.
func (c *Cluster) Kubeconfig() []byte {
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	return c.kubeconfig
}

// Remove deletes the cluster from ARM. Its API server keeps running.
func (c *Cluster) Remove() { c.s.Remove(c.id) }

// Kubeconfig returns a kubeconfig with a new token for the API server of config, for use in UserOwned scopes.
func Kubeconfig(tb testing.TB, config *rest.Config) []byte {
	tb.Helper()
	_, kubeconfig, _ := mint(tb, config)
	return kubeconfig
}

// mint creates a token that is bound to a new Secret, and a kubeconfig that uses it.
func mint(tb testing.TB, config *rest.Config) (secret string, kubeconfig []byte, token string) {
	tb.Helper()
	ctx, client := tb.Context(), clientOf(tb, config)
	prepareAccount(ctx, tb, client)
	s, err := client.CoreV1().Secrets(metav1.NamespaceSystem).Create(ctx,
		&corev1.Secret{ObjectMeta: metav1.ObjectMeta{GenerateName: account + "-"}}, metav1.CreateOptions{})
	if err != nil {
		tb.Fatalf("create the Secret for a token: %v", err)
	}
	r, err := client.CoreV1().ServiceAccounts(metav1.NamespaceSystem).CreateToken(ctx, account,
		&authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{
			BoundObjectRef: &authenticationv1.BoundObjectReference{Kind: "Secret", APIVersion: "v1", Name: s.Name, UID: s.UID},
		}}, metav1.CreateOptions{})
	if err != nil {
		tb.Fatalf("create a token: %v", err)
	}
	return s.Name, kubeconfigOf(tb, config.Host, caData(tb, config), r.Status.Token), r.Status.Token
}

// kubeconfigOf returns a kubeconfig in the form that AKS uses.
func kubeconfigOf(tb testing.TB, server string, ca []byte, token string) []byte {
	tb.Helper()
	k := clientcmdapi.NewConfig()
	k.Clusters["aks"] = &clientcmdapi.Cluster{Server: server, CertificateAuthorityData: ca}
	k.AuthInfos["admin"] = &clientcmdapi.AuthInfo{Token: token}
	k.Contexts["aks-admin"] = &clientcmdapi.Context{Cluster: "aks", AuthInfo: "admin"}
	k.CurrentContext = "aks-admin"
	raw, err := clientcmd.Write(*k)
	if err != nil {
		tb.Fatal(err)
	}
	return raw
}

func prepareAccount(ctx context.Context, tb testing.TB, client kubernetes.Interface) {
	tb.Helper()
	_, err := client.CoreV1().ServiceAccounts(metav1.NamespaceSystem).Create(ctx,
		&corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: account}}, metav1.CreateOptions{})
	if err == nil || apierrors.IsAlreadyExists(err) {
		_, err = client.RbacV1().ClusterRoleBindings().Create(ctx, &rbacv1.ClusterRoleBinding{
			ObjectMeta: metav1.ObjectMeta{Name: account},
			RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "cluster-admin"},
			Subjects:   []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: metav1.NamespaceSystem, Name: account}},
		}, metav1.CreateOptions{})
	}
	if err != nil && !apierrors.IsAlreadyExists(err) {
		tb.Fatalf("create ServiceAccount %s: %v", account, err)
	}
}

func caData(tb testing.TB, config *rest.Config) []byte {
	tb.Helper()
	c := rest.CopyConfig(config)
	if err := rest.LoadTLSFiles(c); err != nil {
		tb.Fatal(err)
	}
	return c.CAData
}

func clientOf(tb testing.TB, config *rest.Config) kubernetes.Interface {
	tb.Helper()
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		tb.Fatal(err)
	}
	return client
}

func randomToken() string { return fmt.Sprintf("token-%s", rand.Text()) }
