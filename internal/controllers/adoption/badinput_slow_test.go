//go:build integration && slow

package adoption

import (
	"context"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func connectionSecret(w *Snapshot) string {
	if w.kind == jobKind {
		return w.containers[0].jobSecret()
	}
	return w.secrets[0]
}

// variables returns the connection variables of a workload's first container, or none if its Secret is missing.
func (s *system) variables(t *testing.T, w *Snapshot) map[string]string {
	var secret corev1.Secret
	must(t, kube.IgnoreNotFound(s.user.Get(t.Context(), kube.ObjectKey{Namespace: s.ns, Name: connectionSecret(w)}, &secret)))
	got := map[string]string{}
	for name, value := range secret.Data {
		if w.kind == jobKind || slices.ContainsFunc(w.containers[0].Env, func(e corev1.EnvVar) bool { return secretRef(e).Key == name }) {
			got[name] = string(value)
		}
	}
	return got
}

func TestEveryKindSurvivesAQuotaAndADeletedSecret(t *testing.T) {
	t.Parallel()
	s := start(t)
	quota := s.applyYAML(t, s.ns, `{apiVersion: v1, kind: ResourceQuota, metadata: {name: none}, spec: {hard: {secrets: "0"}}}`)
	wait.Until(t, "the quota", func() bool {
		return s.user.Create(t.Context(), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: s.ns, Name: "probe"}}, kube.DryRunAll) != nil
	})
	s.create(t, append(s.everyKind(t), s.recipe("db"))...)
	for _, o := range s.everyKind(t) {
		w := s.awaitWorkload(t, o, radapp.ReasonWriteFailed)
		if m := parseStatus(w).ready().Message; !strings.Contains(m, "quota") || w.pause != pausedByHold {
			t.Errorf("%s is %s with the message %q, want the quota", w.Name, w.pause, m)
		}
	}
	must(t, s.user.Delete(t.Context(), quota))
	var connected []*Snapshot
	for _, o := range s.everyKind(t) {
		w := s.awaitWorkload(t, o, radapp.ReasonReady)
		must(t, s.user.Delete(t.Context(), s.secret(t, connectionSecret(w))))
		connected = append(connected, w)
	}
	for _, w := range connected {
		wait.Until(t, "the Secret of "+w.Name, func() bool { return len(s.variables(t, w)) > 0 })
		s.wantConnected(t, w)
	}
}

// The test is not parallel, because it changes the webhook's configuration.
func TestEveryKindSurvivesAWebhookOutage(t *testing.T) {
	if !clustertest.Start(t).NeedsWebhook(t) {
		t.Skip("needs the webhook; set RADIAL_TEST_CLUSTER=older")
	}
	s := start(t)
	configurations := kubernetes.NewForConfigOrDie(s.Config).AdmissionregistrationV1().MutatingWebhookConfigurations()
	original, err := configurations.Get(t.Context(), installation.Holding, metav1.GetOptions{})
	must(t, err)
	configure := func(url, policy string, want func(held bool, err error) bool) {
		_, err := configurations.Patch(t.Context(), installation.Holding, types.JSONPatchType, marshal([]op{
			{Op: "add", Path: "/webhooks/0/clientConfig/url", Value: url}, {Op: "add", Path: "/webhooks/0/failurePolicy", Value: policy},
		}), metav1.PatchOptions{})
		must(t, err)
		wait.Until(t, "the webhook's configuration", func() bool {
			d := s.deployment(unpaused()...)
			err := s.user.Create(t.Context(), d, kube.DryRunAll)
			return want(d.Spec.Paused, err)
		})
	}
	defer configure(*original.Webhooks[0].ClientConfig.URL, "Fail", func(held bool, _ error) bool { return held })
	s.create(t, s.everyKind(t)...)

	down := clustertest.RejectingURL(t)
	configure(down, "Fail", func(_ bool, err error) bool { return err != nil })
	s.create(t, s.recipe("db"))
	for _, o := range s.everyKind(t) {
		s.wantConnected(t, s.awaitWorkload(t, o, radapp.ReasonReady))
		s.merge(t, o, `{"metadata":{"labels":{"team":"a"}}}`)
		connect := kube.RawPatch(types.MergePatchType, []byte(`{"metadata":{"annotations":{"radapp.io/connection-more":"db"}}}`))
		if err := s.user.Patch(t.Context(), o, connect); err == nil || !strings.Contains(err.Error(), installation.Holding) {
			t.Errorf("a new connection of %s: got %v, want an error that names the webhook", o.GetName(), err)
		}
		must(t, s.user.Delete(t.Context(), o, kube.PropagationPolicy(metav1.DeletePropagationBackground)))
		s.awaitGone(t, o, observe(o).kind.newList())
	}

	configure(down, "Ignore", func(_ bool, err error) bool { return err == nil })
	for _, o := range s.everyKind(t) {
		o.SetName(o.GetName() + "-late")
		s.create(t, o)
		if observe(o).kind == jobKind {
			s.awaitWorkload(t, o, radapp.ReasonJobImmutable)
		} else {
			s.wantConnected(t, s.awaitWorkload(t, o, radapp.ReasonReady))
		}
	}
}

func TestEveryKindSurvivesAnnotationsNearTheLimit(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.create(t, s.recipe("db"))
	for _, o := range s.everyKind(t) {
		o.GetAnnotations()["notes"] = strings.Repeat("x", 256<<10-240)
		s.create(t, o)
		o = await(t, s.user, observe(o).kind.newList(), kube.ObjectKeyFromObject(o), "a release", func(o kube.Object) bool {
			w := observe(o)
			return !w.marked && (w.kind == jobKind || w.dataHash != "")
		})
		s.wantConnected(t, observe(o))
		must(t, s.user.Delete(t.Context(), o))
		s.awaitNoResource(t, containerID(s.group(), o.GetName()), containerVersion)
	}
}

func TestEveryKindSurvivesAMutatorOfSecretReferences(t *testing.T) {
	t.Parallel()
	s := start(t)
	configuration := s.completeSecretReferences(t)
	s.create(t, s.recipe("db"))
	for range 2 {
		s.writes.reset()
		for _, k := range kinds {
			w := s.applyWorkload(t, k, "", plainPod, radapp.ReasonReady)
			s.wantConnected(t, w)
			if template := string(marshal(w.template)); !strings.Contains(template, `"optional":false`) {
				t.Errorf("%s lacks the mutation: %s", w.Name, template)
			}
		}
	}
	s.wantNoRollout(t)
	must(t, s.user.Delete(t.Context(), configuration))
}

func TestEveryKindSurvivesAValueThatNoProcessAccepts(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.server.Recipes.OnExecute(func(ctx context.Context, r recipe.Request) (recipe.Result, error) {
		result, err := s.recipes.Execute(ctx, r)
		result.Secrets["blob"] = strings.Repeat("x", 200<<10)
		return result, err
	})
	s.create(t, append(s.everyKind(t), s.recipe("db"))...)
	for _, o := range s.everyKind(t) {
		w := s.awaitWorkload(t, o, radapp.ReasonReady)
		s.wantConnected(t, w)
		c := meta.FindStatusCondition(parseStatus(w).Conditions, radapp.ConditionVariablesSkipped)
		if c == nil || !strings.Contains(c.Message, "REDIS_BLOB") {
			t.Errorf("%s has the condition %v, want one that names the variable", w.Name, c)
		}
	}
}
