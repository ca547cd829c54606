package clustertest

import (
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/tier"
)

var older = packageCluster{older: true}

// Older returns a cluster that does not serve MutatingAdmissionPolicy. It runs the Kubernetes release that `make
// older-kubernetes` installs. If that is missing, it is the development cluster with that API disabled.
func Older(tb testing.TB) *Cluster {
	tb.Helper()
	tier.RequireSlow(tb, "an older Kubernetes")
	return older.get(tb)
}

// DedicatedOlder is like [Older], but starts a cluster for one test and removes it when that finishes.
func DedicatedOlder(tb testing.TB) *Cluster {
	tb.Helper()
	tier.RequireSlow(tb, "an older Kubernetes")
	clusters, remove, err := startAll(1, func(int) (*Cluster, error) { return start(noTemplate, olderFlags()...) })
	if err != nil {
		tb.Fatalf("start devcluster: %v", err)
	}
	tb.Cleanup(remove)
	return clusters[0]
}

// olderSelected reports whether RADIAL_TEST_CLUSTER=older makes [Start] return the cluster of [Older].
func olderSelected() bool { return os.Getenv("RADIAL_TEST_CLUSTER") == "older" }

// NeedsWebhook reports whether the cluster lacks MutatingAdmissionPolicy, as that of [Older] does and a ready-made Kubernetes may.
func (c *Cluster) NeedsWebhook(tb testing.TB) bool {
	tb.Helper()
	served, err := kubernetes.NewForConfigOrDie(c.Config).Discovery().ServerResourcesForGroupVersion("admissionregistration.k8s.io/v1")
	if err != nil {
		tb.Fatal(err)
	}
	return !slices.ContainsFunc(served.APIResources, func(r metav1.APIResource) bool { return r.Kind == "MutatingAdmissionPolicy" })
}

// olderFlags returns the flags of devcluster up for [Older].
func olderFlags() []string {
	if server, err := proctest.FindProgram("older-kubernetes/bin/kube-apiserver"); err == nil {
		return []string{"--kubernetes-dir", filepath.Dir(server)}
	}
	const prefix = "admissionregistration.k8s.io/v1/mutatingadmission"
	return []string{
		"--apiserver-args=--disable-admission-plugins=MutatingAdmissionPolicy",
		"--apiserver-args=--runtime-config=" + prefix + "policies=false," + prefix + "policybindings=false",
	}
}

// Upgrade restarts the cluster of [Older] as an ordinary development cluster with the same objects, address and
// credentials. The cluster is removed when the test finishes, so no parallel test may use it.
func Upgrade(tb testing.TB) {
	tb.Helper()
	before := Older(tb)
	older = packageCluster{older: true}
	before.process.Stop(syscall.SIGQUIT, stopTimeout)
	if err := os.Remove(filepath.Join(before.Dir, upLog)); err != nil {
		tb.Fatal(err)
	}
	after, err := launch(proctest.Program(tb, "devcluster"), before.Dir)
	if err != nil {
		tb.Fatalf("upgrade the cluster: %v", err)
	}
	tb.Cleanup(func() {
		if err := after.remove(); err != nil {
			tb.Error(err)
		}
	})
}

// Helm3 returns the path of the Helm 3 that `make helm3` installs. It skips the test if that is missing,
// because conda-forge is not available everywhere.
func Helm3(tb testing.TB) string {
	tb.Helper()
	tier.RequireSlow(tb, "Helm 3")
	path, err := proctest.FindProgram("helm3/bin/helm")
	if err != nil {
		tb.Skip("Helm 3 is not installed: run `make helm3`, which needs micromamba")
	}
	return path
}
