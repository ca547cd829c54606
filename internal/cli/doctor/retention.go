package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/diagnose"
)

// noteCollectableClaims names the resources whose PVCs Kubernetes deletes when somebody stops or deletes their StatefulSet. It is a
// note, because every database of an earlier release is among them until its recipe is rolled out.
func (e *examination) noteCollectableClaims(ctx context.Context, claims []unstructured.Unstructured) error {
	if len(claims) == 0 {
		return nil
	}

	var names []string
	sets := e.dynamic.Resource(dataloss.StatefulSet.Resource).Namespace(e.Namespace)
	ofResources := func(ctx context.Context, o metav1.ListOptions) (*unstructured.UnstructuredList, error) {
		o.LabelSelector = radapp.AnnotationOwner
		return sets.List(ctx, o)
	}
	err := eachItem(ctx, ofResources, func(o runtime.Object) error {
		if name := describeCollectable(o.(*unstructured.Unstructured), claims); name != "" {
			names = append(names, name)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if len(names) == 0 {
		return nil
	}

	slices.Sort(names)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.report.Notes = append(e.report.Notes, fmt.Sprintf("kubectl scale or kubectl delete can make Kubernetes delete the PVCs of %s (%s): "+
		"roll out the bundled recipes of this version, or change your own (docs/reference/recipes.md#statefulsets)",
		ui.Pluralize(len(names), "database"), strings.Join(names, ", ")))
	return nil
}

// describeCollectable names the resource of a StatefulSet if Kubernetes could delete one of its PVCs, and otherwise returns "".
func describeCollectable(set *unstructured.Unstructured, claims []unstructured.Unstructured) string {
	owner, err := core.ParseID(set.GetAnnotations()[radapp.AnnotationOwner])
	if err != nil {
		return ""
	}

	whenDeleted, whenScaled := dataloss.KubernetesDeletesClaims(set.Object)
	ownsClaim := slices.ContainsFunc(claims, func(claim unstructured.Unstructured) bool {
		return slices.ContainsFunc(claim.GetOwnerReferences(), func(r metav1.OwnerReference) bool { return r.UID == set.GetUID() })
	})
	if !whenDeleted && !whenScaled && !ownsClaim {
		return ""
	}
	return diagnose.Clean(owner.Name() + " with StatefulSet " + set.GetNamespace() + "/" + set.GetName())
}
