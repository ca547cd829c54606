//go:build integration

package chart

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	psa "k8s.io/pod-security-admission/api"
	"k8s.io/pod-security-admission/policy"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func renderedPod(t *testing.T, objects []*unstructured.Unstructured, name string) corev1.PodTemplateSpec {
	t.Helper()
	var d appsv1.Deployment
	err := runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(find(t, objects, "Deployment", name).Object, &d, true)
	if err != nil {
		t.Fatal(err)
	}
	return d.Spec.Template
}

func TestBuildKitRunsBesideWorkersWithoutTheirVolumes(t *testing.T) {
	t.Parallel()
	objects := render(t, "radial", valueSets["postgres with separate workers"]+
		"dynamicrp: {buildkit: {enabled: true, localContexts: {existingClaim: sources}}}")
	if api := renderedPod(t, objects, "radial-server").Spec.Containers; len(api) != 1 || !strings.Contains(api[0].Image, "/radial-server:") {
		t.Errorf("the API's containers are %v, want only the empty image", api)
	}
	if slices.ContainsFunc(objects, func(o *unstructured.Unstructured) bool { return o.GetKind() == "PersistentVolumeClaim" }) {
		t.Error("the chart creates a claim")
	}

	// The API server adds the ServiceAccount's token.
	cluster := clustertest.Start(t)
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "worker"}, Spec: renderedPod(t, objects, "radial-workers").Spec}
	pod.Spec.ServiceAccountName = "default"
	pod, err := kubernetes.NewForConfigOrDie(cluster.Config).CoreV1().Pods(cluster.Namespace(t, "buildkit")).
		Create(t.Context(), pod, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
	if err != nil {
		t.Fatal(err)
	}
	worker, buildkit := pod.Spec.Containers[0], pod.Spec.Containers[1]
	contexts := func(m corev1.VolumeMount) bool { return m.MountPath == "/var/radius/build-contexts" && m.ReadOnly }
	if !strings.Contains(worker.Image, "/radial-worker:") || !slices.ContainsFunc(worker.VolumeMounts, contexts) {
		t.Errorf("the worker is %v, want the worker image and the contexts", worker)
	}
	for _, mount := range buildkit.VolumeMounts {
		if !strings.HasPrefix(mount.Name, "buildkit-") && mount.Name != "no-token" {
			t.Errorf("BuildKit mounts %s", mount.Name)
		}
	}
	if r := buildkit.Resources; r.Requests.Memory().IsZero() || r.Limits.Memory().IsZero() {
		t.Errorf("BuildKit has the resources %v, want a memory request and limit", r)
	}
}

func TestMaxParallelismConfiguresBuildKitAndRestartsThePod(t *testing.T) {
	t.Parallel()
	checksums := map[string]bool{}
	for value, want := range map[string]string{"": "max-parallelism = 1\n", "maxParallelism: 3": "max-parallelism = 3\n"} {
		objects := render(t, "radial", "dynamicrp: {buildkit: {enabled: true, "+value+"}}")
		if config := fmt.Sprint(find(t, objects, "ConfigMap", "radial-buildkit").Object["data"]); !strings.Contains(config, want) {
			t.Errorf("the configuration lacks %s%s", want, config)
		}
		checksums[renderedPod(t, objects, "radial-server").Annotations["checksum/buildkit-config"]] = true
	}
	if len(checksums) != 2 {
		t.Errorf("the checksums are %v, want two", checksums)
	}
	// BuildKit would take 0 to mean no limit.
	_, message, _ := helm(t.Context(), t, "template", chartDir, "--set", "dynamicrp.buildkit.maxParallelism=0")
	if !strings.Contains(message, "maxParallelism") {
		t.Errorf("got %q, want 0 to be refused", message)
	}
}

func TestTerraformPodsMeetThePodSecurityStandards(t *testing.T) {
	t.Parallel()
	evaluator, err := policy.NewEvaluator(policy.DefaultChecks(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for level, value := range map[psa.Level]string{psa.LevelBaseline: "", psa.LevelRestricted: "sandbox: {separateUser: false}"} {
		objects := render(t, "radial", "terraform: {enabled: true, mirror: {existingClaim: m}}\nworkers: {image: custom, "+value+"}")
		pod := renderedPod(t, objects, "radial-server")
		checks := evaluator.EvaluatePod(psa.LevelVersion{Level: level, Version: psa.LatestVersion()}, &pod.ObjectMeta, &pod.Spec)
		if result := policy.AggregateCheckResults(checks); !result.Allowed {
			t.Errorf("%s: %s", level, result.ForbiddenDetail())
		}
		if c := pod.Spec.Containers[0]; c.Image != "custom" || !slices.Contains(c.Args, "--terraform") {
			t.Errorf("%s: the server runs %s %v", level, c.Image, c.Args)
		}
	}
}

func TestSandboxIsRequiredUnlessAValueSaysOtherwise(t *testing.T) {
	t.Parallel()
	for value, optional := range map[string]bool{"true": false, "null": false, "false": true} {
		objects := render(t, "radial", "workers: {sandbox: {required: "+value+"}}") // Helm recipes need it in every installation.
		args := renderedPod(t, objects, "radial-server").Spec.Containers[0].Args
		if slices.Contains(args, "--require-sandbox=false") != optional {
			t.Errorf("%s: the server has the arguments %v", value, args)
		}
	}
}

func TestFailingBuildKitLeavesTheAPIReachable(t *testing.T) {
	t.Parallel()
	objects := render(t, "radial", "dynamicrp: {buildkit: {enabled: true}}")
	service := find(t, objects, "Service", "radial-server")
	if always, _, _ := unstructured.NestedBool(service.Object, "spec", "publishNotReadyAddresses"); !always {
		t.Error("the only server gets no requests while BuildKit's image cannot be pulled")
	}
	buildkit := renderedPod(t, objects, "radial-server").Spec.Containers[1]
	if buildkit.StartupProbe != nil || buildkit.ReadinessProbe != nil || buildkit.LivenessProbe != nil {
		t.Error("a probe of BuildKit can make the pod unready")
	}

	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "rootlesskit"), []byte("#!/bin/sh\necho \"$@\"; exit 1"), 0o755); err != nil {
		t.Fatal(err)
	}
	var log proctest.Buffer
	container := exec.CommandContext(t.Context(), buildkit.Command[0], append(buildkit.Command[1:], buildkit.Args...)...)
	container.Env = []string{"PATH=" + dir + ":" + os.Getenv("PATH")}
	container.Stdout = &log
	if err := container.Start(); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "the daemon starts again", func() bool { return strings.Count(log.String(), "buildkitd --addr=") > 1 })

	_ = container.Process.Signal(syscall.SIGTERM)
	if err := container.Wait(); err != nil {
		t.Errorf("the container does not stop cleanly: %v", err)
	}
}
