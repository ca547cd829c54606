package await

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

// objectWait is the wait for one Kubernetes object.
type objectWait[T any] struct {
	gvr        schema.GroupVersionResource
	kind, name string
	// check returns whether the object is ready, and why. An error ends the wait, and a [refusal] does so after the time to settle.
	check  func(*T) (done bool, reason string, err error)
	settle time.Duration
	// report shows each reason for waiting.
	report func(object *T, title, reason string)
	// warning, if set, returns the warning for an object that is ready.
	warning func(*T) string
}

// run watches the object until it is ready or has failed.
func (o objectWait[T]) run(ctx context.Context, term *ui.Terminal, k *cmdutil.KubernetesFlags) (w waitResult, err error) {
	clients, err := k.Clients("watch")
	if err != nil {
		return w, err
	}
	namespace, err := k.SelectedNamespace()
	if err != nil {
		return w, err
	}
	dyn, err := clients.Dynamic()
	if err != nil {
		return w, err
	}
	objects, kind, name := dyn.Resource(o.gvr).Namespace(namespace), o.kind, o.name
	if _, err := objects.Get(ctx, name, metav1.GetOptions{}); err != nil {
		if apierrors.IsNotFound(err) {
			return w, core.Errorf(core.CodeNotFound, "%s %s/%s does not exist in cluster %s (use -n to select another namespace)",
				kind, namespace, name, clients.Config.Host)
		}
		return w, fmt.Errorf("cannot read %s %s/%s: %w", kind, namespace, name, err)
	}
	return o.watch(ctx, term, objects, fmt.Sprintf("%s %s/%s", kind, namespace, name))
}

func (o objectWait[T]) watch(ctx context.Context, term *ui.Terminal, objects dynamic.ResourceInterface, title string) (waitResult, error) {
	w := waitResult{Name: title, State: "Ready"}
	watching, end := context.WithCancelCause(ctx)
	defer end(nil)
	var lasting patience
	defer lasting.observe("", 0, nil)
	err := setup.WatchObject(watching, objects, o.name, func(event watch.EventType, u *unstructured.Unstructured) (bool, error) {
		if event == watch.Deleted {
			return false, core.Errorf(core.CodeNotFound, "%s was deleted", title)
		}
		object := new(T)
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, object); err != nil {
			return false, fmt.Errorf("cannot decode %s: %w", title, err)
		}
		done, reason, err := o.check(object)
		switch {
		case isRefusal(err):
			lasting.observe(err.Error(), settleWithin(ctx, o.settle), func() { end(fmt.Errorf("%s: %w", title, err)) })
			return false, nil
		case err != nil:
			return false, fmt.Errorf("%s: %w", title, err)
		case reason == unseen:
			if lasting.observe(reason, doubtAfter, func() { term.ReportWaiting(title + ": " + unseen + doubt) }) {
				o.report(object, title, reason)
			}
			return false, nil
		default:
			lasting.observe(reason, 0, nil)
		}
		if w.Message = reason; !done {
			o.report(object, title, reason)
		} else if o.warning != nil {
			w.Warning = o.warning(object)
		}
		return done, nil
	})
	if err != nil && watching.Err() != nil && !errors.As(err, new(*core.Error)) {
		if cause := context.Cause(watching); isRefusal(cause) {
			return w, cause
		}
		return w, ctx.Err() // watchtools replaces the context's error with its own.
	}
	return w, err
}

// Recipe waits until a Recipe in the selected namespace is ready, as radial wait does.
func Recipe(ctx context.Context, f *cmdutil.Factory, k *cmdutil.KubernetesFlags, name string) error {
	_, err := waitRecipe(ctx, f, k, name, DefaultSettle)
	return err
}

func waitRecipe(ctx context.Context, f *cmdutil.Factory, k *cmdutil.KubernetesFlags, name string, settle time.Duration,
) (waitResult, error) {
	log := waitReporter{factory: f}
	defer log.stop()
	return objectWait[radapp.Recipe]{
		gvr: cmdutil.RecipesGVR, kind: "Recipe", name: name, check: recipeProgress, settle: settle, warning: recipeWarning,
		report: func(r *radapp.Recipe, title, reason string) { log.followRecipe(ctx, title, r, reason) },
	}.run(ctx, f.Term, k)
}

func recipeWarning(r *radapp.Recipe) string {
	kinds := []string{
		radapp.ConditionWaitingForRestore, radapp.ConditionPVCTerminating, radapp.ConditionNoVolume, radapp.ConditionRecipeWarning,
	}
	for _, kind := range kinds {
		if c := meta.FindStatusCondition(r.Status.Conditions, kind); c != nil {
			return c.Message
		}
	}

	// The condition lasts as long as the data, but after a day it surprises nobody.
	returned := meta.FindStatusCondition(r.Status.Conditions, radapp.ConditionDataReturned)
	if returned != nil && time.Since(returned.LastTransitionTime.Time) < 24*time.Hour {
		return returned.Message
	}
	return ""
}

// recipeProgress reports whether a Recipe is ready, and why. It returns an error if the Recipe cannot become
// ready without intervention.
func recipeProgress(r *radapp.Recipe) (done bool, reason string, err error) {
	ready := meta.FindStatusCondition(r.Status.Conditions, radapp.ConditionReady)
	switch {
	case r.DeletionTimestamp != nil:
		return false, "", core.Errorf(core.CodeConflict, "it is being deleted")
	case ready == nil || r.Status.ObservedGeneration != r.Generation:
		return false, unseen, nil
	case ready.Status == metav1.ConditionTrue:
		return true, ready.Message, nil
	}
	if c := meta.FindStatusCondition(r.Status.Conditions, radapp.ConditionStalled); c != nil && c.Status == metav1.ConditionTrue {
		err := core.Errorf(core.CodeConflict, "%s: %s", c.Reason, strings.TrimPrefix(c.Message, c.Reason+": "))
		if r.WaitsToStartEmpty() { // The controller may not have seen a consent yet.
			return false, "", refusal{err}
		}
		return false, "", err
	}
	if isRefused(r, ready) {
		return false, "", refusal{core.Errorf(core.CodeConflict, "%s: %s", ready.Reason, ready.Message)}
	}
	return false, ready.Message, nil
}

// isRefused reports whether the Ready condition of a Recipe says that a retry of the same request cannot succeed.
func isRefused(r *radapp.Recipe, ready *metav1.Condition) bool {
	switch ready.Reason {
	case radapp.ReasonEnvironmentRefused, radapp.ReasonEnvironmentNotFound, radapp.ReasonRecipeNotFound, radapp.ReasonTypeNotFound:
		return true
	case radapp.ReasonProvisioningFailed:
		p := r.Status.Pairing
		return p != nil && p.Failure != nil && p.Failure.Permanent
	}
	return false
}
