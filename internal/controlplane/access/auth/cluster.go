package auth

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"os"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apiserver/pkg/authentication/request/headerrequest"
	"k8s.io/apiserver/pkg/server/dynamiccertificates"
	"k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/runtime/task"
)

// Every Kubernetes cluster publishes its client CA and its front proxy settings in this ConfigMap.
const (
	trustNamespace = "kube-system"
	trustConfigMap = "extension-apiserver-authentication"
)

// ClusterTrust holds the cluster's client CA and the front proxy through which it forwards requests to
// aggregated APIs. While Run is running, both are updated when the cluster rotates them.
type ClusterTrust struct {
	Authorities []CertificateAuthority
	Proxies     []Proxy

	watchers []func(ctx context.Context, workers int)
}

// LoadClusterTrust reads the cluster's client CA and front proxy settings. Either is omitted if the cluster
// does not have it.
func LoadClusterTrust(ctx context.Context, cluster kubernetes.Interface, log *slog.Logger) (*ClusterTrust, error) {
	configMap, err := cluster.CoreV1().ConfigMaps(trustNamespace).Get(ctx, trustConfigMap, metav1.GetOptions{})
	if err != nil {
		return nil, fmt.Errorf("cannot read the cluster's authentication configuration: %w; bind the Role "+
			"%s/extension-apiserver-authentication-reader to the server's account",
			err, trustNamespace)
	}
	t := &ClusterTrust{}
	if configMap.Data["client-ca-file"] != "" {
		verify, err := t.watchCA(cluster, "client-ca-file", configMap.Data)
		if err != nil {
			return nil, fmt.Errorf("cannot load the cluster's client CA: %w", err)
		}
		t.Authorities = append(t.Authorities, CertificateAuthority{Verify: verify, Cluster: true})
	}
	if configMap.Data["requestheader-client-ca-file"] == "" {
		log.Info("the cluster has no front proxy; requests through its aggregation layer cannot be authenticated")
		return t, nil
	}
	headers := headerrequest.NewRequestHeaderAuthRequestController(trustConfigMap, trustNamespace, cluster,
		"requestheader-username-headers", "requestheader-uid-headers", "requestheader-group-headers",
		"requestheader-extra-headers-prefix", "requestheader-allowed-names")
	verify, err := t.watchCA(cluster, "requestheader-client-ca-file", configMap.Data)
	if err := errors.Join(err, headers.RunOnce(ctx)); err != nil {
		return nil, fmt.Errorf("cannot load the cluster's front proxy configuration: %w", err)
	}
	t.Proxies = append(t.Proxies, Proxy{
		Verify: verify, Cluster: true, AllowedNames: headers.AllowedClientNames, UsernameHeaders: headers.UsernameHeaders,
		UIDHeaders: headers.UIDHeaders, GroupHeaders: headers.GroupHeaders, ExtraPrefixes: headers.ExtraHeaderPrefixes,
	})
	t.watchers = append(t.watchers, headers.Run)
	return t, nil
}

// watchCA tracks the CA bundle under one key of the ConfigMap. It uses the initial data until the watch has
// synced.
func (t *ClusterTrust) watchCA(cluster kubernetes.Interface, key string, initial map[string]string) (VerifyOptions, error) {
	ca, err := dynamiccertificates.NewDynamicCAFromConfigMapController(key, trustNamespace, trustConfigMap, key, cluster)
	if err != nil {
		return nil, err
	}
	t.watchers = append(t.watchers, ca.Run)
	first, err := staticAuthorities([]byte(initial[key]))
	if err != nil {
		return nil, err
	}
	return func() (x509.VerifyOptions, bool) {
		if o, ok := ca.VerifyOptions(); ok {
			return o, true
		}
		return first()
	}, nil
}

// Run watches the ConfigMap until ctx is done.
func (t *ClusterTrust) Run(ctx context.Context) {
	var running task.Group
	for _, run := range t.watchers {
		running.Essential(func() { run(ctx, 1) })
	}
	running.Wait()
}

// ProxyFromFile returns a front proxy whose certificate is signed by a CA in the file and has one of the given
// common names. At least one name is required, because the CA may also sign other certificates. The proxy uses
// Kubernetes' X-Remote-* headers.
func ProxyFromFile(path string, names []string) (Proxy, error) {
	if len(names) == 0 {
		return Proxy{}, fmt.Errorf("no front proxy names are configured: list the common names that its certificate may have")
	}
	verify, err := readCABundle(path)
	if err != nil {
		return Proxy{}, err
	}
	return Proxy{Verify: verify, AllowedNames: staticList(names...), UsernameHeaders: staticList("X-Remote-User"),
		UIDHeaders:   staticList("X-Remote-Uid"),
		GroupHeaders: staticList("X-Remote-Group"), ExtraPrefixes: staticList("X-Remote-Extra-")}, nil
}

// AuthorityFromFile returns the client CAs in a file. A certificate's common name is the user, and its
// organizations are the groups.
func AuthorityFromFile(path string) (CertificateAuthority, error) {
	verify, err := readCABundle(path)
	return CertificateAuthority{Verify: verify}, err
}

func readCABundle(path string) (VerifyOptions, error) {
	bundle, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("cannot read the CA bundle: %w", err)
	}
	verify, err := staticAuthorities(bundle)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return verify, nil
}
