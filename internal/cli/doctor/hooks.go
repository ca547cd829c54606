package doctor

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/diagnose"
)

// Helm leaves a failed hook until the next upgrade replaces it. After a rollback, its advice would lead back to the mistake.

// noteOutdatedHook reports whether a workload is a failed hook of a revision that Helm has left behind, and then makes it a note.
func (e *examination) noteOutdatedHook(ctx context.Context, w *workload.Workload, a workload.Assessment) bool {
	refused := a.Reason == radapp.ReasonHookAbandoned || a.Reason == radapp.ReasonHookCannotConnect
	failed := w.Rollout.Finished && w.Rollout.State == workload.Failed
	if !(refused || failed) || !isHookOfHelm(w) {
		return false
	}

	revisions, err := e.metadata.Resource(corev1.SchemeGroupVersion.WithResource("secrets")).Namespace(w.GetNamespace()).
		List(ctx, metav1.ListOptions{LabelSelector: "owner=helm"})
	if err != nil { // Without Helm's revisions, the failure may be that of the present one.
		return false
	}
	if !hookIsOutdated(w, revisions.Items) {
		return false
	}

	job := diagnose.ObjectOf(w)
	e.note(job.String() + " has failed as a hook of a Helm revision that is no longer deployed: it needs nothing, and you can run " +
		job.Kubectl("delete"))
	return true
}

// isHookOfHelm leaves out tests, which belong to the deployed revision, and the hooks that another tool has rendered.
func isHookOfHelm(w *workload.Workload) bool {
	events := w.GetAnnotations()["helm.sh/hook"]
	byOtherTool := slices.ContainsFunc(w.GetManagedFields(), func(m metav1.ManagedFieldsEntry) bool {
		return strings.HasPrefix(m.Manager, "argocd") || m.Manager == "kustomize-controller"
	})
	return events != "" && !strings.Contains(events, "test") && !byOtherTool
}

// hookIsOutdated reports whether no release of a failed hook still ends with the revision that has run it. revisions are Helm's Secrets
// in its namespace. Helm does not mark a hook with its release, so all releases count unless a customary label names one.
func hookIsOutdated(hook metav1.Object, revisions []metav1.PartialObjectMetadata) bool {
	number := func(revision metav1.PartialObjectMetadata) int {
		n, _ := strconv.Atoi(revision.Labels["version"]) // Helm has written it.
		return n
	}
	newest := map[string]metav1.PartialObjectMetadata{}
	for _, r := range revisions {
		if release := r.Labels["name"]; number(r) > number(newest[release]) {
			newest[release] = r
		}
	}
	if len(newest) == 0 { // The release was uninstalled, unless Flux stores it in another namespace.
		return slices.ContainsFunc(hook.GetManagedFields(), func(m metav1.ManagedFieldsEntry) bool { return m.Manager == "helm" })
	}

	named := cmp.Or(hook.GetLabels()["app.kubernetes.io/instance"], hook.GetLabels()["release"])
	_, isNamed := newest[named]
	for release, r := range newest {
		// A revision whose hook has failed is never deployed.
		hasEnded := r.Labels["status"] == "deployed" || r.Labels["status"] == "uninstalled"
		isLater := r.CreationTimestamp.After(hook.GetCreationTimestamp().Time)
		if (release == named || !isNamed) && !hasEnded && !isLater {
			return false
		}
	}
	return true
}
