package doctor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/product"
)

const (
	scriptsGuide  = "docs/reference/data-services.md#start-scripts"
	versionsGuide = "docs/reference/data-services.md#new-versions-of-a-recipe"
)

// noteOutdatedScripts names each bundled server whose scripts or whose recipe lack a fix. These are notes, because only the owner of a
// server knows when a restart suits.
func (e *examination) noteOutdatedScripts(ctx context.Context) error {
	bundled := func(ctx context.Context, o metav1.ListOptions) (*appsv1.StatefulSetList, error) {
		o.LabelSelector = "app.kubernetes.io/managed-by=radial"
		return e.kube.AppsV1().StatefulSets(e.Namespace).List(ctx, o)
	}
	return eachItem(ctx, bundled, func(o runtime.Object) error {
		set := o.(*appsv1.StatefulSet)
		if text := cmp.Or(describeOutdatedScripts(set), describeOutdatedRecipe(set)); text != "" {
			e.note(text)
		}
		notes, err := describeEarlierReplicas(ctx, e.kube, set)
		for _, text := range notes {
			e.note(text)
		}
		return err
	})
}

// describeOutdatedScripts returns the note for a server that needs updateScripts, and otherwise "".
func describeOutdatedScripts(set *appsv1.StatefulSet) string {
	p := product.Named(product.OfLabels(set.Labels))
	scripts := bundledScripts(set, p)
	if scripts == "" {
		return ""
	}

	var faults []string
	for _, fix := range p.ScriptFixes {
		applies := !fix.OnlyReplicated || ptr.Deref(set.Spec.Replicas, 1) > 1
		if applies && !hasFix(scripts, fix) {
			faults = append(faults, fix.Fault)
		}
	}
	if len(faults) == 0 {
		return ""
	}

	effect := "restarts it"
	if len(set.Spec.VolumeClaimTemplates) == 0 {
		effect = "restarts it and so loses all its data, because it has no volume"
	}
	return fmt.Sprintf("%s %s: give it this version's recipe and the parameter updateScripts, which %s (%s)",
		describeServer(set), strings.Join(faults, ", and "), effect, scriptsGuide)
}

// hasFix reports whether the text of a pod has a fix. All scripts that come from a ConfigMap are later than the fixes.
func hasFix(pod string, fix product.ScriptFix) bool {
	return strings.Contains(pod, fix.Marker) || strings.Contains(pod, product.StartVariable)
}

// describeOutdatedRecipe returns the note for a bundled server whose last run has lacked a mend, and otherwise "".
func describeOutdatedRecipe(set *appsv1.StatefulSet) string {
	p := product.Named(product.OfLabels(set.Labels))
	revision, _ := strconv.Atoi(set.Annotations[product.AnnotationRevision]) // Recipes from before 0.9.0 have none.
	if p.Name == "" || revision >= product.RecipeRevision {
		return ""
	}
	return fmt.Sprintf("%s has last run an earlier version or copy of builtin:%s, which lacks mends: roll out this version's, "+
		"or merge it into the copy (%s)", describeServer(set), p.Name, versionsGuide)
}

func describeServer(set *appsv1.StatefulSet) string {
	server := "StatefulSet " + set.Namespace + "/" + set.Name
	if owner, err := core.ParseID(set.Annotations[radapp.AnnotationOwner]); err == nil {
		return owner.Name() + " with " + server
	}
	return server
}

// bundledScripts returns the start script and the readiness probe of a server, or "" if they do not come from the product's recipe.
func bundledScripts(set *appsv1.StatefulSet, p product.Product) string {
	isStartScript := func(arg string) bool {
		return p.StartComment != "" && (arg == product.StartCommand || strings.Contains(arg, p.StartComment))
	}
	for _, c := range set.Spec.Template.Spec.Containers {
		if !slices.ContainsFunc(c.Command, isStartScript) {
			continue
		}
		scripts := c.Command
		if probe := c.ReadinessProbe; probe != nil && probe.Exec != nil {
			scripts = slices.Concat(scripts, probe.Exec.Command)
		}
		return strings.Join(scripts, "\n")
	}
	return ""
}
