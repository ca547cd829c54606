package rotate

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/radial-project/radial/internal/text/document"
)

// annotationRotation declares how the password in the Secret is rotated, or why it is not.
//
//radial:annotation on Secrets of recipes; by the recipe
const annotationRotation = "radapp.io/rotation"

// These keys of the Secret are the whole state of a rotation. It has the first until the password changes, and then the second.
const (
	keyNext     = "nextPassword"
	keyPrevious = "previousPassword"
)

// Step is a task of a recipe's pod. Each may be repeated.
type Step string

const (
	// Prepare checks the old password, and adds the new one if the server accepts two.
	Prepare Step = "prepare"
	// Apply makes the server accept the new password.
	Apply Step = "apply"
	// Retire ends the old password on a server that accepts two.
	Retire Step = "retire"
)

// Declaration is a recipe's statement of how its password is rotated.
type Declaration struct {
	// Key is the password's key in the Secret.
	Key string `json:"key"`
	// Pod runs the steps. Without it, an operator or the recipe's next run applies the password.
	Pod *corev1.PodSpec `json:"pod"`
	// Overlap means that the server accepts two passwords.
	Overlap bool `json:"overlap"`
	// Restart selects the server's own pods that need the old password until they restart.
	Restart string `json:"restart"`
	// Unsupported says why the password cannot be rotated.
	Unsupported string `json:"unsupported"`

	secret string
}

// DeclarationOf reads the declaration of a Secret. An error says why its password cannot be rotated.
func DeclarationOf(s *corev1.Secret) (Declaration, error) {
	d := Declaration{secret: s.Name}
	err := document.DecodeKnownJSON([]byte(s.Annotations[annotationRotation]), &d)
	if err == nil {
		_, err = labels.Parse(d.Restart)
	}
	d.Key = cmp.Or(d.Key, "password")

	switch {
	case err != nil:
		return d, fmt.Errorf("the annotation %s of Secret %s is invalid: %w", annotationRotation, s.Name, err)
	case d.Unsupported != "":
		return d, errors.New(d.Unsupported)
	case d.Overlap && d.Pod == nil, d.Pod != nil && len(d.Pod.Containers) != 1:
		return d, fmt.Errorf("the annotation %s of Secret %s needs a pod with one container", annotationRotation, s.Name)
	case len(s.Data[d.Key]) == 0 || d.Key == keyNext || d.Key == keyPrevious:
		return d, fmt.Errorf("the key %q of Secret %s has no password", d.Key, s.Name)
	}
	return d, nil
}

// PodFor returns the pod of a step. With changed, it cannot start before the password in the Secret has changed.
func (d Declaration) PodFor(step Step, changed bool) corev1.PodTemplateSpec {
	oldKey, newKey := keyPrevious, d.Key
	if !changed {
		oldKey, newKey = d.Key, keyNext
	}
	from := func(key string) *corev1.EnvVarSource {
		return &corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{
			LocalObjectReference: corev1.LocalObjectReference{Name: d.secret}, Key: key,
		}}
	}

	spec := d.Pod.DeepCopy()
	spec.RestartPolicy = corev1.RestartPolicyNever
	spec.AutomountServiceAccountToken, spec.EnableServiceLinks = new(false), new(false)
	spec.Containers[0].Env = slices.Concat(spec.Containers[0].Env, []corev1.EnvVar{
		{Name: "ROTATION_STEP", Value: string(step)},
		{Name: "OLD_PASSWORD", ValueFrom: from(oldKey)},
		{Name: "NEW_PASSWORD", ValueFrom: from(newKey)},
	})
	return corev1.PodTemplateSpec{Spec: *spec}
}
