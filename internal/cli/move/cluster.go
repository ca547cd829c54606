package move

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
	"github.com/radial-project/radial/internal/core/workload"
)

const (
	fieldManager = "radial-team"
	// answerTimeout is how long the controller may take to begin a move.
	answerTimeout = time.Minute
)

// ErrNoAnswer means that the controller does not run, or does not know moves.
var ErrNoAnswer = errors.New("the controller has not begun the move: check with radial doctor that it is running, and has this version")

// Cluster reads and moves the objects of one namespace, with the user's permissions.
type Cluster struct {
	Client    dynamic.Interface
	Namespace string
	// Report shows each reason for waiting.
	Report func(reason string)
}

func (c Cluster) objects(kind string) dynamic.NamespaceableResourceInterface {
	if k := workload.KindNamed(kind); k != nil {
		return c.Client.Resource(k.GroupVersionResource())
	}
	return c.Client.Resource(radapp.GroupVersion.WithResource("recipes"))
}

// List returns the Recipes and the adopted workloads of the namespace. If others may connect to a Recipe that could move, it also
// returns the workloads of all other namespaces.
func (c Cluster) List(ctx context.Context) (all []Object, _ error) {
	recipes, err := c.objects(KindRecipe).Namespace(c.Namespace).List(ctx, metav1.ListOptions{})
	if apierrors.IsNotFound(err) { // The cluster has no controller yet.
		return nil, nil
	} else if err != nil {
		return nil, err
	}

	scope := c.Namespace
	for _, item := range recipes.Items {
		var r radapp.Recipe
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(item.Object, &r); err != nil {
			return nil, fmt.Errorf("cannot decode Recipe %s: %w", item.GetName(), err)
		}
		o := OfRecipe(&r)
		if o.Obstacle == "" && len(r.Spec.AllowedNamespaces) > 0 {
			scope = metav1.NamespaceAll
		}
		all = append(all, o)
	}

	for _, kind := range workload.Kinds {
		list, err := c.objects(kind.Name).Namespace(scope).List(ctx, metav1.ListOptions{})
		if err != nil {
			return nil, err
		}
		for i := range list.Items {
			if o, ok := OfWorkload(workload.Of(&list.Items[i])); ok {
				all = append(all, o)
			}
		}
	}
	return all, nil
}

// Request asks the controller to move an object. The move goes on if the caller ends.
func (c Cluster) Request(ctx context.Context, o Object, environment core.ID) error {
	return c.annotate(ctx, o, team.EnvironmentReference(environment))
}

// Withdraw takes back a request unless the controller has begun the move, so that a later start or upgrade of the controller moves nothing.
func (c Cluster) Withdraw(ctx context.Context, o Object, environment core.ID) error {
	u, err := c.objects(o.Kind).Namespace(c.Namespace).Get(ctx, o.Name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return err
	}

	if p, _ := progressOf(u, environment); p.begun { // A move that has failed has not begun.
		return nil
	}
	return c.annotate(ctx, o, nil)
}

// annotate removes the annotation if the value is nil. An object that is gone needs no move.
func (c Cluster) annotate(ctx context.Context, o Object, value any) error {
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"annotations": map[string]any{workload.AnnotationMoveTo: value}}})
	if err != nil {
		return err
	}

	options := metav1.PatchOptions{FieldManager: fieldManager}
	_, err = c.objects(o.Kind).Namespace(c.Namespace).Patch(ctx, o.Name, types.MergePatchType, patch, options)
	if apierrors.IsNotFound(err) {
		return nil
	}
	return err
}

// Finish waits until an object is in the environment, and then withdraws the request.
func (c Cluster) Finish(ctx context.Context, o Object, environment core.ID) error {
	objects := c.objects(o.Kind).Namespace(c.Namespace)
	if _, err := objects.Get(ctx, o.Name, metav1.GetOptions{}); apierrors.IsNotFound(err) {
		return nil
	}

	watching, end := context.WithCancelCause(ctx)
	defer end(nil)
	unanswered := time.AfterFunc(answerTimeout, func() { end(ErrNoAnswer) })
	defer unanswered.Stop()

	err := setup.WatchObject(watching, objects, o.Name, func(event watch.EventType, u *unstructured.Unstructured) (bool, error) {
		if event == watch.Deleted {
			return true, nil
		}
		p, err := progressOf(u, environment)
		if p.begun {
			unanswered.Stop()
		}
		if p.waitsFor != "" {
			c.Report(o.String() + ": " + p.waitsFor)
		}
		return p.done, err
	})
	switch {
	case err == nil:
		return c.annotate(ctx, o, nil)
	case ctx.Err() != nil:
		return ctx.Err()
	case watching.Err() != nil:
		return ErrNoAnswer
	}
	return err
}

// progress is the state of a move. waitsFor is set while it needs a person or the server.
type progress struct {
	begun, done bool
	waitsFor    string
}

// progressOf returns an error if the move has failed.
func progressOf(u *unstructured.Unstructured, environment core.ID) (progress, error) {
	if w := workload.Of(u); w != nil {
		status := radapp.ParseDeploymentStatus(w.Annotations)
		if status.ObservedHash != radapp.ObservedHash(w.Annotations, w.Template()) {
			return progress{}, nil
		}
		return judge(status.Conditions, strings.EqualFold(status.Environment, environment.String()))
	}

	var r radapp.Recipe
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, &r); err != nil {
		return progress{}, err
	}
	resource, _ := core.ParseID(r.Status.Resource) // An invalid id is in no group.
	arrived := strings.EqualFold(r.Status.Environment, environment.String()) && strings.EqualFold(resource.Scope().String(), r.Status.Scope)
	return judge(r.Status.Conditions, arrived)
}

// judge reads the conditions of an object whose status does or does not name the new environment.
func judge(conditions []metav1.Condition, arrived bool) (progress, error) {
	ready := meta.FindStatusCondition(conditions, radapp.ConditionReady)
	switch {
	case ready == nil:
		return progress{}, nil
	case ready.Status == metav1.ConditionTrue:
		return progress{begun: arrived, done: arrived}, nil
	}

	switch ready.Reason {
	case radapp.ReasonProvisioning, radapp.ReasonUpdating:
		return progress{begun: arrived}, nil
	case radapp.ReasonWaitingForApproval, radapp.ReasonServerUnavailable:
		return progress{begun: true, waitsFor: ready.Message}, nil
	}
	return progress{}, fmt.Errorf("%s: %s", ready.Reason, ready.Message)
}
