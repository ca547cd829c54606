package mockaks

import (
	"context"
	"fmt"
	"sync"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

const (
	// Account names the cluster's administrator: a ServiceAccount in kube-system, its ClusterRoleBinding, and the Secret with its
	// credential.
	Account = "mock-aks"
	// KubeconfigKey is the key of the credential in that Secret.
	KubeconfigKey = "kubeconfig"
)

// tokenLifetime is so long that only the deletion of the Secret ends a credential.
const tokenLifetime = 10 * 365 * 24 * time.Hour

// Credential is the cluster's credential. Its token is bound to the Secret that holds it, so deleting the Secret rotates it: the
// API server rejects the old token, and the next request gets a new one.
type Credential struct {
	// Client has an administrator's permissions in the cluster at Config.
	Client kubernetes.Interface
	Config *rest.Config

	mu sync.Mutex
}

// Kubeconfig returns the current credential, and issues one if there is none.
func (c *Credential) Kubeconfig(ctx context.Context) ([]byte, error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	secrets := c.Client.CoreV1().Secrets(metav1.NamespaceSystem)
	secret, err := secrets.Get(ctx, Account, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		secret, err = secrets.Create(ctx, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: Account}}, metav1.CreateOptions{})
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read or create the Secret %s: %w", Account, err)
	}
	if kubeconfig := secret.Data[KubeconfigKey]; len(kubeconfig) > 0 {
		return kubeconfig, nil
	}

	kubeconfig, err := c.issue(ctx, secret)
	if err != nil {
		return nil, fmt.Errorf("cannot issue a credential for the ServiceAccount %s: %w", Account, err)
	}
	secret.Data = map[string][]byte{KubeconfigKey: kubeconfig}
	if _, err := secrets.Update(ctx, secret, metav1.UpdateOptions{}); err != nil {
		return nil, fmt.Errorf("cannot update the Secret %s: %w", Account, err)
	}
	return kubeconfig, nil
}

// issue returns a kubeconfig with a new token that is valid as long as the Secret exists.
func (c *Credential) issue(ctx context.Context, secret *corev1.Secret) ([]byte, error) {
	if err := c.ensureAccount(ctx); err != nil {
		return nil, err
	}

	request := &authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{
		ExpirationSeconds: new(int64(tokenLifetime.Seconds())),
		BoundObjectRef:    &authenticationv1.BoundObjectReference{APIVersion: "v1", Kind: "Secret", Name: secret.Name, UID: secret.UID},
	}}
	issued, err := c.Client.CoreV1().ServiceAccounts(metav1.NamespaceSystem).CreateToken(ctx, Account, request, metav1.CreateOptions{})
	if err != nil {
		return nil, err
	}

	return clientcmd.Write(clientcmdapi.Config{
		Clusters:       map[string]*clientcmdapi.Cluster{Account: {Server: c.Config.Host, CertificateAuthorityData: c.Config.CAData}},
		AuthInfos:      map[string]*clientcmdapi.AuthInfo{Account: {Token: issued.Status.Token}},
		Contexts:       map[string]*clientcmdapi.Context{Account: {Cluster: Account, AuthInfo: Account}},
		CurrentContext: Account,
	})
}

func (c *Credential) ensureAccount(ctx context.Context) error {
	account := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: Account}}
	_, err := c.Client.CoreV1().ServiceAccounts(metav1.NamespaceSystem).Create(ctx, account, metav1.CreateOptions{})
	if err != nil && !apierrors.IsAlreadyExists(err) {
		return err
	}

	_, err = c.Client.RbacV1().ClusterRoleBindings().Create(ctx, &rbacv1.ClusterRoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: Account},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "cluster-admin"},
		Subjects:   []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: metav1.NamespaceSystem, Name: Account}},
	}, metav1.CreateOptions{})
	if apierrors.IsAlreadyExists(err) {
		return nil
	}
	return err
}
