package clustertest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Shared names a cluster that tools/testrun starts once, and that several packages use at the same time. Their tests stay
// in their own namespaces and give every other object a unique name. A test that changes the whole cluster needs the
// tag slow, because in that tier each package has its own.
type Shared string

const (
	// Engine is the shared cluster without Radial.
	Engine Shared = "engine"
	// Controllers is the shared cluster in which packages install Radial.
	Controllers Shared = "controllers"
)

// variable returns the environment variable that names the cluster's kubeconfig, which lies in its state directory.
func (s Shared) variable() string { return "RADIAL_TEST_CLUSTER_" + strings.ToUpper(string(s)) }

// Main is like the function [Main], but makes [Start] return the shared cluster if it is running.
func (s Shared) Main(m *testing.M) {
	first.shared = s
	Main(m)
}

// StartShared starts shared clusters, and returns the environment variables with which tests find them.
func StartShared(all ...Shared) (env []string, stop func(), err error) {
	clusters, stop, err := startAll(len(all), func(int) (*Cluster, error) { return start(firstTemplate) })
	if err != nil {
		return nil, nil, fmt.Errorf("start the shared clusters: %w", err)
	}
	for i, s := range all {
		env = append(env, s.variable()+"="+clusters[i].Kubeconfig)
	}
	return env, stop, nil
}

// join returns the shared cluster, or nil if it is not running.
func (s Shared) join() (c *Cluster, err error) {
	kubeconfig := os.Getenv(s.variable())
	if s == "" || kubeconfig == "" {
		return nil, nil
	}
	c = &Cluster{Dir: filepath.Dir(kubeconfig), Kubeconfig: kubeconfig, borrowed: true}
	return c, c.loadConfig()
}
