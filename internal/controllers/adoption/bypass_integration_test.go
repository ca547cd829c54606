//go:build integration

package adoption

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client/recipespec"
	"github.com/radial-project/radial/internal/engine/diagnose"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// applyEveryHold creates a workload for each means of holding, and returns their fields by name.
func (s *system) applyEveryHold(t *testing.T) ([]strategy, map[string]recipespec.Flat) {
	t.Helper()
	cases := []strategy{
		{kind: deploymentKind, name: "plain"}, {kind: deploymentKind, name: "helm", spec: "strategy: {type: Recreate},"},
		strategies[1], strategies[3], {kind: cronJobKind, name: "cron"},
	}
	before := map[string]recipespec.Flat{}
	for _, c := range cases {
		manifest := c.manifest(plainPod)
		if c.name == "helm" {
			manifest = strings.Replace(manifest, "redis: db", "redis: db, "+annotationHelmRelease+": app", 1)
		}
		s.applyYAML(t, s.ns, manifest)
		before[c.name] = recipespec.Flatten(s.awaitWorkload(t, c.object(s.ns), radapp.ReasonReady).object)
	}
	return cases, before
}

func (s *system) wantOnlyANewImage(t *testing.T, cases []strategy, before map[string]recipespec.Flat) {
	t.Helper()
	for _, c := range cases {
		o := c.object(s.ns)
		must(t, s.user.Get(t.Context(), kube.ObjectKeyFromObject(o), o))
		changes := recipespec.Flatten(o).Differences(before[c.name])
		changes = slices.DeleteFunc(changes, func(p string) bool { return !strings.HasPrefix(p, "/spec/") })
		if len(changes) != 1 || !strings.HasSuffix(changes[0], "/image") || observe(o).marked {
			t.Errorf("%s has the changes %v and the annotations %v, want only a new image", c.name, changes, o.GetAnnotations())
		}
	}
}

func TestBypassLabelEndsTheHoldOfEveryKindAndKeepsItsVariables(t *testing.T) {
	t.Parallel()
	if cluster(t).NeedsWebhook(t) {
		t.Skip("on this Kubernetes, the label skips the webhook and so ends no earlier hold: run `make test COMPILE=1`")
	}
	s := start(t)
	s.create(t, s.recipe("db"))
	cases, before := s.applyEveryHold(t)
	s.stop()
	unconnected := s.deployment(connect("redis", "db"))
	s.create(t, unconnected)

	const all = "deployments,statefulsets,daemonsets,cronjobs"
	s.mustKubectl(t, "", "-n", s.ns, "set", "image", all, "--all", "web=app:2")
	const asHelm3 = `{"spec":{"template":{"metadata":{"annotations":null}}}}`
	s.merge(t, cases[1].object(s.ns), asHelm3)
	s.mustKubectl(t, "", "-n", s.ns, "label", all, "--all", radapp.LabelBypassHold+"=true")
	s.merge(t, cases[0].object(s.ns), asHelm3)
	s.mustKubectl(t, "", "-n", s.ns, "set", "image", all, "--all", "web=app:3")
	s.wantOnlyANewImage(t, cases, before)
	if !observe(s.update(t, unconnected)).held() {
		t.Errorf("the label has released a Deployment without variables: %s", show(unconnected))
	}

	s.startControllers(t)
	for _, c := range cases {
		if w := s.awaitWorkload(t, c.object(s.ns), radapp.ReasonReady); w.bypassesHold() {
			t.Errorf("the controller has left the label on %s", c.name)
		}
	}
}

func TestHoldThatKubectlBeginsIsPausedUntilHelmOrTheControllerWrites(t *testing.T) {
	t.Parallel()
	if cluster(t).NeedsWebhook(t) {
		t.Skip("on this Kubernetes, the webhook stops with the controller and so begins no hold without it: run `make test COMPILE=1`")
	}
	s := start(t)
	d := s.deployment(inHelmRelease()...)
	s.create(t, s.recipe("db"), d)
	for _, write := range []func(){func() { s.update(t, d, image("2")) }, func() { s.startControllers(t) }} {
		s.startControllers(t)
		s.awaitRolledOut(t, s.awaitReady(t, s.update(t, d, connect("redis", "db"))))
		s.stop()
		s.awaitRolledOut(t, d)

		s.mustKubectl(t, "", "-n", s.ns, "annotate", "--overwrite", "deployment/web", radapp.AnnotationConnection+"redis=missing")
		for n := range 2 {
			s.mustKubectl(t, "", "-n", s.ns, "scale", "deployment/web", fmt.Sprint("--replicas=", n))
			wait.Until(t, fmt.Sprint(n, " pods"), func() bool { return len(s.pods(t)) == n })
		}

		write()
		s.awaitDeployment(t, d, "a hold without a pause", func(d *appsv1.Deployment) bool { return !d.Spec.Paused && observe(d).held() })
	}
}

func TestImageAwaitsApprovalUnlessTheLabelSkipsItAndSaysSo(t *testing.T) {
	t.Parallel()
	s := prepare(t)
	var skipped atomic.Int64
	s.now = func() time.Time { return time.Now().Add(time.Duration(skipped.Load())) }
	s.startControllers(t)
	d := s.deployment(inHelmRelease()...)
	s.create(t, s.recipe("db"), d)
	s.awaitRolledOut(t, s.awaitReady(t, d))

	s.server.Put(servertest.EnvironmentID("default"), servertest.APIVersion,
		`{"properties":{"compute":{"kind":"kubernetes","namespace":"radial-test"},"allowedNamespaces":["*"],"approval":"All"}}`)
	s.awaitStillHeld(t, s.update(t, d, image("2")), radapp.ReasonWaitingForApproval)

	label := func() { s.merge(t, d, `{"metadata":{"labels":{"`+radapp.LabelBypassHold+`":"true"}}}`) }
	unlabeled := func(d *appsv1.Deployment) bool { return !observe(d).bypassesHold() && !observe(d).held() }
	awaitEvents := func(reason string, n int) {
		wait.Until(t, "the event "+reason, func() bool { return countReason(s.events(t, d.Name), reason) >= n })
	}
	label()
	awaitEvents(radapp.EventApprovalSkipped, 1)
	if d = s.awaitRolledOut(t, d); !observe(d).bypassesHold() {
		t.Fatalf("the label is gone before the next change: %s", show(d))
	}
	s.awaitDeployment(t, s.update(t, d, image("3")), "no label after a change", unlabeled)
	awaitEvents(radapp.EventApprovalSkipped, 2)

	// A restart does not prolong an unused label.
	s.awaitReason(t, d, radapp.ReasonWaitingForApproval)
	label()
	awaitEvents(radapp.EventHoldBypassed, 2)
	skipped.Store(int64(maxBypass))
	s.startControllers(t)
	s.awaitDeployment(t, d, "no label after its time", unlabeled)
}

func TestPrintedCommandEndsTheHoldOfEveryKindWithoutTheController(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.create(t, s.recipe("db"))
	cases, before := s.applyEveryHold(t)
	s.stop()

	s.mustKubectl(t, "", "-n", s.ns, "set", "image", "deployments,statefulsets,daemonsets,cronjobs", "--all", "web=app:2")
	for _, c := range cases {
		o := c.object(s.ns)
		must(t, s.user.Get(t.Context(), kube.ObjectKeyFromObject(o), o))
		command := diagnose.BypassCommand(c.kind.row.FromTyped(o))
		s.mustKubectl(t, "", strings.Fields(strings.ReplaceAll(command, "'", ""))[1:]...)
	}
	s.wantOnlyANewImage(t, cases, before)
}
