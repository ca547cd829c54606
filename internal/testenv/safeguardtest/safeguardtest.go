// Package safeguardtest holds Kubernetes objects against the Deployment Safeguards of AKS, which AKS Automatic always enforces.
//
// The rules are those of the policy initiative c047ea8e-9c78-49b2-958b-37e56d291a44, as Microsoft lists them in
// learn.microsoft.com/azure/aks/deployment-safeguards, and with their effects in constraint-spec-v1.yaml 1.2.0 of
// microsoft/GitHub-Copilot-for-Azure. The rule for allowed images is left out, because the cluster's owner supplies its pattern.
package safeguardtest

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	psa "k8s.io/pod-security-admission/api"
	"k8s.io/pod-security-admission/policy"
)

// Rule names a safeguard.
type Rule string

// AKS denies an object that breaks one of these rules.
const (
	NodeEdits       Rule = "nodes and their taints are not edited"
	ReservedLabels  Rule = "no label is reserved for AKS"
	CSIStorage      Rule = "a StorageClass has a CSI driver"
	UniqueSelectors Rule = "the Services of a namespace have different selectors"
	PinnedImages    Rule = "an image has a tag other than latest"
	Baseline        Rule = "a pod meets the baseline Pod Security Standard"
)

// AKS admits an object that breaks one of these rules. It warns of missing probes, and adds the other fields itself.
const (
	Probes   Rule = "a container that keeps running has a readiness and a liveness probe"
	Spread   Rule = "several replicas have an anti-affinity or a topology spread"
	Requests Rule = "a container requests CPU and memory"
)

// Check fails the test for each rule that one of the objects breaks, except for the tolerated rules.
func Check(tb testing.TB, objects []*unstructured.Unstructured, tolerated ...Rule) {
	tb.Helper()
	broken, err := violations(objects)
	if err != nil {
		tb.Fatal(err)
	}
	for rule, culprits := range broken {
		if !slices.Contains(tolerated, rule) {
			tb.Errorf("the safeguard %q is broken by %s", rule, strings.Join(culprits, ", "))
		}
	}
}

// reporter records that an object breaks a rule, if it does.
type reporter func(rule Rule, broken bool, detail string)

// violations returns the descriptions of the objects that break each rule.
func violations(objects []*unstructured.Unstructured) (map[Rule][]string, error) {
	all, services := map[Rule][]string{}, map[string]string{}
	for _, o := range objects {
		report := func(rule Rule, broken bool, detail string) {
			if broken {
				all[rule] = append(all[rule], fmt.Sprintf("%s %s (%s)", o.GetKind(), o.GetName(), detail))
			}
		}
		checkLabels(o.GetLabels(), report)
		switch o.GetKind() {
		case "Node":
			report(NodeEdits, true, "it is a node")
		case "ClusterRole":
			rules, _, _ := unstructured.NestedSlice(o.Object, "rules")
			report(NodeEdits, slices.ContainsFunc(rules, editsNodes), "it may edit nodes")
		case "StorageClass":
			provisioner, _, _ := unstructured.NestedString(o.Object, "provisioner")
			report(CSIStorage, strings.HasPrefix(provisioner, "kubernetes.io/"), provisioner)
		case "Service":
			selector, _, _ := unstructured.NestedStringMap(o.Object, "spec", "selector")
			key := fmt.Sprint(o.GetNamespace(), selector)
			report(UniqueSelectors, services[key] != "", "like "+services[key])
			services[key] = o.GetName()
		default:
			if err := checkWorkload(o, report); err != nil {
				return nil, fmt.Errorf("cannot read %s %s: %w", o.GetKind(), o.GetName(), err)
			}
		}
	}
	return all, nil
}

func checkLabels(labels map[string]string, report reporter) {
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		report(ReservedLabels, strings.HasPrefix(key, "kubernetes.azure.com"), key)
	}
}

func editsNodes(rule any) bool {
	has := func(field string, values ...string) bool {
		list, _, _ := unstructured.NestedStringSlice(rule.(map[string]any), field)
		return slices.ContainsFunc(list, func(item string) bool { return item == "*" || slices.Contains(values, item) })
	}
	return has("apiGroups", "") && has("resources", "nodes") && has("verbs", "create", "update", "patch", "delete")
}

// podPaths leads from each kind of workload to its pod.
var podPaths = map[string][]string{
	"Pod": {}, "Deployment": {"spec", "template"}, "StatefulSet": {"spec", "template"}, "DaemonSet": {"spec", "template"},
	"Job": {"spec", "template"}, "CronJob": {"spec", "jobTemplate", "spec", "template"},
}

func checkWorkload(o *unstructured.Unstructured, report reporter) error {
	steps, isWorkload := podPaths[o.GetKind()]
	if !isWorkload {
		return nil
	}
	var pod corev1.PodTemplateSpec
	fields, _, _ := unstructured.NestedMap(o.Object, steps...)
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(fields, &pod); err != nil {
		return err
	}
	evaluator, err := policy.NewEvaluator(policy.DefaultChecks(), nil)
	if err != nil {
		return err
	}
	level := psa.LevelVersion{Level: psa.LevelBaseline, Version: psa.LatestVersion()}
	result := policy.AggregateCheckResults(evaluator.EvaluatePod(level, &pod.ObjectMeta, &pod.Spec))
	report(Baseline, !result.Allowed, result.ForbiddenDetail())
	checkLabels(pod.Labels, report)

	replicas, _, _ := unstructured.NestedNumberAsFloat64(o.Object, "spec", "replicas")
	spreads := len(pod.Spec.TopologySpreadConstraints) > 0 || pod.Spec.Affinity != nil && pod.Spec.Affinity.PodAntiAffinity != nil
	report(Spread, replicas > 1 && !spreads, fmt.Sprint(replicas, " replicas"))
	for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		_, tag, _ := strings.Cut(path.Base(c.Image), ":")
		report(PinnedImages, tag == "" || tag == "latest", c.Image)
		report(Requests, c.Resources.Requests.Cpu().IsZero() || c.Resources.Requests.Memory().IsZero(), c.Name)
	}
	ends := pod.Spec.RestartPolicy == corev1.RestartPolicyNever || pod.Spec.RestartPolicy == corev1.RestartPolicyOnFailure
	for _, c := range pod.Spec.Containers {
		report(Probes, !ends && (c.ReadinessProbe == nil || c.LivenessProbe == nil), c.Name)
	}
	return nil
}
