package await

import (
	"context"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

// waitWorkload waits until an adopted workload is ready.
func waitWorkload(ctx context.Context, f *cmdutil.Factory, o *Options, kind *workload.Kind, name string) (waitResult, error) {
	log := waitReporter{factory: f}
	defer log.stop()
	return objectWait[unstructured.Unstructured]{
		gvr: kind.GroupVersionResource(), kind: kind.Name, name: name, settle: o.Settle,
		check: func(u *unstructured.Unstructured) (bool, string, error) {
			done, reason, err := workloadProgress(u)
			if err == nil && !done && waitsInVain(ctx, &o.Cluster, workload.Of(u)) {
				err = refusal{core.Errorf(core.CodeConflict, "%s: %s", workload.Of(u).Assess().Reason, reason)}
			}
			return done, reason, err
		},
		report: func(u *unstructured.Unstructured, title, reason string) {
			log.followWorkload(ctx, &o.Cluster, title, workload.Of(u), reason)
		},
	}.run(ctx, f.Term, &o.Cluster)
}

// waitsInVain reports whether a workload is held for a Recipe that cannot become ready without intervention. A Recipe that the user
// cannot read may still become ready.
func waitsInVain(ctx context.Context, k *cmdutil.KubernetesFlags, w *workload.Workload) bool {
	return slices.ContainsFunc(w.Assess().Blockers, func(b workload.Blocker) bool {
		r, err := readRecipe(ctx, k, b.Key(w.GetNamespace()))
		if err != nil || r.DeletionTimestamp != nil { // A successor of the same name may follow.
			return false
		}
		_, _, err = recipeProgress(r)
		return err != nil
	})
}

func recipesIn(k *cmdutil.KubernetesFlags, namespace string) (dynamic.ResourceInterface, error) {
	clients, err := k.Clients("watch")
	if err != nil {
		return nil, err
	}
	dyn, err := clients.Dynamic()
	if err != nil {
		return nil, err
	}
	return dyn.Resource(cmdutil.RecipesGVR).Namespace(namespace), nil
}

func readRecipe(ctx context.Context, k *cmdutil.KubernetesFlags, key types.NamespacedName) (*radapp.Recipe, error) {
	recipes, err := recipesIn(k, key.Namespace)
	if err != nil {
		return nil, err
	}
	u, err := recipes.Get(ctx, key.Name, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	r := new(radapp.Recipe)
	return r, runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, r)
}

func waitFailure(format string, args ...any) (bool, string, error) {
	return false, "", core.Errorf(core.CodeConflict, format, args...)
}

// workloadProgress reports whether a workload is ready, and why. It returns an error if the workload is not adopted or
// cannot become ready without intervention. It quotes the controller's condition, which the user can read anyway.
func workloadProgress(o *unstructured.Unstructured) (done bool, reason string, err error) {
	w := workload.Of(o)
	a, r := w.Assess(), w.Rollout
	reported := a.Stage == workload.InAdoption && a.Reason != workload.ReasonNotReconciled
	switch {
	case a.State == workload.Deleting:
		return waitFailure("%s", a.Message)
	case reported && (a.Reason == radapp.ReasonEnvironmentRefused || a.Reason == radapp.ReasonGrantRefused):
		return false, "", refusal{core.Errorf(core.CodeConflict, "%s: %s", a.Reason, a.Condition.Message)}
	case reported && (a.State == workload.Failed || !w.Intent.Adopted):
		return waitFailure("%s: %s", a.Reason, a.Condition.Message)
	case !w.Intent.Adopted:
		return waitFailure("it is not adopted: annotate it with %s: 'true' or with a connection, or use kubectl rollout status",
			radapp.AnnotationEnabled)
	case reported:
		return false, a.Condition.Message, nil
	case a.Condition == nil:
		return false, unseen, nil
	case a.Stage == workload.InAdoption:
		return false, "the rollout is about to be released", nil
	case a.State == workload.Ready:
		return true, a.Message, nil
	case a.State == workload.Paused:
		return waitFailure("%s: %s", a.Condition.Reason, a.Condition.Message)
	case a.State == workload.Failed && r.Finished:
		return waitFailure("%s: %s (see kubectl -n %s logs %s/%s)", r.Reason, r.Detail, w.GetNamespace(), w.Kind.Singular(), w.GetName())
	case a.State == workload.Failed:
		return waitFailure("its connection data is ready, but its rollout is not progressing: %s (see kubectl -n %s describe pods)",
			r.Detail, w.GetNamespace())
	case a.Reason == workload.ReasonJobRunning:
		return false, fmt.Sprintf("waiting for it to complete: %d pods active", r.Existing), nil
	}
	return false, fmt.Sprintf("waiting for its pods: %d of %d updated, %d available", r.Updated, r.Wanted, r.Available), nil
}
