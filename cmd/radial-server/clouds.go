package main

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"net/url"
	"os"

	"github.com/spf13/pflag"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/controlplane/access/credential"
	"github.com/radial-project/radial/internal/engine/scope/azure"
	"github.com/radial-project/radial/internal/engine/signin"
	"github.com/radial-project/radial/internal/platform/httpclient"
	"github.com/radial-project/radial/internal/platform/kubeconfig"
	"github.com/radial-project/radial/internal/store"
)

// cloudOptions configures where environments sign in to clouds.
type cloudOptions struct {
	sts, azureCAFile string
	// azureRoots has the system's CAs and those of azureCAFile, or is nil without that file.
	azureRoots *x509.CertPool
}

func (o *cloudOptions) addFlags(f *pflag.FlagSet) {
	f.StringVar(&o.azureCAFile, "azure-ca-file", "",
		"`file` with CAs for the server's own requests to Azure Resource Manager and Entra ID, in addition to the system's")
	f.StringVar(&o.sts, "aws-sts-endpoint", "",
		"`URL` of AWS STS for the state backends and registry credentials of environments (default: the regional endpoint)")
}

func (o *cloudOptions) check() error {
	if u, err := url.Parse(o.sts); o.sts != "" && (err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "") {
		return fmt.Errorf("--aws-sts-endpoint %q is not an https:// or http:// URL", o.sts)
	}
	return nil
}

// loadAzureRoots reads the file of --azure-ca-file.
func (o *cloudOptions) loadAzureRoots() error {
	if o.azureCAFile == "" {
		return nil
	}
	bundle, err := os.ReadFile(o.azureCAFile)
	if err != nil {
		return fmt.Errorf("--azure-ca-file cannot be read: %w", err)
	}
	if len(bundle) == 0 {
		return fmt.Errorf("--azure-ca-file %s is empty", o.azureCAFile)
	}

	if o.azureRoots, err = httpclient.Roots(bundle); err != nil {
		return fmt.Errorf("--azure-ca-file %s: %w", o.azureCAFile, err)
	}
	return nil
}

// newCredentials returns the service of cloud credentials. The server's own cluster issues the tokens of environments.
func (p *components) newCredentials(resources store.Store) *credential.Service {
	c := p.c
	o := credential.Options{
		Store: resources, Sealer: p.sealer, Namespace: cmp.Or(os.Getenv("POD_NAMESPACE"), installation.Namespace), Now: p.now, Log: p.log,
		Cluster: c.cluster,
		SignIn: signin.Options{
			Azure: azure.Endpoint(c.azureEndpoint, ""), AzureRoots: c.clouds.azureRoots, STS: c.clouds.sts, Addresses: templateAddresses(c),
		},
	}
	entra := &o.SignIn.Azure.ActiveDirectoryAuthorityHost
	*entra = cmp.Or(*entra, os.Getenv("AZURE_AUTHORITY_HOST"))
	if p.authorizer != nil {
		o.Authorize = p.authorizer.Allow
	}
	if c.hasCluster() {
		o.Issuer = credential.ClusterIssuer(o.Namespace, func() (*rest.Config, error) {
			config, err := kubeconfig.Load(c.kubeconfig)
			if err == nil {
				configureClient(config)
			}
			return config, err
		})
	}
	return credential.New(o)
}
