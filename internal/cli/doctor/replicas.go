package doctor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/utils/ptr"

	"github.com/radial-project/radial/internal/product"
)

const rebuildGuide = "docs/reference/data-services.md#rebuild-a-server"

// describeEarlierReplicas returns notes on the replicas that a faulty start script may have copied. New scripts do not correct their data.
func describeEarlierReplicas(ctx context.Context, kube kubernetes.Interface, set *appsv1.StatefulSet) (notes []string, _ error) {
	p := product.Named(product.OfLabels(set.Labels))
	scripts := bundledScripts(set, p)
	if scripts == "" || ptr.Deref(set.Spec.Replicas, 1) < 2 {
		return nil, nil
	}

	for _, fix := range p.ScriptFixes {
		if fix.EarlierReplicas == "" {
			continue
		}
		isEarlier, first := func(time.Time) bool { return true }, "after updateScripts, "
		if hasFix(scripts, fix) {
			since, err := fixedSince(ctx, kube, set, fix)
			if err != nil {
				return nil, err
			}
			isEarlier, first = since.After, ""
		}

		pods, err := replicasByClaimAge(ctx, kube, set, isEarlier)
		if err != nil {
			return nil, err
		}
		if len(pods) > 0 {
			notes = append(notes, fmt.Sprintf("%s has replicas that %s (%s): %srebuild each while %s-0 is Ready and has your data (%s)",
				describeServer(set), fix.EarlierReplicas, strings.Join(pods, ", "), first, set.Name, rebuildGuide))
		}
	}
	return notes, nil
}

// fixedSince returns the time since which a StatefulSet's revisions are known to have a fix, or the zero time if all have had it.
func fixedSince(ctx context.Context, kube kubernetes.Interface, set *appsv1.StatefulSet, fix product.ScriptFix) (time.Time, error) {
	if set.Generation <= 1 {
		return time.Time{}, nil
	}
	own := metav1.ListOptions{LabelSelector: metav1.FormatLabelSelector(set.Spec.Selector)}
	list, err := kube.AppsV1().ControllerRevisions(set.Namespace).List(ctx, own)
	if err != nil {
		return time.Time{}, fmt.Errorf("cannot list the revisions of %s: %w", describeServer(set), err)
	}

	var since time.Time
	slices.SortFunc(list.Items, func(a, b appsv1.ControllerRevision) int { return cmp.Compare(b.Revision, a.Revision) })
	for _, revision := range list.Items {
		if !hasFix(string(revision.Data.Raw), fix) {
			return since, nil
		}
		since = revision.CreationTimestamp.Time
	}

	// Kubernetes deletes old revisions. The first one is as old as the StatefulSet, so no PVC of its own precedes it.
	if since.Sub(set.CreationTimestamp.Time) < time.Minute {
		return time.Time{}, nil
	}
	return since, nil
}

// replicasByClaimAge returns the names of the replicas whose PVC exists, and was created at a time that matches.
func replicasByClaimAge(ctx context.Context, kube kubernetes.Interface, set *appsv1.StatefulSet, matches func(time.Time) bool,
) (pods []string, _ error) {
	for i := int32(1); i < ptr.Deref(set.Spec.Replicas, 1); i++ {
		pod := fmt.Sprintf("%s-%d", set.Name, i)
		claim, err := kube.CoreV1().PersistentVolumeClaims(set.Namespace).Get(ctx, "data-"+pod, metav1.GetOptions{})
		if apierrors.IsNotFound(err) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("cannot read the PVC of the pod %s/%s: %w", set.Namespace, pod, err)
		}
		if matches(claim.CreationTimestamp.Time) {
			pods = append(pods, pod)
		}
	}
	return pods, nil
}
