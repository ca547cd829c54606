package cloudnativepg

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/internal/core"
)

// A Cluster stays Ready until the operator begins a change, and its status has no observedGeneration. Only its parts show
// whether a change has been applied.

// spec has the fields of a Cluster that its pods show.
type spec struct {
	Instances int64                       `json:"instances"`
	ImageName string                      `json:"imageName"`
	Env       []corev1.EnvVar             `json:"env"`
	Resources corev1.ResourceRequirements `json:"resources"`
}

// Progress returns what the operator says that it is doing, and whether it has given up.
func (c Cluster) Progress() (text string, failed bool) {
	reason := c.text("status", "phaseReason")
	text = strings.TrimSuffix(c.text("status", "phase")+": "+reason, ": ")
	if text != "" && c.RecoveryFolder() != "" && c.text("status", "currentPrimary") == "" {
		text += fmt.Sprintf(" (for its recovery, see kubectl logs -n %s -l %s --all-containers --tail 50)",
			c.text("metadata", "namespace"), c.RecoveryPods())
	}
	return text, strings.HasPrefix(reason, "Instance creation failed")
}

// Restarts reports whether the operator replaces the pods when the field at a path changes.
func (Cluster) Restarts(path string) bool {
	fields := []string{"spec.env", "spec.imageName", "spec.resources", "spec.affinity", "spec.plugins"}
	return slices.ContainsFunc(fields, func(field string) bool { return strings.HasPrefix(path, field) })
}

// Unapplied names a part of the spec that the operator has not applied yet, or returns "". No object shows the parameters of
// PostgreSQL, so a template must repeat them in spec.env to wait for them.
func (c Cluster) Unapplied(pods, claims []unstructured.Unstructured, secret *unstructured.Unstructured) (string, error) {
	var want spec
	fields, _ := c["spec"].(map[string]any)
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(fields, &want); err != nil {
		return "", err
	}

	if ready, reported, _ := unstructured.NestedInt64(c, "status", "readyInstances"); reported && ready != want.Instances {
		return fmt.Sprintf("the number of ready instances is %d instead of %d", ready, want.Instances), nil
	}
	for _, pod := range pods {
		if want.outdates(pod) {
			return "pod " + pod.GetName() + " has not been replaced yet", nil
		}
	}
	for _, claim := range claims {
		if size := c.SizeOf(claim); size != "" && !hasGrown(claim, size) {
			return "PVC " + claim.GetName() + " has not grown to " + size + " yet", nil
		}
	}

	if secret != nil {
		_, watched := secret.GetLabels()["cnpg.io/reload"]
		taken := c.text("status", "secretsResourceVersion", "applicationSecretVersion")
		if watched && taken != "" && taken != secret.GetResourceVersion() {
			return "the operator has not read Secret " + secret.GetName() + " yet", nil
		}
	}
	return "", nil
}

// outdates reports whether a pod is an instance that was created for another spec. It reads the operator's copy of the pod's spec,
// which no webhook has changed.
func (s spec) outdates(pod unstructured.Unstructured) bool {
	var created corev1.PodSpec
	if json.Unmarshal([]byte(pod.GetAnnotations()["cnpg.io/podSpec"]), &created) != nil {
		return false
	}
	i := slices.IndexFunc(created.Containers, func(c corev1.Container) bool { return c.Name == "postgres" })
	if i < 0 {
		return false
	}

	server := created.Containers[i]
	lacks := func(wanted corev1.EnvVar) bool {
		return !slices.ContainsFunc(server.Env, func(e corev1.EnvVar) bool { return e.Name == wanted.Name && e.Value == wanted.Value })
	}
	otherImage := s.ImageName != "" && s.ImageName != server.Image
	return otherImage || slices.ContainsFunc(s.Env, lacks) || !equality.Semantic.DeepEqual(s.Resources, server.Resources)
}

// SizeOf returns the size to which the operator grows a claim of the cluster, or "" if it leaves the claim alone.
func (c Cluster) SizeOf(claim unstructured.Unstructured) string {
	resizes, stated, _ := unstructured.NestedBool(c, "spec", "storage", "resizeInUseVolumes")
	if (stated && !resizes) || claim.GetDeletionTimestamp() != nil {
		return ""
	}
	field := map[string]string{"PG_DATA": "storage", "PG_WAL": "walStorage"}[claim.GetLabels()[roleLabel]]
	return c.text("spec", field, "size")
}

// MustGrow reports whether the operator is going to raise the request of a claim.
func (c Cluster) MustGrow(claim unstructured.Unstructured) bool {
	return isLess(core.StringAt(claim.Object, "spec", "resources", "requests", "storage"), c.SizeOf(claim))
}

// hasGrown also accepts a volume whose file system grows when it is next mounted.
func hasGrown(claim unstructured.Unstructured, size string) bool {
	if !isLess(core.StringAt(claim.Object, "status", "capacity", "storage"), size) {
		return true
	}
	conditions, _, _ := unstructured.NestedSlice(claim.Object, "status", "conditions")
	return !isLess(core.StringAt(claim.Object, "spec", "resources", "requests", "storage"), size) &&
		slices.ContainsFunc(conditions, func(c any) bool { return core.StringAt(c, "type") == "FileSystemResizePending" })
}

// isLess compares two quantities. It is false if one is missing.
func isLess(a, b string) bool {
	first, firstErr := resource.ParseQuantity(a)
	second, secondErr := resource.ParseQuantity(b)
	return firstErr == nil && secondErr == nil && first.Cmp(second) < 0
}
