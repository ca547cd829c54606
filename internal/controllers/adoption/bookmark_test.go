//go:build integration

package adoption

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func (s *system) bookmark() *corev1.ConfigMap {
	return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: s.ns, Name: pairing.BookmarkName}}
}

// kill stops the controllers as a crash would, which leaves no bookmark.
func (s *system) kill(t *testing.T) {
	t.Helper()
	s.stop()
	must(t, kube.IgnoreNotFound(s.user.Delete(t.Context(), s.bookmark())))
}

// stoppedWithBookmark returns a system whose controllers have settled four connected Deployments, and have stopped.
func stoppedWithBookmark(t *testing.T) (s *system, all []*appsv1.Deployment) {
	t.Helper()
	s = start(t)
	recipe := s.recipe("db")
	s.create(t, recipe)
	s.awaitRecipe(t, recipe)
	for i := range 4 {
		d := s.deployment(connect("redis", "db"))
		d.Name = fmt.Sprint("web-", i)
		d.Spec.Selector.MatchLabels["app"] = d.Name
		s.create(t, d)
		all = append(all, s.awaitReady(t, d))
	}

	// Nothing shows that the last reconcile has ended, and a stop before that leaves its workload out.
	for running := 100 * time.Millisecond; running < wait.Timeout; running *= 2 {
		time.Sleep(running)
		s.stop()
		stored := s.bookmark()
		must(t, kube.IgnoreNotFound(s.user.Get(t.Context(), kube.ObjectKeyFromObject(stored), stored)))
		var content struct{ Secrets map[string]string }
		if json.Unmarshal([]byte(stored.Data["bookmark.json"]), &content) == nil && len(content.Secrets) == len(all) {
			return s, all
		}
		s.startControllers(t)
	}
	t.Fatal("the controllers leave no bookmark with all workloads")
	return nil, nil
}

// restart starts the controllers, and waits until they have read all Secrets. compared counts the workloads that they have asked about.
func (s *system) restart(t *testing.T, all []*appsv1.Deployment) (compared func() int) {
	t.Helper()
	var paths sync.Map
	s.onRequest = func(r *http.Request) { paths.Store(r.URL.Path, nil) }
	s.calls.reset()
	s.startControllers(t)
	for _, d := range all {
		wait.Until(t, "the Secret of "+d.Name+" is read", func() bool {
			_, isRead := paths.Load("/api/v1/namespaces/" + s.ns + "/secrets/" + observe(d).secrets[0])
			return isRead
		})
	}

	return func() (n int) {
		requests := s.calls.matching()
		for path := range paths.Range {
			requests = append(requests, path.(string))
		}
		for _, d := range all {
			if slices.ContainsFunc(requests, func(r string) bool { return strings.Contains(r, "/containers/"+d.Name) }) {
				n++
			}
		}
		return n
	}
}

func TestAnOrderlyRestartComparesNoUnchangedWorkload(t *testing.T) {
	t.Parallel()
	s, all := stoppedWithBookmark(t)
	if compared := s.restart(t, all)(); compared > 1 { // The stream repeats its last change.
		t.Errorf("%d workloads were compared with the server", compared)
	}
	if s.user.Get(t.Context(), kube.ObjectKeyFromObject(s.bookmark()), s.bookmark()) == nil {
		t.Error("the bookmark still exists, and would outlast a kill")
	}

	first := all[0]
	_, err := s.api.Delete(t.Context(), containerID(s.group(), first.Name), servertest.APIVersion, string(first.UID))
	must(t, err)
	wait.Until(t, "the container is written again", func() bool { return len(s.calls.matching("PUT ", "/containers/"+first.Name)) > 0 })
}

func TestARestartComparesEveryWorkloadIfItsBookmarkCannotBeTrusted(t *testing.T) {
	t.Parallel()
	rewrite := func(t *testing.T, s *system, old, replacement string) {
		stored := s.bookmark()
		must(t, s.user.Get(t.Context(), kube.ObjectKeyFromObject(stored), stored))
		stored.Data["bookmark.json"] = strings.Replace(stored.Data["bookmark.json"], old, replacement, 1)
		must(t, s.user.Update(t.Context(), stored))
	}
	for name, happen := range map[string]func(*testing.T, *system){
		"a kill":     func(t *testing.T, s *system) { s.kill(t) },
		"an upgrade": func(t *testing.T, s *system) { rewrite(t, s, `"release":"`+core.Version, `"release":"0.0.1`) },
		"damage":     func(t *testing.T, s *system) { rewrite(t, s, "{", "") },
		"another server with the same sequence numbers": func(t *testing.T, s *system) { rewrite(t, s, `"source":"`, `"source":"other`) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, all := stoppedWithBookmark(t)
			happen(t, s)
			compared := s.restart(t, all)
			wait.Until(t, "all workloads are compared", func() bool { return compared() == len(all) })
		})
	}
}

func TestAnOrderlyRestartRepairsEachChangedWorkload(t *testing.T) {
	t.Parallel()
	s, all := stoppedWithBookmark(t)
	lostSecret, lostContainer := all[0], all[1]
	edited := all[2]

	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: s.ns, Name: observe(lostSecret).secrets[0]}}
	must(t, s.user.Delete(t.Context(), secret))
	container := containerID(s.group(), lostContainer.Name)
	_, err := s.api.Delete(t.Context(), container, servertest.APIVersion, string(lostContainer.UID))
	must(t, err)
	s.awaitNoResource(t, container, servertest.APIVersion)
	changed := edited.DeepCopy()
	connect("cache", "db")(changed)
	must(t, s.user.Patch(t.Context(), changed, kube.MergeFrom(edited)))

	s.startControllers(t)
	wait.For(t, "the Secret is back", func() error { return s.user.Get(t.Context(), kube.ObjectKeyFromObject(secret), secret) })
	wait.For(t, "the container is back", func() error {
		_, _, err := s.api.Get(t.Context(), container, servertest.APIVersion)
		return err
	})
	s.awaitVariable(t, edited, "CONNECTION_CACHE_PASSWORD", "first")
}
