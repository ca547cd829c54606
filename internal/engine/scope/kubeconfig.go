package scope

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/radial-project/radial/internal/text/document"
)

// maxKubeconfig is the size limit in bytes. Real kubeconfigs have a few KiB.
const maxKubeconfig = 1 << 20

// errNotKubeconfig omits the cause, because parser errors quote their input.
var errNotKubeconfig = errors.New("the value is not a kubeconfig")

// ReadKubeconfig parses an untrusted kubeconfig, which may be base64-encoded. An empty context selects the
// current context.
//
// It rejects exec and auth-provider plug-ins and file paths, which would make the server run a program or read
// its own files. It also rejects plain HTTP and proxies. Errors name the rejected setting but never quote
// credentials.
func ReadKubeconfig(text []byte, context string) (*rest.Config, error) {
	if len(text) > maxKubeconfig {
		return nil, fmt.Errorf("the kubeconfig has %d bytes, but the limit is %d", len(text), maxKubeconfig)
	}
	if plain, err := base64.StdEncoding.DecodeString(strings.TrimSpace(string(text))); err == nil && len(plain) > 0 {
		text = plain
	}
	k, err := LoadKubeconfig(text)
	if errors.As(err, new(*document.LimitError)) {
		return nil, fmt.Errorf("the kubeconfig cannot be read: %w", err)
	}
	if err != nil || k == nil {
		return nil, errNotKubeconfig
	}
	context = cmp.Or(context, k.CurrentContext)
	selected := k.Contexts[context]
	if selected == nil {
		names := slices.Sorted(maps.Keys(k.Contexts))
		switch {
		case len(names) == 0:
			return nil, errNotKubeconfig
		case context == "":
			return nil, fmt.Errorf("the kubeconfig has no current-context: set it, or select one of %s", strings.Join(names, ", "))
		}
		return nil, fmt.Errorf("the kubeconfig has no context %q: it has %s", context, strings.Join(names, ", "))
	}
	cluster, user := k.Clusters[selected.Cluster], k.AuthInfos[selected.AuthInfo]
	if cluster == nil || user == nil {
		return nil, fmt.Errorf("kubeconfig context %q refers to an undefined cluster or user", context)
	}
	if err := checkCluster(selected.Cluster, cluster); err != nil {
		return nil, err
	}
	if err := checkUser(selected.AuthInfo, user); err != nil {
		return nil, err
	}
	config, err := clientcmd.NewNonInteractiveClientConfig(*k, context, &clientcmd.ConfigOverrides{}, nil).ClientConfig()
	if err != nil {
		return nil, fmt.Errorf("kubeconfig context %q is incomplete", context)
	}
	return config, nil
}

// LoadKubeconfig parses a kubeconfig within the limits for a tenant's YAML. Its errors may quote the text.
func LoadKubeconfig(text []byte) (k *clientcmdapi.Config, _ error) {
	err := new(document.KubernetesYAML).Parse(text, func() (err error) {
		k, err = clientcmd.Load(text)
		return err
	})
	return k, err
}

func checkCluster(name string, c *clientcmdapi.Cluster) error {
	u, err := url.Parse(c.Server)
	switch {
	case err != nil || u.Host == "":
		return fmt.Errorf("kubeconfig cluster %q has no server URL, or the URL is invalid", name)
	case u.Scheme != "https":
		return fmt.Errorf("kubeconfig cluster %q must use https: credentials are never sent unencrypted", name)
	case c.CertificateAuthority != "":
		return filePathError("cluster", name, "certificate-authority")
	case c.ProxyURL != "":
		return fmt.Errorf("kubeconfig cluster %q sets proxy-url, but only the server may configure proxies: remove it", name)
	}
	return nil
}

func checkUser(name string, u *clientcmdapi.AuthInfo) error {
	switch {
	case u.Exec != nil:
		return fmt.Errorf("kubeconfig user %q uses the exec plug-in %q, which is not allowed: "+
			"use a token or a client certificate of a ServiceAccount instead", name, u.Exec.Command)
	case u.AuthProvider != nil:
		return fmt.Errorf("kubeconfig user %q uses the auth-provider plug-in %q, which is not allowed: "+
			"use a token or a client certificate of a ServiceAccount instead", name, u.AuthProvider.Name)
	case u.TokenFile != "":
		return filePathError("user", name, "tokenFile")
	case u.ClientCertificate != "":
		return filePathError("user", name, "client-certificate")
	case u.ClientKey != "":
		return filePathError("user", name, "client-key")
	case u.Token == "" && len(u.ClientCertificateData) == 0 && u.Username == "":
		return fmt.Errorf("kubeconfig user %q has no credentials: it needs a token or a client certificate", name)
	}
	return nil
}

func filePathError(what, name, field string) error {
	inline := map[string]string{"tokenFile": "token"}[field]
	if inline == "" {
		inline = field + "-data"
	}
	return fmt.Errorf("kubeconfig %s %q sets %s, but file paths are not allowed: "+
		"put the contents in %s (see kubectl config view --raw --flatten)", what, name, field, inline)
}

// credentialsOf returns the values of a configuration that must be redacted.
func credentialsOf(c *rest.Config) []any {
	return []any{c.BearerToken, c.Password, string(c.KeyData)}
}
