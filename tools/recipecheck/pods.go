package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/product"
)

// clientScript repeats its argument for a while, because a Service reaches a ready pod a little later. Its container ends as
// Completed or as Error.
const clientScript = `for attempt in 1 2 3 4 5 6 7 8 9; do sh -c "$1" && exit; sleep 3; done; sh -c "$1"`

// runClient runs a script in a new pod with the connection data of a Recipe, and returns its output.
func (t *trial) runClient(ctx context.Context, recipe, script string, env ...corev1.EnvVar) (string, error) {
	pod, err := t.clientPod(ctx, recipe, script, env)
	if err != nil {
		return "", err
	}
	s, name := t.site, "pod/"+pod.Name
	const ended = "--for=jsonpath={.status.containerStatuses[0].state.terminated.reason}"
	err = runAll(ctx, s.kubectl("create", "--filename=-").with(pod), s.kubectl("wait", name, ended, waitFlag))
	if err == nil {
		err = s.kubectl("get", name).decode(ctx, &pod)
	}
	if err != nil {
		return "", err
	}
	t.addDigests(pod)

	out, err := s.kubectl("logs", name, "--container=client", "--tail=20").output(ctx)
	if state := pod.Status.ContainerStatuses[0].State.Terminated; state.ExitCode != 0 {
		err = errors.Join(err, fmt.Errorf("the client of %s has exited with %d: %s", recipe, state.ExitCode, out))
	}
	return out, errors.Join(err, s.kubectl("delete", name, waitFlag).run(ctx))
}

// clientPod returns a pod that runs where the server may, and with its user.
func (t *trial) clientPod(ctx context.Context, recipe, script string, env []corev1.EnvVar) (corev1.Pod, error) {
	set, err := t.serverOf(ctx, recipe)
	if err != nil {
		return corev1.Pod{}, err
	}
	var backups corev1.ConfigMap
	if err := t.site.kubectl("get", "configmap", product.Backup.NameFor(set.Name)).decode(ctx, &backups); err != nil {
		return corev1.Pod{}, err
	}

	spec := set.Spec.Template.Spec
	server := spec.Containers[max(0, slices.IndexFunc(spec.Containers, func(c corev1.Container) bool { return c.Name == t.name }))]
	connection := &corev1.SecretEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: recipe}}
	return corev1.Pod{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "Pod"},
		ObjectMeta: metav1.ObjectMeta{Name: recipe + "-client"},
		Spec: corev1.PodSpec{
			RestartPolicy: corev1.RestartPolicyNever, AutomountServiceAccountToken: new(false), EnableServiceLinks: new(false),
			NodeSelector: spec.NodeSelector, Tolerations: spec.Tolerations, ImagePullSecrets: spec.ImagePullSecrets,
			SecurityContext: spec.SecurityContext,
			Containers: []corev1.Container{{
				Name: "client", Image: backups.Data["image"], Command: []string{"sh", "-c", clientScript, "client", script}, WorkingDir: "/tmp",
				Env: slices.Concat(server.Env, env), EnvFrom: []corev1.EnvFromSource{{SecretRef: connection}},
				Resources: server.Resources, SecurityContext: server.SecurityContext,
			}},
		},
	}, nil
}

// pods returns the pods of the product's servers and of their Jobs.
func (t *trial) pods(ctx context.Context) ([]corev1.Pod, error) {
	var list corev1.PodList
	err := t.site.kubectl("get", "pods").decode(ctx, &list)
	return slices.DeleteFunc(list.Items, func(p corev1.Pod) bool { return !strings.HasPrefix(p.Name, t.name+"-") }), err
}

func (t *trial) recordDigests(ctx context.Context) error {
	pods, err := t.pods(ctx)
	for _, pod := range pods {
		t.addDigests(pod)
	}
	return err
}

// addDigests may find several for an image, if its tag has moved between the pulls of two nodes.
func (t *trial) addDigests(pod corev1.Pod) {
	statuses := slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses)
	for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		for _, status := range statuses {
			digest := status.ImageID[strings.LastIndex(status.ImageID, "@")+1:]
			if status.Name == c.Name && digest != "" && !slices.Contains(t.digests[c.Image], digest) {
				t.digests[c.Image] = append(t.digests[c.Image], digest)
			}
		}
	}
}

// describePods returns what may explain a failure, because the pods are deleted after it. It leaves out what cannot be read.
func (t *trial) describePods(ctx context.Context) string {
	commands := []command{t.site.kubectl("get", "pods,pvc"), t.site.kubectl("get", "events", "--field-selector=type=Warning")}
	pods, _ := t.pods(ctx)
	for _, pod := range pods {
		commands = append(commands, t.site.kubectl("logs", pod.Name, "--all-containers", "--prefix", "--tail=20"))
	}

	var text strings.Builder
	for _, c := range commands {
		out, _ := c.output(ctx)
		text.WriteString(out)
	}
	return text.String()
}
