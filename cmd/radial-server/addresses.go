package main

import (
	"fmt"
	"os"
	"slices"

	"github.com/spf13/pflag"

	"github.com/radial-project/radial/internal/controlplane/model/biceptypes"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/provisioning/bundled"
	"github.com/radial-project/radial/internal/engine/bicep/workspace"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/platform/httpclient"
)

// addressOptions limits which user-supplied addresses the server connects to.
type addressOptions struct {
	allowed []string
	// policy allows only public addresses until parse has run.
	policy httpclient.Policy
}

func (a *addressOptions) addFlags(f *pflag.FlagSet) {
	f.StringSliceVar(&a.allowed, httpclient.AllowFlag, nil,
		"private or loopback `destinations` that users' kubeconfigs, recipes and linked templates may connect to: "+
			"HOST[:PORT], *.DOMAIN, IP[:PORT] or CIDR; * allows all except link-local addresses, as in developer mode")
}

func (a *addressOptions) parse(developerMode bool) error {
	entries := slices.Clone(a.allowed)
	if developerMode {
		entries = append(entries, "*")
	}
	policy, err := httpclient.ParsePolicy(entries)
	if err != nil {
		return fmt.Errorf("--%s: %w", httpclient.AllowFlag, err)
	}
	a.policy = *policy
	return nil
}

// templateAddresses returns the address policy for recipes and linked templates, which also allows the hosts in
// --template-hosts.
func templateAddresses(c options) *httpclient.Policy {
	return c.addresses.policy.WithHosts(c.templateHosts)
}

// templateFetcher returns the registry client of recipes and linked templates. In developer mode it also reads files,
// and compiles those in Bicep.
func templateFetcher(c options, types *manifest.Registry, templates bundled.Templates) *oci.Fetcher {
	compiler := workspace.FromEnvironment(os.Getenv)
	compiler.Extension = biceptypes.WithRegistry(types)
	compiler.Registry = oci.New(oci.Options{Addresses: templateAddresses(c)})
	return oci.New(oci.Options{
		AllowFiles: c.developerMode, Addresses: templateAddresses(c), CompileBicep: compiler.Template, Bundled: templates.Read,
	})
}
