//go:build integration

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/recipes"
)

// exchange is a request to a cluster, with the names of the objects in its answer.
type exchange struct {
	request string
	objects []string
}

// requestLog is a proxy's record of the requests to a cluster. It omits watches, whose number depends on timing.
type requestLog struct {
	mu  sync.Mutex
	all []exchange
}

// logRequests returns the log of a new proxy for a cluster, and the path of a kubeconfig for that proxy.
func logRequests(t *testing.T, c *clustertest.Cluster) (*requestLog, string) {
	t.Helper()
	address, err := url.Parse(c.Config.Host)
	if err != nil {
		t.Fatal(err)
	}
	log, proxy := &requestLog{}, httputil.NewSingleHostReverseProxy(address)
	if proxy.Transport, err = rest.TransportFor(c.Config); err != nil {
		t.Fatal(err)
	}
	proxy.ModifyResponse = log.add
	proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	server := httptest.NewServer(proxy)
	t.Cleanup(server.Close)

	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	clustertest.WriteKubeconfig(t, kubeconfig, &rest.Config{Host: server.URL, DisableCompression: true})
	return log, kubeconfig
}

func (l *requestLog) add(response *http.Response) error {
	r := response.Request
	if r.URL.Query().Has("watch") {
		return nil
	}
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	response.Body = io.NopCloser(bytes.NewReader(body))

	var list struct {
		Items []struct{ Metadata struct{ Name string } }
	}
	_ = json.Unmarshal(body, &list) // Any other answer has no items.
	e := exchange{request: r.Method + " " + r.URL.Path + "?" + r.URL.RawQuery}
	for _, item := range list.Items {
		e.objects = append(e.objects, item.Metadata.Name)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, e)
	return nil
}

func (l *requestLog) during(do func()) []exchange {
	l.mu.Lock()
	l.all = nil
	l.mu.Unlock()
	do()
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.all)
}

// addNeighbours fills a namespace with PVCs and ConfigMaps that look like those of other resources.
func addNeighbours(t *testing.T, c *clustertest.Cluster, namespace string, count int) {
	t.Helper()
	client := kubernetes.NewForConfigOrDie(c.Config).CoreV1()
	for i := range count {
		name := fmt.Sprint("neighbour-", i)
		meta := metav1.ObjectMeta{Name: "data-" + name, Labels: map[string]string{"app.kubernetes.io/instance": name}}
		_, claimErr := client.PersistentVolumeClaims(namespace).Create(t.Context(), &corev1.PersistentVolumeClaim{
			ObjectMeta: meta,
			Spec: corev1.PersistentVolumeClaimSpec{
				StorageClassName: new(""), AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
				Resources: corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{"storage": resource.MustParse("1Pi")}},
			},
		}, metav1.CreateOptions{})
		_, mapErr := client.ConfigMaps(namespace).Create(t.Context(), &corev1.ConfigMap{ObjectMeta: meta}, metav1.CreateOptions{})
		if err := errors.Join(claimErr, mapErr); err != nil {
			t.Fatal(err)
		}
	}
}

// launchWithRecipe starts a server whose requests are logged, with an environment that has the bundled recipe of a folder.
func launchWithRecipe(t *testing.T, c *clustertest.Cluster, namespace, dir string) (*process, *requestLog) {
	t.Helper()
	log, kubeconfig := logRequests(t, c)
	p := launch(t, t.TempDir(), "--kubeconfig", kubeconfig)
	template := templateFile(t, recipes.Recipe{Dir: dir}.Template())
	p.must(200, "PUT", group+ucp, `{}`)
	p.must(200, "PUT", fleetEnvironment+ucp, environmentWithRecipe(namespace, "template", template))
	return p, log
}

// provisionExtender writes a resource, and waits until its run has succeeded.
func provisionExtender(t *testing.T, p *process, id, body string) {
	t.Helper()
	operation := p.must(201, "PUT", id, body).header.Get("Azure-AsyncOperation")
	p.until("the run has ended", func() bool {
		end := p.must(200, "GET", operation, "", "Prefer", "wait=10")
		if end.body["status"] == "Failed" {
			t.Fatalf("the run for %s has failed: %s", body, end.raw)
		}
		return end.body["status"] == "Succeeded"
	})
}

func TestANewDatabaseReadsOnlyItsEarlierObjectsAndItsClaimsOnce(t *testing.T) {
	t.Parallel()
	c := clustertest.Start(t)
	namespace := c.Namespace(t, "first-run")
	p, log := launchWithRecipe(t, c, namespace, "postgresql")

	all := log.during(func() {
		provisionExtender(t, p, extender("new"), fmt.Sprintf(`{"properties":{"environment":%q}}`, fleetEnvironment))
	})

	// Once the StatefulSet is applied, the run's reads mingle with those of the monitors that see its volume.
	var requests []string
	applied := 0
	for _, e := range all {
		if strings.Contains(e.request, "/namespaces/"+namespace+"/") {
			requests = append(requests, e.request)
		}
		if strings.HasPrefix(e.request, "PATCH") && strings.Contains(e.request, namespace+"/statefulsets/") {
			applied = len(requests)
		}
	}
	requests = requests[:applied]

	for pattern, limit := range map[string]int{
		`^GET .*/services/`:               0,
		`^GET .*/configmaps/`:             2,
		`^GET .*/statefulsets/`:           2,
		`^GET .*/persistentvolumeclaims.`: 2, // One lists them by their labels, and one asks for the first by its name.
		`dryRun=All`:                      3,
		``:                                19,
	} {
		matches := regexp.MustCompile(pattern).MatchString
		found := slices.DeleteFunc(slices.Clone(requests), func(request string) bool { return !matches(request) })
		if len(found) > limit {
			t.Errorf("%d requests match %q, want at most %d:\n%s", len(found), pattern, limit, strings.Join(found, "\n"))
		}
	}
}

func TestTheRequestsOfARunDoNotGrowWithItsNeighbours(t *testing.T) {
	t.Parallel()
	c := clustertest.Start(t)
	namespace := c.Namespace(t, "requests")
	p, log := launchWithRecipe(t, c, namespace, "redis")

	// A run takes about 15 reads, and the preview with which an update looks for a switch to an empty database about 20 reads and dry runs.
	// The server's monitors add a few at any time. A slow update writes its two Services again.
	const maxReads = 55
	for _, neighbours := range []int{0, 2 * maxReads} {
		addNeighbours(t, c, namespace, neighbours)
		id := extender(fmt.Sprint("beside-", neighbours))
		for _, run := range []struct {
			name, parameters string
			maxWrites        int
		}{
			{"the creation", `{}`, 10},
			{"a new image", `{"image":"registry.example.com/redis:next"}`, 8},
			{"a smaller volume", `{"image":"registry.example.com/redis:next","storage":"1Gi"}`, 6},
		} {
			body := fmt.Sprintf(`{"properties":{"environment":%q,"recipe":{"parameters":%s}}}`, fleetEnvironment, run.parameters)
			all := log.during(func() { provisionExtender(t, p, id, body) })

			var reads, writes []string
			for _, e := range all {
				if !strings.Contains(e.request, "/namespaces/"+namespace) {
					continue // The monitors list the whole cluster when they start.
				}
				if strings.HasPrefix(e.request, "GET") || strings.Contains(e.request, "dryRun=All") {
					reads = append(reads, e.request)
				} else {
					writes = append(writes, e.request)
				}
				if slices.ContainsFunc(e.objects, func(name string) bool { return strings.Contains(name, "neighbour") }) {
					t.Errorf("%s: %s returned %d objects, with those of neighbours", run.name, e.request, len(e.objects))
				}
			}
			t.Logf("%s beside %d neighbours: %d reads and %d writes", run.name, neighbours, len(reads), len(writes))
			if len(reads) > maxReads || len(writes) > run.maxWrites {
				t.Errorf("%s beside %d neighbours took %d reads and %d writes, want at most %d and %d:\n%s", run.name, neighbours,
					len(reads), len(writes), maxReads, run.maxWrites, strings.Join(slices.Concat(reads, writes), "\n"))
			}
		}
	}
}
