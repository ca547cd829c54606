// Package clustertest provides real Kubernetes API servers for tests. It starts this repository's devcluster on first
// use and stops it when the package's tests finish, unless the package uses a [Shared] cluster.
//
// A package that uses it must call [Main] from its TestMain. Each test calls [Start] and creates its own
// namespace. Namespaces are not deleted, because waiting for that would take longer than starting the cluster.
package clustertest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/tier"
)

const (
	upLog       = "up.log" // the output of devcluster up, in the state directory
	stopTimeout = 30 * time.Second
)

// Cluster is a running Kubernetes control plane with one simulated node. Pods are scheduled and become Ready,
// but run no processes.
type Cluster struct {
	// Kubeconfig is the path of an administrator's kubeconfig.
	Kubeconfig string
	// Config is the administrator's client-go configuration, without client-side rate limits. Copy it before
	// changing it.
	Config *rest.Config
	// Dir is the cluster's state directory, with its logs.
	Dir string

	process  *proctest.Process
	borrowed bool // another process started the cluster and removes it
}

// packageCluster is a cluster that all tests of a package use.
type packageCluster struct {
	template templateID
	shared   Shared // is used instead, if it is running
	older    bool   // runs with olderFlags
	once     sync.Once
	cluster  *Cluster
	err      error
}

var first, second = packageCluster{template: firstTemplate}, packageCluster{template: secondTemplate}

// Main runs the tests of a package, stops the cluster if one was started, and
// exits.
func Main(m *testing.M) {
	code := m.Run()
	if err := Stop(); err != nil {
		fmt.Fprintln(os.Stderr, "clustertest:", err)
		code = max(code, 1)
	}
	os.Exit(code)
}

// Stop stops all started clusters. Call it from a TestMain that cannot use [Main].
func Stop() error {
	var errs []error
	for _, s := range []*packageCluster{&first, &second, &older} {
		if s.cluster != nil && !s.cluster.borrowed {
			errs = append(errs, s.cluster.remove())
		}
	}
	return errors.Join(errs...)
}

// Start returns the package's cluster, starting it on the first call.
func Start(tb testing.TB) *Cluster {
	tb.Helper()
	if olderSelected() {
		return older.get(tb)
	}
	return first.get(tb)
}

// Second returns a second cluster with its own address, CAs and objects. Like the first, it starts on the first
// call and stops when the package's tests finish.
func Second(tb testing.TB) *Cluster {
	tb.Helper()
	tier.RequireSlow(tb, "a second cluster")
	return second.get(tb)
}

func (s *packageCluster) get(tb testing.TB) *Cluster {
	tb.Helper()
	tier.RequireIntegration(tb, "a cluster")
	var flags []string
	if s.older {
		flags = olderFlags()
	}
	s.once.Do(func() {
		if s.cluster, s.err = s.shared.join(); s.cluster == nil && s.err == nil {
			s.cluster, s.err = start(s.template, flags...)
		}
	})
	if s.err != nil {
		tb.Fatalf("start devcluster: %v", s.err)
	}
	return s.cluster
}

// Namespace creates a namespace with a unique name that starts with prefix. It waits for the default
// ServiceAccount, because a ReplicaSet created before that backs off for seconds. The namespace is never
// deleted.
func (c *Cluster) Namespace(tb testing.TB, prefix string) string {
	tb.Helper()
	client, err := kubernetes.NewForConfig(c.Config)
	if err != nil {
		tb.Fatal(err)
	}
	ns, err := client.CoreV1().Namespaces().Create(tb.Context(), &corev1.Namespace{
		ObjectMeta: metav1.ObjectMeta{GenerateName: prefix + "-"},
	}, metav1.CreateOptions{})
	if err != nil {
		tb.Fatalf("create a namespace: %v", err)
	}
	w, err := client.CoreV1().ServiceAccounts(ns.Name).Watch(tb.Context(), metav1.ListOptions{FieldSelector: "metadata.name=default"})
	if err != nil {
		tb.Fatalf("watch for the ServiceAccount of namespace %s: %v", ns.Name, err)
	}
	defer w.Stop()
	for event := range w.ResultChan() {
		if event.Type == watch.Added {
			return ns.Name
		}
	}
	tb.Fatalf("the watch for the ServiceAccount of namespace %s ended", ns.Name)
	return ""
}

// start starts a cluster in a new directory. It copies the template first, if there is one.
func start(template templateID, flags ...string) (*Cluster, error) {
	program, err := proctest.FindProgram("devcluster")
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "radial-clustertest-")
	if err != nil {
		return nil, err
	}
	if template != noTemplate {
		if err := copyTemplate(program, template, dir); err != nil {
			return nil, errors.Join(err, os.RemoveAll(dir))
		}
	}
	return launch(program, dir, flags...)
}

// launch runs devcluster on a state directory and waits until the cluster is ready. On failure it removes the
// directory.
func launch(program, dir string, flags ...string) (_ *Cluster, err error) {
	c := &Cluster{Dir: dir}
	defer func() {
		if err != nil {
			err = errors.Join(err, c.remove())
		}
	}()
	cmd := exec.Command(program, append([]string{"up", "--state", dir}, flags...)...)
	if _, set := os.LookupEnv("GOGC"); !set {
		cmd.Env = append(os.Environ(), proctest.FewerCollections)
	}
	log := filepath.Join(dir, upLog)
	if c.process, err = proctest.Start(cmd, log); err != nil {
		return nil, err
	}
	if c.Kubeconfig, err = c.process.WaitFor(log, `(?m)^KUBECONFIG=(.+)\n`); err != nil {
		return nil, err
	}
	if err := c.loadConfig(); err != nil {
		return nil, err
	}
	return c, nil
}

// loadConfig reads the cluster's kubeconfig.
func (c *Cluster) loadConfig() (err error) {
	if c.Config, err = clientcmd.BuildConfigFromFlags("", c.Kubeconfig); err == nil {
		c.Config.QPS = -1
	}
	return err
}

// startAll starts n clusters at the same time. If one fails, it removes the others.
func startAll(n int, startOne func(i int) (*Cluster, error)) (_ []*Cluster, remove func(), _ error) {
	clusters, errs := make([]*Cluster, n), make([]error, n)
	var starting sync.WaitGroup
	for i := range n {
		starting.Go(func() { clusters[i], errs[i] = startOne(i) })
	}
	starting.Wait()
	remove = func() {
		for _, c := range clusters {
			if c != nil {
				_ = c.remove()
			}
		}
	}
	if err := errors.Join(errs...); err != nil {
		remove()
		return nil, nil, err
	}
	return clusters, remove, nil
}

// remove stops the cluster without an orderly shutdown and deletes its directory.
func (c *Cluster) remove() error {
	if c.process != nil {
		c.process.Stop(syscall.SIGQUIT, stopTimeout)
	}
	return os.RemoveAll(c.Dir)
}
