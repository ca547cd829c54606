//go:build integration && slow

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// The real node modifies its host, so this test runs only on request: make test-realnode, as root.
func TestRealNodeRunsPodsAndRestoresHost(t *testing.T) {
	if os.Getenv("RADIAL_REAL_NODE") != "1" {
		t.Skip("RADIAL_REAL_NODE is not 1: this test needs root and changes the machine while it runs")
	}
	if _, err := os.Stat(filepath.Join(filepath.Dir(binaryPath(t)), "realnode", "kubelet")); err != nil {
		t.Fatalf("%v: make realnode builds it", err)
	}
	before := hostState(t)
	dir := t.TempDir()
	r := startCluster(t, dir, "--node", "real")
	nodes, err := r.client().CoreV1().Nodes().List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if len(nodes.Items) != 1 || nodes.Items[0].Name != "real-0" {
		t.Fatalf("nodes = %v, want only real-0", nodes.Items)
	}

	inside := filepath.Join(t.TempDir(), "inside")
	build := exec.CommandContext(t.Context(), "go", "build", "-trimpath", "-o", inside, "./testdata/inside")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("command failed: %v\n%s", err, out)
	}
	if out, err := runCommand(t, "load", "example.test/inside:1", inside); err != nil {
		t.Fatalf("command failed: %v\n%s", err, out)
	}
	d := deployment("inside", 2, nil)
	container := &d.Spec.Template.Spec.Containers[0]
	container.Image, container.ImagePullPolicy = "example.test/inside:1", corev1.PullNever
	container.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("64Mi")}
	container.ReadinessProbe = &corev1.Probe{PeriodSeconds: 1, ProbeHandler: corev1.ProbeHandler{
		HTTPGet: &corev1.HTTPGetAction{Path: "/healthz", Port: intstr.FromInt32(8080)}}}
	d.Spec.Template.Spec.Volumes = volumesOf(storageOf(t, r).createClaim("data", nil))
	container.VolumeMounts = []corev1.VolumeMount{{Name: "data", MountPath: "/data"}}
	createDeployment(t, r.client(), d)
	waitAvailable(t, r.client(), "inside", 2)

	pods, err := r.client().CoreV1().Pods(namespace).List(t.Context(), metav1.ListOptions{LabelSelector: "app=inside"})
	if err != nil {
		t.Fatal(err)
	}
	logs, err := r.client().CoreV1().Pods(namespace).GetLogs(pods.Items[0].Name, &corev1.PodLogOptions{}).DoRaw(t.Context())
	if err != nil || !strings.Contains(string(logs), "started") {
		t.Errorf("logs = %q, %v; want the startup line", logs, err)
	}

	t.Run("a second real node is refused", func(t *testing.T) {
		out, err := runCommand(t, "up", "--state", t.TempDir(), "--node", "real")
		if err == nil || !strings.Contains(out, "a machine can have only one") {
			t.Errorf("got %v, want an error about the running node:\n%s", err, out)
		}
	})

	// SIGKILL prevents cleanup. The containers die with the supervisor, and the next start cleans up the rest.
	if err := r.cmd.Process.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	r.waitExit()
	r = startCluster(t, dir, "--node", "real")
	waitAvailable(t, r.client(), "inside", 2)
	r.stop()
	if r.err != nil {
		t.Errorf("exit after SIGTERM = %v, want success\n%s", r.err, r.output())
	}
	if after := hostState(t); after != before {
		t.Errorf("the host was not restored; before:\n%s\nafter:\n%s", before, after)
	}
}

// hostState returns a snapshot of the iptables rules, interfaces, cgroups, mounts, sysctls and directories that
// a real node changes.
func hostState(t *testing.T) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "/bin/sh", "-c", `
		iptables-save | grep KUBE
		ip -o link | grep -E 'devcluster|veth' | cut -d: -f2
		find /sys/fs/cgroup -name '*devcluster*'
		grep -c . /proc/self/mountinfo
		cat /proc/sys/kernel/panic /proc/sys/kernel/panic_on_oops /proc/sys/vm/overcommit_memory /proc/sys/net/ipv4/ip_forward
		ls /run | grep devcluster-node | grep -v lock
		ls -d /var/lib/kubelet /run/containerd
		exit 0`).Output()
	if err != nil {
		t.Fatal(err)
	}
	return string(out)
}
