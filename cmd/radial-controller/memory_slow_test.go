//go:build integration && slow && linux

package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/crdtest"
	"github.com/radial-project/radial/internal/testenv/gitopstest"
	"github.com/radial-project/radial/internal/testenv/race"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
	"github.com/radial-project/radial/internal/text/document"
)

// ownMemory is what the chart's limit leaves to the controller beside its largest build, in MiB.
const ownMemory = 384 - 192

// It does not run in parallel, because every controller of the cluster would read its repositories.
func TestCostlyRepositoriesStayWithinTheMemoryLimit(t *testing.T) {
	race.SkipMemoryTest(t)
	cluster := clustertest.Start(t)
	crdtest.Schemaless(t, cluster.Config, "source.toolkit.fluxcd.io", "v1", "GitRepository")
	t.Setenv("GOGC", "") // The controller collects garbage as it does in its pod, and not as rarely as the tests do.
	p, namespace := start(t, servertest.Start(t).URL), cluster.Namespace(t, "costly")
	create := func(format string, args ...any) *unstructured.Unstructured {
		o := &unstructured.Unstructured{}
		if err := document.Decode(fmt.Appendf(nil, format, args...), &o.Object); err != nil {
			t.Fatal(err)
		}
		o.SetNamespace(namespace)
		if err := install.admin.Create(t.Context(), o); err != nil {
			t.Fatal(err)
		}
		return o
	}
	publish := func(name, file, text string) {
		archive, err := gitopstest.Archive(map[string]string{file: text})
		if err != nil {
			t.Fatal(err)
		}
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(archive) }))
		t.Cleanup(server.Close)
		repository := create(`{apiVersion: source.toolkit.fluxcd.io/v1, kind: GitRepository, metadata: {name: %s},
			status: {artifact: {url: %q, revision: %q, digest: %[3]q}}}`, name, server.URL+"/a.tar.gz", digest.FromBytes(archive))
		t.Cleanup(func() { _ = install.admin.Delete(context.WithoutCancel(t.Context()), repository) })
	}
	for i := range 5 {
		publish(fmt.Sprint("aliases-", i), "radius-gitops-config.yaml",
			"text: &a "+strings.Repeat("x", 100_000)+"\nconfig: ["+strings.Repeat("*a,", 5000+i)+"]")
		publish(fmt.Sprint("values-", i), "radius-gitops-config.yaml", "config: ["+strings.Repeat("0,", 130_000+i)+"]")
	}
	publish("bicep", "main.bicep", "output o array = ["+strings.Repeat("1,", 1_500_000)+"1]")
	template := create(`{apiVersion: radapp.io/v1alpha3, kind: DeploymentTemplate, metadata: {name: app},
		spec: {sourceRef: {kind: GitRepository, name: bicep}}}`)
	wait.For(t, "the refusal of every input", func() error {
		var events corev1.EventList
		err := errors.Join(install.admin.List(t.Context(), &events, kube.InNamespace(namespace)),
			install.admin.Get(t.Context(), kube.ObjectKeyFromObject(template), template))
		refused := map[string]bool{}
		for _, e := range events.Items {
			if e.InvolvedObject.Kind == "GitRepository" {
				refused[e.InvolvedObject.Name] = true
			}
		}
		status := fmt.Sprint(template.Object["status"])
		return wait.Unless(len(refused) == 10 && strings.Contains(status, "MiB of memory"), "got %v and %s (%v)", refused, status, err)
	})
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.cmd.Process.Pid))
	found := regexp.MustCompile(`VmHWM:\s*(\d+)`).FindSubmatch(status)
	if found == nil {
		t.Fatal("the controller has ended")
	}
	kib, _ := strconv.Atoi(string(found[1]))
	if t.Logf("the controller's peak is %d MiB", kib>>10); kib>>10 >= ownMemory {
		t.Errorf("the controller has taken %d MiB, want less than %d", kib>>10, ownMemory)
	}
}
