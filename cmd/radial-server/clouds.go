package main

import (
	"cmp"
	"fmt"
	"net/url"
	"os"

	"github.com/spf13/pflag"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/controlplane/access/credential"
	"github.com/radial-project/radial/internal/engine/scope/azure"
	"github.com/radial-project/radial/internal/engine/signin"
	"github.com/radial-project/radial/internal/platform/kubeconfig"
	"github.com/radial-project/radial/internal/store"
)

// cloudOptions configures where environments sign in to clouds.
type cloudOptions struct{ sts string }

func (o *cloudOptions) addFlags(f *pflag.FlagSet) {
	f.StringVar(&o.sts, "aws-sts-endpoint", "",
		"`URL` of AWS STS for the state backends and registry credentials of environments (default: the regional endpoint)")
}

func (o *cloudOptions) check() error {
	if u, err := url.Parse(o.sts); o.sts != "" && (err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "") {
		return fmt.Errorf("--aws-sts-endpoint %q is not an https:// or http:// URL", o.sts)
	}
	return nil
}

// newCredentials returns the service of cloud credentials. The server's own cluster issues the tokens of environments.
func (p *components) newCredentials(resources store.Store) *credential.Service {
	c := p.c
	o := credential.Options{
		Store: resources, Sealer: p.sealer, Namespace: cmp.Or(os.Getenv("POD_NAMESPACE"), installation.Namespace), Now: p.now, Log: p.log,
		Cluster: c.cluster,
		SignIn:  signin.Options{Azure: azure.Endpoint(c.azureEndpoint, ""), STS: c.clouds.sts, Addresses: templateAddresses(c)},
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
