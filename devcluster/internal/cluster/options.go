// Package cluster assembles a development cluster. It creates the components' credentials and command lines,
// starts them in order, and reports when the cluster is ready.
package cluster

import (
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"

	"github.com/radial-project/radial/devcluster/internal/realnode"
)

// These are the valid values of [Options.Node].
const (
	NodeFake = "fake" // internal/fakenode: pods become Ready without running
	NodeReal = "real" // internal/realnode: kubelet, containerd and runc, as root
)

// Options configure `devcluster up`.
type Options struct {
	State             string // directory for all persistent state
	Port              int    // API server port; 0 reuses the saved port or picks a free one
	Node              string // NodeFake or NodeReal
	FakeNodes         int    // number of nodes with NodeFake; may be 0
	NoScheduler       bool
	NoController      bool     // do not run kube-controller-manager
	APIServerArgs     []string // appended to the API server's command line
	ControllerArgs    []string // appended to the controller manager's command line
	ReadyFile         string   // written when the cluster is ready, removed when it stops
	Executable        string   // path of this binary, which also runs each component
	Kubernetes        Release  // the API server, the controller manager and the scheduler
	RealNodePrograms  string   // directory with the binaries for NodeReal
	RegistryMirrors   []string // REGISTRY=URL, for NodeReal
	Out               io.Writer
	ServiceClusterIPs string // range of Service addresses

	// Kill, once closed, makes the shutdown use SIGKILL. It is meant for disposable state directories.
	Kill <-chan struct{}
}

// DefaultServiceClusterIPs is the default range of Service addresses.
const DefaultServiceClusterIPs = "10.96.0.0/16"

// Validate returns an error if the options are invalid. It has no side effects.
func (o *Options) Validate() error {
	switch {
	case o.State == "":
		return errors.New("--state is required: specify a directory for the cluster's data (created if missing)")
	case o.Port < 0 || o.Port > 65535:
		return fmt.Errorf("invalid --port %d: must be between 0 and 65535", o.Port)
	case o.FakeNodes < 0 || o.FakeNodes > 1000:
		return fmt.Errorf("invalid --fake-nodes %d: must be between 0 and 1000", o.FakeNodes)
	case !slices.Contains([]string{NodeFake, NodeReal}, o.Node):
		return fmt.Errorf("invalid --node %q: must be %s or %s", o.Node, NodeFake, NodeReal)
	case o.Node == NodeReal && runtime.GOOS != "linux":
		return errors.New("--node real needs Linux: use the fake node on this system")
	case o.Node == NodeReal && (o.NoScheduler || o.NoController):
		return errors.New("--node real needs the scheduler and the controller manager")
	case o.Node == NodeReal && o.Kubernetes.Dir != "":
		return errors.New("--node real cannot be used with --kubernetes-dir or a prebuilt Kubernetes: " +
			"the kubelet must not be newer than the API server; use the programs of make build realnode")
	case o.Node != NodeReal && len(o.RegistryMirrors) > 0:
		return errors.New("--registry-mirror needs --node real: the fake node pulls no images")
	}
	_, err := realnode.ParseMirrors(o.RegistryMirrors)
	return err
}
