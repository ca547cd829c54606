//go:build integration

package adoption

import (
	"strings"
	"testing"

	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
)

var rollingKinds = []*workloadKind{deploymentKind, statefulSetKind, daemonSetKind}

// releaseImage applies an image to workloads, and then a Recipe as the same tool. No controller runs meanwhile, so it finds both.
func (s *system) releaseImage(t *testing.T, image, parameters string, kinds ...*workloadKind) {
	t.Helper()
	s.stop()
	for _, k := range kinds {
		s.applyYAML(t, s.ns, k.manifest("", "containers: [{name: web, image: "+image+"}]"))
	}
	s.applyYAML(t, s.ns, "{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: db}, "+
		"spec: {type: Applications.Datastores/redisCaches, parameters: {"+parameters+"}}}")
}

func (s *system) awaitAvailable(t *testing.T, kinds ...*workloadKind) {
	t.Helper()
	for _, k := range kinds {
		await(t, s.user, k.newList(), kube.ObjectKey{Namespace: s.ns, Name: k.row.Singular()}, "available", func(o kube.Object) bool {
			w := observe(o)
			return w.reportedReady() && !w.marked && w.rolledOut()
		})
	}
}

// awaitHeldByRefusal waits until the controller has judged the refused change, and checks that the workloads are still held.
func (s *system) awaitHeldByRefusal(t *testing.T, kinds ...*workloadKind) {
	t.Helper()
	recipe := await(t, s.user, &radapp.RecipeList{}, kube.ObjectKey{Namespace: s.ns, Name: "db"}, "a refusal", recipeNeedsCorrection)
	for _, k := range kinds {
		await(t, s.user, k.newList(), kube.ObjectKey{Namespace: s.ns, Name: k.row.Singular()}, "a hold", func(o kube.Object) bool {
			w, status := observe(o), parseStatus(o)
			return w.held() && status.ObservedHash == w.observedHash && strings.Contains(status.ready().Message, recipeCause(recipe))
		})
	}
}

func TestOnlyRollbacksAndCronJobsPassARefusedChange(t *testing.T) {
	t.Parallel()
	s := start(t)
	all := append([]*workloadKind{cronJobKind}, rollingKinds...)
	for _, image := range []string{"first", "second"} {
		s.releaseImage(t, image, "size: S", all...)
		s.startControllers(t)
		s.awaitAvailable(t, all...)
	}

	s.releaseImage(t, "third", "environment: refused", all...)
	s.startControllers(t)
	s.awaitAvailable(t, cronJobKind)
	s.awaitHeldByRefusal(t, rollingKinds...)

	s.releaseImage(t, "first", "environment: wrong", all...)
	s.startControllers(t)
	s.awaitAvailable(t, all...)
}

func TestUpgradeEndsNoHoldAndRestartsNothing(t *testing.T) {
	t.Parallel()
	s := start(t)
	all := append([]*workloadKind{cronJobKind}, rollingKinds...)
	running := s.deployment(connect("redis", "db"))
	s.create(t, running)
	for _, image := range []string{"first", "second"} {
		s.releaseImage(t, image, "size: S", all...)
		s.startControllers(t)
		s.awaitAvailable(t, all...)
	}
	s.awaitReady(t, running)

	// This is the state that 0.5.0 leaves after a rollback with a refused change: its status has no record of the past.
	s.releaseImage(t, "first", "environment: refused", all...)
	for _, k := range all {
		o := k.parse(t, s.ns, "", plainPod)
		must(t, s.user.Get(t.Context(), kube.ObjectKeyFromObject(o), o))
		status := parseStatus(o)
		status.AvailableTemplates, status.Scheduled = nil, false
		s.merge(t, o, string(marshal(fieldPath{"metadata", "annotations", radapp.AnnotationStatus}.with(status.encode()))))
	}

	s.writes.reset()
	s.startControllers(t)
	s.awaitHeldByRefusal(t, all...)
	if writes := s.writes.matching(`"secretKeyRef"`); len(writes) > 0 {
		t.Errorf("the upgrade has written pod templates: %q", writes)
	}

	// What was running at the upgrade counts as available.
	s.releaseImage(t, "second", "environment: wrong", rollingKinds...)
	s.startControllers(t)
	s.awaitAvailable(t, rollingKinds...)
}
