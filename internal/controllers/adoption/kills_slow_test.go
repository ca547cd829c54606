//go:build integration && slow

package adoption

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/testenv/fuzztest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// killedSystem is a system whose controllers are killed before a random write, and then started again.
type killedSystem struct {
	*system
	random *rand.Rand
	// writesLeft is negative once the controllers are killed.
	writesLeft *atomic.Int64
	kills      int
}

// restart starts controllers that send no request any more after a few writes.
func (s *killedSystem) restart(t *testing.T) {
	left := new(atomic.Int64)
	left.Store(1 + s.random.Int64N(12))
	s.writesLeft, s.onRequest = left, func(r *http.Request) {
		if strings.Contains(r.URL.Path, "/events") {
			return
		}
		if r.Method != http.MethodGet && r.Method != http.MethodPost {
			left.Add(-1)
		}
		if left.Load() < 0 {
			<-r.Context().Done()
		}
	}
	s.startControllers(t)
}

// await restarts the controllers whenever they are killed, until each of the workloads satisfies want.
func (s *killedSystem) await(t *testing.T, what string, all []strategy, want func(strategy, *Snapshot) bool) {
	t.Helper()
	for _, c := range all {
		wait.For(t, c.name+" "+what, func() error {
			if s.writesLeft.Load() < 0 {
				s.kills++
				s.restart(t)
			}
			o := c.object(s.ns)
			must(t, s.user.Get(t.Context(), kube.ObjectKeyFromObject(o), o))
			return wait.Unless(want(c, observe(o)), "it is %s", marshal(o))
		})
	}
}

func TestNoPodStartsWithoutItsDataWhileTheControllerIsKilled(t *testing.T) {
	t.Parallel()
	s := &killedSystem{system: prepare(t), random: fuzztest.Rand(t)}
	started := s.watchPods(t)
	s.restart(t)
	running := append([]strategy{
		{deploymentKind, "rolling", "", radapp.ReasonReady},
		{deploymentKind, "recreate", "strategy: {type: Recreate},", radapp.ReasonReady},
		{deploymentKind, "helm", "", radapp.ReasonReady},
		{deploymentKind, "helm-recreate", "strategy: {type: Recreate},", radapp.ReasonReady},
	}, strategies...)
	// apply writes version n, which has its own image, Recipe and Job.
	apply := func(n int) (all []strategy) {
		all = append(slices.Clone(running), strategy{cronJobKind, "cron", "", radapp.ReasonReady},
			strategy{jobKind, fmt.Sprint("job-", n), "", radapp.ReasonReady})
		for _, c := range all {
			annotations := fmt.Sprint("redis: db", n)
			if strings.HasPrefix(c.name, "helm") {
				annotations += ", " + annotationHelmRelease + ": app"
			}
			s.applyYAML(t, s.ns, strings.NewReplacer("redis: db", annotations, "0 0 29 2 *", "* * * * *").Replace(c.manifest(podOfVersion(n))))
		}
		return all
	}
	hasReason := func(w *Snapshot, reason string) bool {
		return parseStatus(w).ObservedHash == w.observedHash && parseStatus(w).ready().Reason == reason
	}
	missesRecipe := func(_ strategy, w *Snapshot) bool { return hasReason(w, radapp.ReasonRecipeNotFound) }
	ready := func(c strategy, w *Snapshot) bool {
		return hasReason(w, c.reason) && !w.held() && (c.kind == jobKind || c.kind.row.FromTyped(w.object).Rollout.State == "Ready")
	}
	podsOf := func(c strategy) []corev1.Pod { return s.pods(t, kube.MatchingLabels{"app": c.name}) }

	all := apply(1)
	s.await(t, "waits for the first Recipe", all, missesRecipe)
	s.create(t, s.recipe("db1"))
	s.await(t, "is installed", all, ready)

	all = apply(2)
	s.await(t, "waits for the second Recipe", all, missesRecipe)
	for _, c := range running {
		deleted := s.awaitPod(t, c)
		must(t, s.user.Delete(t.Context(), &deleted))
		wait.Until(t, "the pod of "+c.name+" is replaced during the hold", func() bool {
			return slices.ContainsFunc(podsOf(c), func(p corev1.Pod) bool { return p.UID != deleted.UID })
		})
		if c.kind != daemonSetKind {
			s.mustKubectl(t, "", "-n", s.ns, "scale", c.kind.Kind+"/"+c.name, "--replicas=2")
			wait.Until(t, c.name+" is scaled during the hold", func() bool { return len(podsOf(c)) == 2 })
		}
	}
	s.create(t, s.recipe("db2"))
	s.await(t, "is upgraded", all, ready)
	s.await(t, "is rolled back", apply(1), ready)

	for _, pod := range started() {
		// Kubernetes replaces these pods from the latest template, which has the earlier data during a hold.
		fromLatest := strings.HasPrefix(pod.app, "daemon") || pod.app == "set-ondelete"
		if want := "db" + strings.TrimPrefix(pod.image, "app:") + ".example.com"; pod.host == "" || pod.host != want && !fromLatest {
			t.Errorf("pod %s started %s with the host %q, want %s", pod.name, pod.image, pod.host, want)
		}
	}
	if t.Logf("%d pods, %d kills", len(started()), s.kills); s.kills < 5 {
		t.Errorf("the controller was killed %d times, want at least 5", s.kills)
	}
}
