package backups

import (
	"encoding/json"
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// A recipe publishes the pods of its backups and verifications in its settings, so that a copy's changes also apply to manual ones.

// The keys of the settings that have a pod template as JSON.
const (
	backupPodKey = "backupPod"
	verifyPodKey = "verifyPod"
)

// The containers of those pods, besides fetchStep.
const (
	dumpStep   = "dump"
	storeStep  = "store"
	verifyStep = "verify"
)

// backupVolume names the volume with the backups.
const backupVolume = "backup"

// publishedPod returns a pod of the recipe. It reports false if the recipe has none with the two containers, as before 0.9.0.
func (s Server) publishedPod(key, first, second string) (pod corev1.PodTemplateSpec, found bool) {
	found = json.Unmarshal([]byte(s.settings[key]), &pod) == nil && containerOf(&pod, first) != nil && containerOf(&pod, second) != nil
	return pod, found
}

// containerOf returns a container or an init container of a pod, or nil.
func containerOf(pod *corev1.PodTemplateSpec, name string) *corev1.Container {
	for _, containers := range [][]corev1.Container{pod.Spec.InitContainers, pod.Spec.Containers} {
		if i := slices.IndexFunc(containers, func(c corev1.Container) bool { return c.Name == name }); i >= 0 {
			return &containers[i]
		}
	}
	return nil
}

// locationVariables are all that may say where a container finds the backups.
var locationVariables = []string{
	"BACKUP_CLAIM", "BACKUP_KEEP", "BACKUP_BUCKET",
	"BUCKET_SERVICE_ACCOUNT", "BUCKET_ACCOUNT", "BUCKET_KEY", "BUCKET_REGION", "BUCKET_ENCRYPTION",
}

// setLocation replaces the image of a container that transfers backups, and its variables for their location.
func setLocation(c *corev1.Container, image string, env []corev1.EnvVar) {
	others := slices.DeleteFunc(c.Env, func(v corev1.EnvVar) bool { return slices.Contains(locationVariables, v.Name) })
	c.Image, c.Env = image, append(others, env...)
}

// setVolume replaces the volume of a pod that has the same name.
func setVolume(pod *corev1.PodTemplateSpec, v corev1.Volume) {
	if i := slices.IndexFunc(pod.Spec.Volumes, func(other corev1.Volume) bool { return other.Name == v.Name }); i >= 0 {
		pod.Spec.Volumes[i] = v
	}
}
