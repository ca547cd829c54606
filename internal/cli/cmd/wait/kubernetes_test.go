package wait

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/radapp"
)

// Each reason for waiting has its own message, and problems that need intervention fail the wait.
func TestDeploymentProgressDistinguishesWaitingFromFailure(t *testing.T) {
	done := func() *appsv1.Deployment {
		d := &appsv1.Deployment{
			ObjectMeta: metav1.ObjectMeta{
				Namespace: "shop", Name: "web", Generation: 3, Annotations: map[string]string{"radapp.io/connection-redis": "db"},
			},
		}
		d.Status = appsv1.DeploymentStatus{ObservedGeneration: 3, Replicas: 1, UpdatedReplicas: 1, AvailableReplicas: 1}
		return d
	}
	// setStatus writes the status that the controller would write for the current d.
	setStatus := func(d *appsv1.Deployment, phrase radapp.Phrase, ready metav1.ConditionStatus, reason, message string) {
		raw, err := json.Marshal(radapp.DeploymentStatus{
			ObservedHash: radapp.ObservedHash(d.Annotations, d.Spec.Template), Phrase: phrase,
			Conditions: []metav1.Condition{{Type: radapp.ConditionReady, Status: ready, Reason: reason, Message: message}},
		})
		if err != nil {
			t.Fatal(err)
		}
		d.Annotations[radapp.AnnotationStatus] = string(raw)
	}
	good := func(d *appsv1.Deployment) {
		setStatus(d, radapp.PhraseReady, metav1.ConditionTrue, "Ready", "up to date")
	}

	for name, c := range map[string]struct {
		change  func(*appsv1.Deployment)
		done    bool
		reason  string // substring of the expected reason
		wantErr string // substring of the expected error
	}{
		"ready":        {change: good, done: true, reason: "up to date"},
		"not seen yet": {change: func(*appsv1.Deployment) {}, reason: "is a radial-controller running"},
		"changed since it was observed": {change: func(d *appsv1.Deployment) {
			good(d)
			d.Spec.Template.Labels = map[string]string{"new": "yes"}
		}, reason: "has not seen its latest version"},
		"status is not valid JSON": {change: func(d *appsv1.Deployment) {
			d.Annotations[radapp.AnnotationStatus] = "{"
		}, reason: "has not seen it"},
		"waits for a Recipe": {change: func(d *appsv1.Deployment) {
			setStatus(d, radapp.PhraseWaiting, metav1.ConditionFalse, "RecipeNotFound", "no Recipe db")
			d.Spec.Paused, d.Annotations[radapp.AnnotationHeld] = true, "x"
		}, reason: "RecipeNotFound: no Recipe db"},
		"failed": {change: func(d *appsv1.Deployment) {
			setStatus(d, radapp.PhraseFailed, metav1.ConditionFalse, "EnvironmentRefused", "request access")
		}, wantErr: "EnvironmentRefused: request access"},
		"still held": {change: func(d *appsv1.Deployment) {
			good(d)
			d.Spec.Paused, d.Annotations[radapp.AnnotationHeld] = true, "x"
		}, reason: "about to be released"},
		"paused by its user": {change: func(d *appsv1.Deployment) {
			setStatus(d, radapp.PhraseReady, metav1.ConditionTrue, "PausedByUser", "resume it")
			d.Spec.Paused = true
		}, wantErr: "PausedByUser: resume it"},
		"not adopted": {change: func(d *appsv1.Deployment) { d.Annotations = nil }, wantErr: "radapp.io/enabled"},
		"opted out":   {change: func(d *appsv1.Deployment) { d.Annotations[radapp.AnnotationEnabled] = "False" }, wantErr: "not adopted"},
		"only a misspelled annotation": {change: func(d *appsv1.Deployment) {
			d.Annotations = map[string]string{"radapp.io/conection-redis": "db"}
			setStatus(d, radapp.PhraseFailed, metav1.ConditionFalse, "UnknownAnnotation", "did you mean")
		}, wantErr: "UnknownAnnotation: did you mean"},
		"being deleted": {change: func(d *appsv1.Deployment) {
			good(d)
			d.DeletionTimestamp = &metav1.Time{Time: time.Unix(1, 0)}
		}, wantErr: "being deleted"},
		"stale rollout status": {change: func(d *appsv1.Deployment) { good(d); d.Status.ObservedGeneration = 2 }, reason: "rolling out"},
		"old pods left":        {change: func(d *appsv1.Deployment) { good(d); d.Status.Replicas = 2 }, reason: "rolling out"},
		"not available": {change: func(d *appsv1.Deployment) { good(d); d.Status.AvailableReplicas = 0 },
			reason: "1 of 1 pods updated, 0 available"},
		"stuck": {change: func(d *appsv1.Deployment) {
			good(d)
			d.Status.AvailableReplicas = 0
			d.Status.Conditions = []appsv1.DeploymentCondition{
				{Type: appsv1.DeploymentProgressing, Status: corev1.ConditionFalse, Reason: "ProgressDeadlineExceeded", Message: "took too long"},
			}
		}, wantErr: "took too long"},
	} {
		t.Run(name, func(t *testing.T) {
			d := done()
			c.change(d)
			got, reason, err := deploymentProgress(d)
			switch {
			case c.wantErr != "":
				if err == nil || !strings.Contains(err.Error(), c.wantErr) {
					t.Errorf("error %v, want %q", err, c.wantErr)
				}
			case err != nil || got != c.done || !strings.Contains(reason, c.reason):
				t.Errorf("got %t, %q, %v; want %t, %q", got, reason, err, c.done, c.reason)
			}
		})
	}
}

func TestRecipeProgressDistinguishesWaitingFromFailure(t *testing.T) {
	recipe := func(conditions ...metav1.Condition) *radapp.Recipe {
		r := &radapp.Recipe{ObjectMeta: metav1.ObjectMeta{Generation: 2}}
		r.Status.ObservedGeneration, r.Status.Conditions = 2, conditions
		return r
	}
	condition := func(kind string, status metav1.ConditionStatus, message string) metav1.Condition {
		return metav1.Condition{Type: kind, Status: status, Reason: "Because", Message: message}
	}
	old := recipe(condition("Ready", metav1.ConditionTrue, "stale"))
	old.Generation = 3
	for name, c := range map[string]struct {
		r       *radapp.Recipe
		done    bool
		reason  string
		wantErr string
	}{
		"ready":             {r: recipe(condition("Ready", metav1.ConditionTrue, "there")), done: true, reason: "there"},
		"stale status":      {r: old, reason: "not seen it"},
		"no conditions yet": {r: recipe(), reason: "not seen it"},
		"provisioning": {r: recipe(condition("Ready", metav1.ConditionFalse, "on its way"),
			condition("Reconciling", metav1.ConditionTrue, "")), reason: "Because: on its way"},
		"stalled": {r: recipe(condition("Ready", metav1.ConditionFalse, "x"),
			condition("Stalled", metav1.ConditionTrue, "wrong spec")), wantErr: "Because: wrong spec"},
	} {
		got, reason, err := recipeProgress(c.r)
		if c.wantErr != "" {
			if err == nil || !strings.Contains(err.Error(), c.wantErr) {
				t.Errorf("%s: error %v, want %q", name, err, c.wantErr)
			}
		} else if err != nil || got != c.done || !strings.Contains(reason, c.reason) {
			t.Errorf("%s: got %t, %q, %v; want %t, %q", name, got, reason, err, c.done, c.reason)
		}
	}
}
