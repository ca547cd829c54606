//go:build integration && slow

package adoption

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/watch"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// startedPod is what a pod had when it was created.
type startedPod struct{ name, app, image, host string }

// watchPods returns a function that lists every pod that has been created in the namespace. It reads a pod's data when the
// pod appears, as a kubelet would.
func (s *system) watchPods(t *testing.T) func() []startedPod {
	w, err := s.user.Watch(t.Context(), &corev1.PodList{}, kube.InNamespace(s.ns))
	must(t, err)
	var mu sync.Mutex
	var started []startedPod
	seen := map[string]bool{}
	record := func(pod *corev1.Pod) {
		mu.Lock()
		defer mu.Unlock()
		if seen[string(pod.UID)] {
			return
		}
		c := podContainer{Container: &pod.Spec.Containers[0]}
		name := c.jobSecret()
		if i := slices.IndexFunc(c.Env, func(e corev1.EnvVar) bool { return e.Name == hostVariable }); i >= 0 {
			name = secretRef(c.Env[i]).Name
		}
		var secret corev1.Secret
		_ = s.user.Get(t.Context(), kube.ObjectKey{Namespace: s.ns, Name: name}, &secret) // Without it, the host is empty.
		seen[string(pod.UID)] = true
		started = append(started, startedPod{pod.Name, pod.Labels["app"], c.Image, string(secret.Data[hostVariable])})
	}
	go func() {
		for e := range w.ResultChan() {
			if e.Type == watch.Added {
				record(e.Object.(*corev1.Pod))
			}
		}
	}()
	t.Cleanup(w.Stop)
	return func() []startedPod {
		for _, pod := range s.pods(t) { // The watch may lag.
			record(&pod)
		}
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(started)
	}
}

// existingRecipe returns the Recipe db for the host db<version>. more continues its spec.
func existingRecipe(version int, more string) string {
	return fmt.Sprintf("apiVersion: radapp.io/v1\nkind: Recipe\nmetadata: {name: db}\n"+
		"spec: {type: Applications.Datastores/redisCaches, values: {host: db%d, port: 6379}%s}\n", version, more)
}

func podOfVersion(version int) string {
	return fmt.Sprintf(`containers: [{name: web, image: "app:%d"}]`, version)
}

func TestGitOpsHelmReleaseIsOneRollout(t *testing.T) {
	t.Parallel()
	tests := map[string]func(*testing.T, *system){}
	for name, waiter := range helmWaiters {
		tests[name] = func(t *testing.T, s *system) { s.checkOneRollout(t, waiter(t, s)) }
	}
	group(t, "with", tests)
}

func (s *system) checkOneRollout(t *testing.T, helm helmRelease) {
	release := func(version int, more string) []string {
		manifests := []string{existingRecipe(version, more)}
		for _, k := range []*workloadKind{deploymentKind, statefulSetKind} {
			manifests = append(manifests, k.manifest("", podOfVersion(version)))
		}
		manifests = append(manifests, strategy{kind: deploymentKind, name: "recreate", spec: "strategy: {type: Recreate},"}.
			manifest(podOfVersion(version)))
		for i := range 10 { // Helm writes these between the workloads and the Recipe, which gives a controller time to be wrong.
			manifests = append(manifests, fmt.Sprintf("apiVersion: networking.k8s.io/v1\nkind: Ingress\nmetadata: {name: i%d}\n"+
				"spec: {defaultBackend: {service: {name: web, port: {number: %d}}}}\n", i, version))
		}
		return manifests
	}
	started, known := s.watchPods(t), 0
	want := func(when string, pods ...string) {
		t.Helper()
		var got []string
		for _, pod := range started()[known:] {
			got = append(got, pod.app+" "+pod.image+" "+pod.host)
		}
		if known += len(got); !slices.Equal(slices.Sorted(slices.Values(got)), pods) {
			t.Fatalf("%s, the new pods are %q, want %q", when, got, pods)
		}
	}
	helm.sync(t, release(1, ""))
	want("after the install", "deployment app:1 db1", "recreate app:1 db1", "statefulset app:1 db1")
	helm.sync(t, release(2, ""))
	want("after the upgrade", "deployment app:2 db2", "recreate app:2 db2", "statefulset app:2 db2")
	helm.rollback(t, nil)
	want("after the rollback", "deployment app:1 db1", "recreate app:1 db1", "statefulset app:1 db1")

	// The API server refuses the Recipe, so the release fails after it has written the workloads.
	if out, err := helm.try(t, helm.upgrade(t, release(3, ", deletionPolicy: Never"))...); err == nil {
		t.Fatalf("Helm has accepted an invalid Recipe:\n%s", out)
	}
	s.startControllers(t)
	s.awaitWorkload(t, deploymentKind.parse(t, s.ns, "", plainPod), radapp.ReasonHelmReleaseIncomplete)
	helm.sync(t, release(1, ""))
	want("after a refused Recipe")

	// These are the two steps of --rollback-on-failure, which would give the rollback only the short time limit of the upgrade.
	helm.wantTimeout(t, "with a Recipe that fails", release(4, ", recipe: missing")...)
	s.awaitRecipeReason(t, "db", radapp.ReasonInvalidSpec)
	helm.run(t, append([]string{"rollback", "app"}, helm.flags...)...)
	s.awaitWorkload(t, deploymentKind.parse(t, s.ns, "", plainPod), radapp.ReasonReady)
	if w := s.awaitWorkload(t, strategy{kind: deploymentKind, name: "recreate"}.object(s.ns), radapp.ReasonReady); !w.recreates() {
		t.Errorf("the strategy Recreate is lost: %s", marshal(w.object))
	}
	want("after a failed Recipe")
}

func TestGitOpsReleaseInConfigMapsRollsOutAndBack(t *testing.T) {
	t.Parallel()
	s := start(t)
	helm, started := helmWaiters["Helm 4"](t, s), s.watchPods(t)
	helm.env = []string{"HELM_DRIVER=configmap"}
	for version := range 2 {
		helm.sync(t, []string{existingRecipe(version, ""), deploymentKind.manifest("", podOfVersion(version))})
	}
	helm.rollback(t, nil)

	var got []string
	for _, pod := range started() {
		got = append(got, pod.image+" "+pod.host)
	}
	if want := []string{"app:0 db0", "app:1 db1", "app:0 db0"}; !slices.Equal(got, want) {
		t.Errorf("got the pods %q, want %q", got, want)
	}
}

// The search makes one request after another, and a rollout waits only a minute for it. So no other test may load the API server meanwhile.
func TestGitOpsRolloutWaitsForTheSearchOfAPrunedHistory(t *testing.T) {
	s := start(t)
	helm, started := helmWaiters["Helm 4"](t, s), s.watchPods(t)
	release := func(version int, more string) []string {
		return []string{existingRecipe(version, more), deploymentKind.manifest("", podOfVersion(version))}
	}
	helm.sync(t, release(1, ""))
	s.renumberRevision(t, 1, 1400) // The search for it takes longer than an unknown Helm gets.

	if out, err := helm.try(t, helm.upgrade(t, release(2, ", deletionPolicy: Never"))...); err == nil {
		t.Fatalf("Helm has accepted an invalid Recipe:\n%s", out)
	}
	wait.Until(t, "the rollout is held by the failed revision, or has started", func() bool {
		w := s.awaitWorkload(t, deploymentKind.parse(t, s.ns, "", plainPod), radapp.ReasonHelmReleaseIncomplete)
		return strings.Contains(parseStatus(w).cause().message, "revision 1401") || len(started()) > 1
	})
	if pods := started(); len(pods) != 1 {
		t.Errorf("got the pods %v, want only that of the first image", pods)
	}
}

// renumberRevision gives a revision of the release app another number, as if Helm had pruned those before it.
func (s *system) renumberRevision(t *testing.T, from, to int) {
	const prefix = "sh.helm.release.v1.app.v"
	var secret corev1.Secret
	must(t, s.user.Get(t.Context(), kube.ObjectKey{Namespace: s.ns, Name: fmt.Sprint(prefix, from)}, &secret))
	must(t, s.user.Delete(t.Context(), &secret))

	text, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, bytes.NewReader(secret.Data["release"])))
	must(t, err)
	var record map[string]any
	must(t, json.NewDecoder(text).Decode(&record))
	record["version"] = to

	var compressed bytes.Buffer
	w := gzip.NewWriter(&compressed)
	must(t, json.NewEncoder(w).Encode(record))
	must(t, w.Close())

	secret.Name, secret.Labels["version"] = fmt.Sprint(prefix, to), fmt.Sprint(to)
	secret.ResourceVersion, secret.UID = "", ""
	secret.Data["release"] = base64.StdEncoding.AppendEncode(nil, compressed.Bytes())
	must(t, s.user.Create(t.Context(), &secret))
}

func TestGitOpsRefusedRecipeFailsHelm3AndARefusedUndoPrintsTheWayBack(t *testing.T) {
	t.Parallel()
	s := start(t)
	helm, started := helmWaiters["Helm 3"](t, s), s.watchPods(t)
	release := func(version int, more string) []string {
		pod := fmt.Sprintf(`containers: [{name: web, image: "app:%d", ports: [{containerPort: 80}]}]`, version)
		return []string{existingRecipe(1, more), deploymentKind.manifest("", pod)}
	}
	helm.sync(t, release(1, ""))
	helm.sync(t, release(2, ""))

	// After the retry, Helm's previous revision is no way back.
	for range 2 {
		helm.wantTimeout(t, "with a refused Recipe", release(3, ", recipe: missing")...)
	}
	s.awaitHeldByRefusal(t, deploymentKind)

	out, _ := s.kubectl(t, "", "-n", s.ns, "rollout", "undo", "deployment/deployment")
	_, command, _ := strings.Cut(strings.TrimSpace(out), "go back with helm ")
	if command != "rollback app 2 -n "+s.ns {
		t.Fatalf("want a rollback to revision 2 in: %s", out)
	}
	helm.run(t, strings.Fields(command)...)
	s.awaitAvailable(t, deploymentKind)
	if pods := started(); len(pods) != 2 {
		t.Errorf("got the pods %v, want only those of the first two images", pods)
	}
}
