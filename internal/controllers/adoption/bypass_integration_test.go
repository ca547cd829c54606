//go:build integration

package adoption

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestBypassLabelEndsTheHoldOfEveryKindAndKeepsItsVariables(t *testing.T) {
	t.Parallel()
	if cluster(t).NeedsWebhook(t) {
		t.Skip("on this Kubernetes, the label skips the webhook and so ends no earlier hold: run `make test COMPILE=1`")
	}
	s := start(t)
	s.create(t, s.recipe("db"))
	cases := []strategy{
		{kind: deploymentKind, name: "plain"}, {kind: deploymentKind, name: "helm", spec: "strategy: {type: Recreate},"},
		strategies[1], strategies[3], {kind: cronJobKind, name: "cron"},
	}
	before := map[string]specFields{}
	for _, c := range cases {
		manifest := c.manifest(plainPod)
		if c.name == "helm" {
			manifest = strings.Replace(manifest, "redis: db", "redis: db, "+annotationHelmRelease+": app", 1)
		}
		s.applyYAML(t, s.ns, manifest)
		before[c.name] = fieldsOf(s.awaitWorkload(t, c.object(s.ns), radapp.ReasonReady).object)
	}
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
	for _, c := range cases {
		o := c.object(s.ns)
		must(t, s.user.Get(t.Context(), kube.ObjectKeyFromObject(o), o))
		changes := slices.DeleteFunc(fieldsOf(o).differences(before[c.name]), func(p string) bool { return !strings.HasPrefix(p, "/spec/") })
		if len(changes) != 1 || !strings.HasSuffix(changes[0], "/image") || observe(o).marked {
			t.Errorf("%s has the changes %v and the annotations %v, want only a new image", c.name, changes, o.GetAnnotations())
		}
	}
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
