package diagnose

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/core/workload"
)

// adviseRebuild sets the next step for a replica of a database that runs but does not become ready. Its volume may be from before a
// stop, and too old to catch up. It may also hold the only copy, so the advice needs a ready primary. The link may be nil.
func adviseRebuild(w *workload.Workload, pods []*object, l *link) {
	if l == nil || l.object == nil || dataloss.DeclaredReplicas(w.Object) == 0 {
		return
	}
	primary := w.GetName() + "-0"
	runs := l.Reason == reasonNotReady || l.Reason == string(workload.ReasonCrashing)
	if !runs || !slices.ContainsFunc(pods, func(o *object) bool { return o.GetName() == primary && isReady(o) }) {
		return
	}

	replica, err := decode[corev1.Pod](l.object)
	if err != nil {
		return
	}
	var objects []string
	for _, v := range replica.Spec.Volumes {
		if claim := v.PersistentVolumeClaim; claim != nil && strings.HasSuffix(claim.ClaimName, "-"+replica.Name) {
			objects = append(objects, "pvc/"+claim.ClaimName)
		}
	}
	if len(objects) > 0 {
		rebuild := "kubectl -n " + replica.Namespace + " delete " + strings.Join(objects, " ") + " pod/" + replica.Name
		l.root().nextStep = suggest(
			"if its log shows that it cannot follow "+primary+", and that pod has your data, rebuild the replica: ", rebuild)
	}
}

func isReady(o *object) bool {
	pod, err := decode[corev1.Pod](o)
	if err != nil {
		return false
	}
	return isPodReady(pod)
}
