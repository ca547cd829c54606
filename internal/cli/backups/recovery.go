package backups

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/cloudnativepg"
	"github.com/radial-project/radial/internal/platform/listwatch"
)

// This file follows the recovery of a new cluster of CloudNativePG.

// ErrRecoveryFailed is wrapped by the error of [Cluster.WatchRecovery].
var ErrRecoveryFailed = errors.New("the recovery has failed")

// recoveryLogLines is the length of the end of a log that is searched for the cause of a failure.
const recoveryLogLines = 200

// WatchRecovery returns the cause as soon as a pod fails to recover the resource with a name from a folder. The operator would repeat
// the attempt for ten minutes before it reports anything. Otherwise it runs until ctx ends.
func (c *Cluster) WatchRecovery(ctx context.Context, namespace, name, folder string) error {
	pods, clusters := c.typed.CoreV1().Pods(namespace), c.dynamic.Resource(cloudnativepg.Resource).Namespace(namespace)
	isWatched := func(pod *corev1.Pod) bool {
		cluster, err := clusters.Get(ctx, pod.Labels[cloudnativepg.ClusterLabel], metav1.GetOptions{})
		return err == nil && cloudnativepg.Cluster(cluster.Object).RecoveryFolder() == folder &&
			strings.EqualFold(ui.NameFromID(cluster.GetAnnotations()[radapp.AnnotationOwner]), name)
	}

	return listwatch.Loop[*corev1.Pod]{
		Watch: func(ctx context.Context, _ metav1.ListOptions) (watch.Interface, error) {
			return pods.Watch(ctx, metav1.ListOptions{LabelSelector: cloudnativepg.RecoverySelector})
		},
		Changed: func(ctx context.Context, pod *corev1.Pod, deleted bool) error {
			if deleted || pod.DeletionTimestamp != nil || pod.Status.Phase != corev1.PodFailed || !isWatched(pod) {
				return nil
			}
			options := &corev1.PodLogOptions{Container: pod.Spec.Containers[0].Name, TailLines: new(int64(recoveryLogLines))}
			log, _ := pods.GetLogs(pod.Name, options).DoRaw(ctx) // Without it, the message still names the pod.
			return fmt.Errorf("%w: %s\nSee kubectl logs -n %s %s --all-containers", ErrRecoveryFailed,
				cmp.Or(causeOfFailure(string(log)), pod.Status.Message, "its pod has ended"), namespace, pod.Name)
		},
		Failed: func(f listwatch.Failure) error {
			if errors.Is(f.Err, ErrRecoveryFailed) {
				return f.Err
			}
			return nil
		},
	}.Run(ctx)
}

// causeOfFailure returns what has stopped PostgreSQL, or else the last error in the log of a recovery.
func causeOfFailure(log string) (cause string) {
	for line := range strings.Lines(log) {
		var entry struct {
			Error  string
			Record map[string]string
		}
		if json.Unmarshal([]byte(line), &entry) != nil {
			continue
		}

		record := entry.Record
		switch {
		case strings.HasPrefix(record["message"], "recovery ended before configured recovery target"):
			return "the archive has no commit after that time: choose an earlier one, or leave it out to recover all that is there"
		case record["backend_type"] == "startup" && slices.Contains([]string{"FATAL", "PANIC"}, record["error_severity"]):
			return strings.TrimSuffix(record["message"]+": "+record["detail"], ": ")
		}
		cause = cmp.Or(entry.Error, cause)
	}
	return cause
}

// CheckRecovered fails unless a provisioned resource has got its data from a folder. Another recipe may ignore the parameters.
func (c *Cluster) CheckRecovered(ctx context.Context, r *arm.Resource, folder string) error {
	if id := clusterOf(r); !id.IsZero() {
		cluster, err := c.dynamic.Resource(cloudnativepg.Resource).Namespace(id.Scopes[0].Name).Get(ctx, id.Name(), metav1.GetOptions{})
		if err != nil {
			return fmt.Errorf("cannot check that %s was recovered: %w", r.Name, err)
		}
		if cloudnativepg.Cluster(cluster.Object).RecoveryFolder() == folder {
			return nil
		}
	}
	return core.Errorf(core.CodeConflict, "%s was not recovered: either the data of an earlier resource of that name has returned, or its "+
		"recipe is not the current builtin:cloudnativepg; choose another name with --new", r.Name)
}

// AwaitRecipeCreation waits until the Recipe that owns a resource exists.
func (c *Cluster) AwaitRecipeCreation(ctx context.Context, owner *arm.Owner) error {
	recipes := c.dynamic.Resource(cmdutil.RecipesGVR).Namespace(owner.Namespace)
	return listwatch.Until(ctx, recipes, owner.Name, nil, func(u *unstructured.Unstructured) bool { return u != nil })
}

// DeleteRecipe starts the deletion of the Recipe that owns a resource.
func (c *Cluster) DeleteRecipe(ctx context.Context, r *arm.Resource) error {
	recipes := c.dynamic.Resource(cmdutil.RecipesGVR).Namespace(r.Owner.Namespace)
	return recipes.Delete(ctx, r.Owner.Name, *metav1.NewPreconditionDeleteOptions(r.Owner.UID))
}
