package cloudnativepg

import (
	"cmp"
	"errors"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/json"
)

// podSettings has the fields of a Cluster that decide what its pods and Services may do.
type podSettings struct {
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

// Pods returns the settings for security of the pods of a Cluster with a name, and why it needs privileges that they do not show.
func Pods(name string, object map[string]any) (_ []corev1.PodTemplateSpec, privilege string, _ error) {
	// Unlike encoding/json, this decoder matches the names of fields exactly, as the API server does.
	var c podSettings
	raw, err := json.Marshal(object)
	if err != nil || json.Unmarshal(raw, &c) != nil {
		return nil, "", errors.New("a field has a value of the wrong type: compare it with `kubectl explain cluster.spec`")
	}

	for _, service := range c.Spec.Managed.Services.Additional {
		if len(service.ServiceTemplate.Spec.ExternalIPs) > 0 {
			privilege = "spec.externalIPs can capture the traffic of other namespaces"
		}
	}
	if c.Metadata.Annotations["cnpg.io/podPatch"] != "" {
		privilege = "the annotation cnpg.io/podPatch can make its pods privileged"
	}

	pod := corev1.PodSpec{
		ServiceAccountName: cmp.Or(c.Spec.ServiceAccountName, name),
		SecurityContext:    c.Spec.PodSecurityContext,
		Containers: []corev1.Container{
			{Name: "postgres", SecurityContext: c.Spec.SecurityContext},
			{Name: "defaults", SecurityContext: &corev1.SecurityContext{SeccompProfile: c.Spec.SeccompProfile}},
		},
	}
	// The pods get AppArmor's annotations from both places.
	return []corev1.PodTemplateSpec{{ObjectMeta: c.Metadata, Spec: pod}, {ObjectMeta: c.Spec.InheritedMetadata, Spec: pod}}, privilege, nil
}
