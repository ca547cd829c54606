package confine

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/json"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// databaseCluster has the fields of a Cluster of CloudNativePG that decide what its pods and Services may do.
type databaseCluster struct {
	Metadata metav1.ObjectMeta `json:"metadata"`
	Spec     struct {
		ServiceAccountName string                     `json:"serviceAccountName"`
		PodSecurityContext *corev1.PodSecurityContext `json:"podSecurityContext"`
		SecurityContext    *corev1.SecurityContext    `json:"securityContext"`
		SeccompProfile     *corev1.SeccompProfile     `json:"seccompProfile"`
		InheritedMetadata  metav1.ObjectMeta          `json:"inheritedMetadata"`
		Managed            struct {
			Services struct {
				Additional []struct {
					ServiceTemplate corev1.Service `json:"serviceTemplate"`
				} `json:"additional"`
			} `json:"services"`
		} `json:"managed"`
	} `json:"spec"`
}

// checkDatabaseCluster rejects a Cluster for which the operator would create what the caller may not create itself.
func (p *Policy) checkDatabaseCluster(a extension.Access, privileged bool) error {
	var c databaseCluster
	raw, err := json.Marshal(a.Object)
	if err != nil || json.Unmarshal(raw, &c) != nil {
		return core.Errorf(core.CodeInvalidTemplate, "a field has a value of the wrong type: compare it with `kubectl explain cluster.spec`")
	}

	if c.Metadata.Annotations["cnpg.io/podPatch"] != "" && !privileged {
		return needsPrivilege(a, "the annotation cnpg.io/podPatch can make its pods privileged")
	}
	for _, service := range c.Spec.Managed.Services.Additional {
		if len(service.ServiceTemplate.Spec.ExternalIPs) > 0 && !privileged {
			return needsPrivilege(a, capturesTraffic)
		}
	}

	pod := corev1.PodSpec{
		ServiceAccountName: cmp.Or(c.Spec.ServiceAccountName, a.Name),
		SecurityContext:    c.Spec.PodSecurityContext,
		Containers: []corev1.Container{
			{Name: "postgres", SecurityContext: c.Spec.SecurityContext},
			{Name: "defaults", SecurityContext: &corev1.SecurityContext{SeccompProfile: c.Spec.SeccompProfile}},
		},
	}
	if slices.Contains(platformAccounts, pod.ServiceAccountName) {
		return forbidden("only root may use the names of the platform's ServiceAccounts: choose another name")
	}
	// The pods get AppArmor's annotations from both places.
	return cmp.Or(p.checkPod(a, corev1.PodTemplateSpec{ObjectMeta: c.Metadata, Spec: pod}, privileged),
		p.checkPod(a, corev1.PodTemplateSpec{ObjectMeta: c.Spec.InheritedMetadata, Spec: pod}, privileged))
}
