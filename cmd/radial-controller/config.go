package main

import (
	"flag"
	"fmt"
	"net/url"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/httpclient"
	"github.com/radial-project/radial/internal/platform/kube"
)

// config holds the settings from flags and environment variables.
type config struct {
	kube.Program
	server      string
	serverCA    string
	serverToken string
	joinSecret  string
	cluster     string
	namespace   string
	readyFile   string
	uninstall   bool
	removeDeny  bool
	restore     bool

	webhookListen    string
	callsAccount     string
	privateAddresses string
}

// parse parses the flags. An unset flag falls back to the environment variable RADIAL_<FLAG>, with dashes
// replaced by underscores.
func parse(args []string, lookup func(string) (string, bool)) (config, error) {
	var c config
	err := c.Parse(c.flags(), args, lookup, c.check)
	return c, err
}

// flags declares the controller's own flags.
func (c *config) flags() *flag.FlagSet {
	f := flag.NewFlagSet("radial-controller", flag.ContinueOnError)
	f.StringVar(&c.server, "server", "", "base URL of the Radial server (required)")
	f.StringVar(&c.serverCA, "server-ca-file", "",
		"file with CA certificates for verifying the server, reloaded when it changes (default: the system's CAs)")
	f.StringVar(&c.serverToken, "server-token-file", "",
		"file with the bearer token for the server, reloaded when it changes (default: no token, as in developer mode)")
	f.StringVar(&c.joinSecret, "join-secret", "",
		"`name` of the Secret in --namespace with the join token from radial cluster register (keys token and ca.crt)")
	f.StringVar(&c.cluster, "cluster", core.LocalCluster, "name of this cluster in resource ids and environments")
	f.StringVar(&c.namespace, "namespace", installation.Namespace, "namespace of the controller's own objects")
	f.StringVar(&c.readyFile, "ready-file", "", "`file` to write when /readyz first succeeds")
	f.StringVar(&c.webhookListen, "webhook-listen", "0",
		"listen address of the webhook that holds rollouts before Kubernetes 1.36; 0 disables it")
	f.StringVar(&c.callsAccount, "calls-account", "",
		"`name` of the ServiceAccount in --namespace as which a registered cluster runs the server's calls (default: none are run)")
	f.StringVar(&c.privateAddresses, httpclient.AllowFlag, "",
		"private `hosts` and ranges, separated by commas, from whose registries DeploymentTemplates may use Bicep modules")
	f.BoolVar(&c.uninstall, "uninstall", false,
		"stop the controller in --namespace, release held workloads, remove Radial's finalizers, and exit")
	f.BoolVar(&c.removeDeny, "remove-deny-policies", false,
		"delete the deny policies that the server in --namespace created for its stacks, and exit")
	f.BoolVar(&c.restore, "restore-volumes", false, "give the bound volumes that Radial protects their own reclaim policy back, and exit")
	return f
}

func (c *config) check() error {
	switch u, err := url.Parse(c.server); {
	case c.uninstall, c.removeDeny, c.restore: // These modes do not contact the server.
	case c.server == "":
		return fmt.Errorf("--server is required; set it to the base URL of the Radial server, such as https://radial.example.com")
	case err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https":
		return fmt.Errorf("invalid --server %q: must be an http or https URL with a host", c.server)
	case c.joinSecret != "" && (u.Scheme != "https" || c.serverToken != ""):
		return fmt.Errorf("--join-secret needs an https URL in --server, and cannot be combined with --server-token-file")
	case c.serverToken != "" && u.Scheme != "https":
		return fmt.Errorf("cannot send the token from --server-token-file over plain HTTP to --server %q; use https", c.server)
	}
	if problems := validation.IsDNS1123Label(c.cluster); len(problems) > 0 {
		return fmt.Errorf("invalid --cluster %q: %s", c.cluster, strings.Join(problems, ", "))
	}
	_, err := c.registries()
	return err
}
