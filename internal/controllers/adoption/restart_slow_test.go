//go:build integration && slow

package adoption

import (
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/utils/ptr"

	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestRestartSendsOneRequestFor20WorkloadsAndWritesNothing(t *testing.T) {
	t.Parallel()
	const workloads, recipes = 120, 24
	s := start(t)
	for i := range recipes {
		r := s.recipe(fmt.Sprint("db-", i))
		r.Spec.SecretName = r.Name
		s.create(t, r)
		s.awaitRecipe(t, r)
	}
	var all []*appsv1.Deployment
	for i := range workloads {
		d := s.deployment(connect("redis", fmt.Sprint("db-", i%recipes)))
		d.Name, d.Spec.Replicas = fmt.Sprint("web-", i), ptr.To[int32](0)
		d.Spec.Selector.MatchLabels["app"] = d.Name
		s.create(t, d)
		all = append(all, d)
	}
	for _, d := range all {
		s.awaitReady(t, d)
	}
	s.kill(t)

	// A reconcile reads its Secret after it has compared its object with the control plane.
	var mu sync.Mutex
	secrets, requests := map[string]bool{}, 0
	s.onRequest = func(r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		if strings.HasSuffix(s.server.URL, "/"+r.URL.Host) {
			requests++
		} else if strings.Contains(r.URL.Path, s.ns+"/secrets/") {
			secrets[path.Base(r.URL.Path)] = true
		}
	}
	s.writes.reset()
	s.calls.reset()
	s.startControllers(t)
	wait.For(t, "every object is reconciled", func() error {
		mu.Lock()
		defer mu.Unlock()
		return wait.Unless(len(secrets) == workloads+recipes, "%d Secrets were read", len(secrets))
	})
	s.stop()
	if requests == 0 || requests > workloads/20 {
		t.Errorf("the restart sent %d requests for %d workloads, want at most one for 20", requests, workloads)
	}
	if sent := slices.Concat(s.calls.matching("PUT /"), s.calls.matching("DELETE /"), s.writes.matching()); len(sent) > 0 {
		t.Errorf("the restart sent the writes %q", sent)
	}
}

// The controllers of most kinds start after the manager. The test fails if a manager does not stop within its grace period.
func TestControllersStopWhileTheyAreStarting(t *testing.T) {
	t.Parallel()
	s := prepare(t)
	for i := 0; i < 30 && !t.Failed(); i++ {
		s.startControllers(t)
		time.Sleep(time.Duration(i*i) * 100 * time.Microsecond)
		s.stop()
	}
}
