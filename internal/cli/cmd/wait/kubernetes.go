package wait

import (
	"context"
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// waitObject watches a Kubernetes object until check finds it ready or fails. In the meantime it reports each
// reason for waiting.
func waitObject[T any](ctx context.Context, k *cmdutil.KubernetesFlags, gvr schema.GroupVersionResource, kind, name string,
	check func(*T) (done bool, reason string, err error), report func(object *T, reason string),
) (w waitResult, err error) {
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
	objects := dyn.Resource(gvr).Namespace(namespace)
	if _, err := objects.Get(ctx, name, metav1.GetOptions{}); err != nil {
		if apierrors.IsNotFound(err) {
			return w, core.Errorf(core.CodeNotFound, "%s %s/%s does not exist in cluster %s (use -n to select another namespace)",
				kind, namespace, name, clients.Config.Host)
		}
		return w, fmt.Errorf("cannot read %s %s/%s: %w", kind, namespace, name, err)
	}
	w = waitResult{Name: fmt.Sprintf("%s %s/%s", kind, namespace, name), State: "Ready"}
	err = setup.WatchObject(ctx, objects, name, func(event watch.EventType, u *unstructured.Unstructured) (bool, error) {
		if event == watch.Deleted {
			return false, core.Errorf(core.CodeNotFound, "%s %s/%s was deleted", kind, namespace, name)
		}
		object := new(T)
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, object); err != nil {
			return false, fmt.Errorf("cannot decode %s %s/%s: %w", kind, namespace, name, err)
		}
		done, reason, err := check(object)
		if err != nil {
			return false, fmt.Errorf("%s: %w", w.Name, err)
		}
		w.Message = reason
		if !done {
			report(object, w.Name+": "+reason)
		}
		return done, nil
	})
	if ctx.Err() != nil && !errors.As(err, new(*core.Error)) {
		return w, ctx.Err() // watchtools replaces the context's error with its own.
	}
	return w, err
}

// ForRecipe waits until a Recipe in the selected namespace is ready, as radial wait does.
func ForRecipe(ctx context.Context, f *cmdutil.Factory, k *cmdutil.KubernetesFlags, name string) error {
	_, err := waitRecipe(ctx, f, k, name)
	return err
}

func waitRecipe(ctx context.Context, f *cmdutil.Factory, k *cmdutil.KubernetesFlags, name string) (waitResult, error) {
	log := waitReporter{factory: f}
	defer log.stop()
	return waitObject(ctx, k, cmdutil.RecipesGVR, "Recipe", name, recipeProgress, func(r *radapp.Recipe, reason string) {
		operation := ""
		if op := r.Status.Operation; op != nil {
			operation = client.OperationName(op.ResumeToken)
		}
		log.follow(ctx, reason, operation)
	})
}

// recipeProgress reports whether a Recipe is ready, and why. It returns an error if the Recipe cannot become
// ready without intervention.
func recipeProgress(r *radapp.Recipe) (done bool, reason string, err error) {
	ready := meta.FindStatusCondition(r.Status.Conditions, radapp.ConditionReady)
	switch {
	case r.DeletionTimestamp != nil:
		return false, "", core.Errorf(core.CodeConflict, "it is being deleted")
	case ready == nil || r.Status.ObservedGeneration != r.Generation:
		return false, "the controller has not seen it yet; is a radial-controller running for this cluster?", nil
	case ready.Status == metav1.ConditionTrue:
		return true, ready.Message, nil
	}
	if c := meta.FindStatusCondition(r.Status.Conditions, radapp.ConditionStalled); c != nil && c.Status == metav1.ConditionTrue {
		return false, "", core.Errorf(core.CodeConflict, "%s: %s", c.Reason, c.Message)
	}
	return false, ready.Reason + ": " + ready.Message, nil
}
