package main

import (
	"flag"
	"fmt"
	"net/url"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/kube"
)

// config is what the program is told, by flags or by the environment.
type config struct {
	kube.Program
	server      string
	serverCA    string
	serverToken string
	cluster     string
	namespace   string
	readyFile   string
	uninstall   bool
	removeDeny  bool
}

// parse reads flags; what none says, the variable RADIAL_<FLAG> says, with _
// for -.
func parse(args []string, lookup func(string) (string, bool)) (config, error) {
	var c config
	f := flag.NewFlagSet("radial-controller", flag.ContinueOnError)
	f.StringVar(&c.server, "server", "", "base URL of the Radial server (required)")
	f.StringVar(&c.serverCA, "server-ca-file", "",
		"file with authorities for the server's certificate, read again when it changes; empty are the system's")
	f.StringVar(&c.serverToken, "server-token-file", "",
		"file with the token to prove who this is, read again when it changes; empty is none, as in developer mode")
	f.StringVar(&c.cluster, "cluster", core.LocalCluster, "name of this cluster, as ids and environments have it")
	f.StringVar(&c.namespace, "namespace", installation.Namespace, "namespace of the controller's own objects")
	f.StringVar(&c.readyFile, "ready-file", "", "`file` to write once /readyz would first answer ok")
	f.BoolVar(&c.uninstall, "uninstall", false,
		"stop the controller in --namespace, remove Radial's finalizers from all Deployments and Recipes, and exit")
	f.BoolVar(&c.removeDeny, "remove-deny-policies", false,
		"delete the deny policies that the server in --namespace made for its stacks, and exit")
	err := c.Parse(f, args, lookup, c.check)
	return c, err
}

func (c *config) check() error {
	switch u, err := url.Parse(c.server); {
	case c.uninstall, c.removeDeny: // They need no server.
	case c.server == "":
		return fmt.Errorf("--server is missing; give the base URL of the Radial server, such as https://radial.example.com")
	case err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https":
		return fmt.Errorf("--server %q is not a URL with http or https and a host", c.server)
	case c.serverToken != "" && u.Scheme != "https":
		return fmt.Errorf("--server-token-file is given and --server %q is plain HTTP, by which no token is sent: use https", c.server)
	}
	if faults := validation.IsDNS1123Label(c.cluster); len(faults) > 0 {
		return fmt.Errorf("--cluster %q cannot name a cluster: %s", c.cluster, strings.Join(faults, ", "))
	}
	return nil
}
