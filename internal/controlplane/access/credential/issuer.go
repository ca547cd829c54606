package credential

import (
	"cmp"
	"context"
	"encoding/json"
	"sync"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
)

// EnvironmentAnnotation holds the ID of the environment whose cloud identity the ServiceAccount is.
//
//radial:annotation on ServiceAccounts in the server's namespace; by the server
const EnvironmentAnnotation = "radapp.io/environment-id"

// clusterTimeout limits a request to the server's cluster.
const clusterTimeout = 15 * time.Second

// Issuer creates the tokens of environments, each of which has an account. Its errors have a code of package core.
type Issuer interface {
	// Token returns a token of an account, and creates the account if necessary.
	Token(ctx context.Context, account string, environment core.ID, audience string) (string, error)
	// URL returns the issuer of the tokens.
	URL(ctx context.Context) (string, error)
	// Remove deletes an account that is no longer needed.
	Remove(ctx context.Context, account string) error
}

type noIssuer struct{}

func (noIssuer) Token(context.Context, string, core.ID, string) (string, error) {
	return "", core.Errorf(core.CodeTarget, "the tokens of environments are issued by the server's cluster, and this server has none: "+
		"start it with --kubeconfig, or grant a credential with a key")
}

func (noIssuer) URL(context.Context) (string, error) { return "", nil }

func (noIssuer) Remove(context.Context, string) error { return nil }

// ClusterIssuer returns an issuer whose accounts are the ServiceAccounts of a namespace. It calls config at its first use,
// and again after a failure.
func ClusterIssuer(namespace string, config func() (*rest.Config, error)) Issuer {
	return &clusterIssuer{namespace: namespace, config: config}
}

type clusterIssuer struct {
	namespace string
	config    func() (*rest.Config, error)

	mu     sync.Mutex
	client *corev1client.CoreV1Client
	// url is the issuer as it was last read, which is not read again before nextRead.
	url      string
	nextRead time.Time
}

// issuerLifetime is how long the issuer is cached. It changes only when the cluster's API server is configured anew.
const issuerLifetime = time.Minute

func (i *clusterIssuer) connect() (*corev1client.CoreV1Client, error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.client != nil {
		return i.client, nil
	}
	config, err := i.config()
	if err == nil {
		config = rest.CopyConfig(config)
		config.Timeout, config.QPS = clusterTimeout, -1 // The workers limit the runs, and a client's limit would queue their tokens.
		i.client, err = corev1client.NewForConfig(config)
	}
	if err != nil {
		return nil, core.Errorf(core.CodeTarget, "cannot connect to the server's cluster: %v", err)
	}
	return i.client, nil
}

// Token implements [Issuer].
func (i *clusterIssuer) Token(ctx context.Context, account string, environment core.ID, audience string) (string, error) {
	client, err := i.connect()
	if err != nil {
		return "", err
	}
	accounts := client.ServiceAccounts(i.namespace)
	request := &authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{
		Audiences: []string{audience}, ExpirationSeconds: new(int64(cloudauth.TokenLifetime / time.Second)),
	}}
	issued, err := accounts.CreateToken(ctx, account, request, metav1.CreateOptions{})
	if apierrors.IsNotFound(err) {
		meta := metav1.ObjectMeta{Name: account, Annotations: map[string]string{EnvironmentAnnotation: environment.String()}}
		_, err = accounts.Create(ctx, &corev1.ServiceAccount{ObjectMeta: meta, AutomountServiceAccountToken: new(false)}, metav1.CreateOptions{})
		if err == nil || apierrors.IsAlreadyExists(err) {
			issued, err = accounts.CreateToken(ctx, account, request, metav1.CreateOptions{})
		}
	}
	if err != nil {
		step := "retry when the server's cluster answers"
		if apierrors.IsForbidden(err) || apierrors.IsNotFound(err) {
			step = "upgrade Radial's chart or manifests, whose Role radial-server-tokens allows it"
		}
		return "", core.Errorf(core.CodeTarget, "cannot create a token for environment %s: %v; %s", environment, err, step)
	}
	return issued.Status.Token, nil
}

// URL implements [Issuer]. While the cluster does not answer, it returns the issuer that it has last read.
func (i *clusterIssuer) URL(ctx context.Context) (string, error) {
	i.mu.Lock()
	last, isDue := i.url, !time.Now().Before(i.nextRead)
	if isDue {
		i.nextRead = time.Now().Add(issuerLifetime)
	}
	i.mu.Unlock()
	if last != "" && !isDue {
		return last, nil
	}
	current, err := i.discover(ctx)
	if err != nil && last == "" {
		return "", err
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	i.url = cmp.Or(current, i.url)
	return i.url, nil
}

// discover reads the issuer from the discovery document, which every ServiceAccount may read.
func (i *clusterIssuer) discover(ctx context.Context) (string, error) {
	client, err := i.connect()
	if err != nil {
		return "", err
	}
	var discovery struct{ Issuer string }
	raw, err := client.RESTClient().Get().AbsPath("/.well-known/openid-configuration").DoRaw(ctx)
	if err == nil {
		err = json.Unmarshal(raw, &discovery)
	}
	if err != nil {
		return "", core.Errorf(core.CodeTarget, "cannot read the issuer of the server's cluster: %v", err)
	}
	return discovery.Issuer, nil
}

// Remove implements [Issuer].
func (i *clusterIssuer) Remove(ctx context.Context, account string) error {
	client, err := i.connect()
	if err != nil {
		return err
	}
	if err := client.ServiceAccounts(i.namespace).Delete(ctx, account, metav1.DeleteOptions{}); err != nil && !apierrors.IsNotFound(err) {
		return core.Errorf(core.CodeTarget, "cannot delete ServiceAccount %s/%s: %v", i.namespace, account, err)
	}
	return nil
}
