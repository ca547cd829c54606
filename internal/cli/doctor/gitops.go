package doctor

import (
	"context"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/workload"
)

const reasonHealthChecksMissing = "HealthChecksMissing"

// fluxKind is a kind of object with which Flux applies workloads. Flux names the object in their labels.
type fluxKind struct {
	name     string
	resource schema.GroupVersionResource
}

var (
	argoApplications = schema.GroupVersionResource{Group: "argoproj.io", Version: "v1alpha1", Resource: "applications"}

	fluxKinds = []fluxKind{
		{"Kustomization", schema.GroupVersionResource{Group: "kustomize.toolkit.fluxcd.io", Version: "v1", Resource: "kustomizations"}},
		{"HelmRelease", schema.GroupVersionResource{Group: "helm.toolkit.fluxcd.io", Version: "v2", Resource: "helmreleases"}},
	}
)

// startGitOpsChecks looks for the health checks of installation/gitops in Argo CD and Flux, if the cluster has them.
func (e *examination) startGitOpsChecks(ctx context.Context) {
	startIfServed := func(name string, resource schema.GroupVersionResource, check func(context.Context) error) {
		e.start(ctx, name, func(ctx context.Context) error {
			var served metav1.APIResourceList
			err := e.kube.Discovery().RESTClient().Get().AbsPath("/apis", resource.Group, resource.Version).Do(ctx).Into(&served)
			if !slices.ContainsFunc(served.APIResources, func(r metav1.APIResource) bool { return r.Name == resource.Resource }) {
				return ignoreNotFound(err)
			}
			return check(ctx)
		})
	}
	startIfServed("health checks of Argo CD", argoApplications, e.checkArgoCD)
	for _, kind := range fluxKinds {
		startIfServed("health checks of Flux", kind.resource, func(ctx context.Context) error { return e.checkFlux(ctx, kind) })
	}
}

func (e *examination) checkArgoCD(ctx context.Context) error {
	settings, err := e.kube.CoreV1().ConfigMaps("").List(ctx, metav1.ListOptions{FieldSelector: "metadata.name=argocd-cm"})
	if err != nil {
		return err
	}
	for _, cm := range settings.Items {
		if missing := missingInArgoCD(&cm); len(missing) > 0 {
			e.add(Finding{Severity: Warning, Reason: reasonHealthChecksMissing,
				Object:   Object{Kind: "ConfigMap", Namespace: cm.Namespace, Name: cm.Name},
				Cause:    "Argo CD may report success while a Recipe is not ready, because it lacks Radial's check of: " + strings.Join(missing, ", "),
				NextStep: "add installation/gitops/argocd.yaml to it (docs/guides/gitops.md)"})
		} else if effects := outdatedInArgoCD(&cm); len(effects) > 0 {
			e.add(Finding{Severity: Warning, Reason: reasonHealthChecksMissing,
				Object:   Object{Kind: "ConfigMap", Namespace: cm.Namespace, Name: cm.Name},
				Cause:    "Argo CD has only a part of Radial's settings: " + strings.Join(effects, ", and "),
				NextStep: "add installation/gitops/argocd.yaml to it again (docs/guides/gitops.md)"})
		}
	}
	return nil
}

// missingInArgoCD returns the kinds without a health check. It accepts an edited script that still looks for a hold.
func missingInArgoCD(settings *corev1.ConfigMap) (kinds []string) {
	const prefix = "resource.customizations.health."
	if settings.Data[prefix+radapp.GroupVersion.Group+"_Recipe"] == "" {
		kinds = append(kinds, "Recipe")
	}
	for _, k := range workload.Kinds {
		if !strings.Contains(settings.Data[prefix+k.Group+"_"+k.Name], radapp.AnnotationHeld) {
			kinds = append(kinds, k.Name)
		}
	}
	return kinds
}

// outdatedInArgoCD says what goes wrong with the settings of an earlier version.
func outdatedInArgoCD(settings *corev1.ConfigMap) (effects []string) {
	if !strings.Contains(settings.Data["resource.customizations.health.apps_Deployment"], radapp.ConditionStalled) {
		effects = append(effects, "a sync with a mistaken connection never ends")
	}
	if !strings.Contains(settings.Data["resource.customizations.ignoreDifferences.batch_Job"], radapp.GroupVersion.Group) {
		effects = append(effects, "self-heal can run a connected Job again and again")
	}
	return effects
}

// checkFlux examines the objects of a kind that have applied a connected workload.
func (e *examination) checkFlux(ctx context.Context, kind fluxKind) error {
	applied, err := e.appliedByFlux(ctx, kind)
	for object, kinds := range applied {
		live, err := e.dynamic.Resource(kind.resource).Namespace(object.Namespace).Get(ctx, object.Name, metav1.GetOptions{})
		if err != nil {
			e.recordError("health checks of Flux", ignoreNotFound(err)) // Flux may run in another cluster.
		} else if missing := missingInFlux(live, slices.Sorted(maps.Keys(kinds))); len(missing) > 0 {
			e.add(Finding{Severity: Warning, Reason: reasonHealthChecksMissing, Object: object,
				Cause:    "Flux may report success while a Recipe is not ready, because it lacks: " + strings.Join(missing, ", "),
				NextStep: "add installation/gitops/flux.yaml to its manifest, and wait: true to a Kustomization (docs/guides/gitops.md)"})
		}
	}
	return err
}

// appliedByFlux returns the kinds of connected workloads that each object of a kind has applied.
func (e *examination) appliedByFlux(ctx context.Context, kind fluxKind) (map[Object]map[string]bool, error) {
	applied, prefix := map[Object]map[string]bool{}, kind.resource.Group+"/"
	name, namespace := prefix+"name", prefix+"namespace"
	for _, k := range workload.Kinds {
		list := func(ctx context.Context, o metav1.ListOptions) (*unstructured.UnstructuredList, error) {
			o.LabelSelector = name + "," + namespace
			return e.dynamic.Resource(k.GroupVersionResource()).Namespace(e.Namespace).List(ctx, o)
		}
		err := eachItem(ctx, list, func(o runtime.Object) error {
			w := workload.Of(o.(*unstructured.Unstructured))
			owner := Object{Kind: kind.name, Namespace: w.GetLabels()[namespace], Name: w.GetLabels()[name]}
			if w.Intent.Adopted && w.Intent.Connected() && owner.Namespace != "" && owner.Name != "" {
				if applied[owner] == nil {
					applied[owner] = map[string]bool{}
				}
				applied[owner][k.Name] = true
			}
			return nil
		})
		if err != nil {
			return applied, err
		}
	}
	return applied, nil
}

// missingInFlux returns the settings that a Kustomization or a HelmRelease lacks for the given kinds of workloads.
func missingInFlux(o *unstructured.Unstructured, kinds []string) (missing []string) {
	spec, _ := o.Object["spec"].(map[string]any)
	if o.GetKind() == "Kustomization" && spec["wait"] != true && spec["healthChecks"] == nil {
		missing = append(missing, "wait: true")
	}
	checks, _ := spec["healthCheckExprs"].([]any)
	for _, kind := range kinds {
		if kind != workload.Job.Name && !slices.ContainsFunc(checks, func(entry any) bool {
			check, _ := entry.(map[string]any)
			inProgress, _ := check["inProgress"].(string)
			return check["kind"] == kind && strings.Contains(inProgress, radapp.AnnotationHeld)
		}) {
			missing = append(missing, "Radial's check of "+kind)
		}
	}
	return missing
}
