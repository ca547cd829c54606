package recipetest

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
)

// testUpgrade deploys the previous version, stores data in it, and checks what survives the current version.
func (in *instance) testUpgrade(ctx context.Context) {
	u := in.test.Upgrade
	if u.Parameters == nil {
		u.Parameters = in.test.Parameters
	}
	before, ok := in.deployStep(ctx, "previous version", u.From, u.Parameters)
	if !ok || !in.podStep(ctx, "seed", u.Seed, before) {
		return
	}
	claims, claimsErr := in.claims(ctx, before)
	after, ok := in.deployStep(ctx, "upgrade", in.file.Recipe, in.test.Parameters)
	if !ok {
		return
	}
	in.assert("assertions after the upgrade", after)
	in.step("secrets survive", func() error {
		var problems []string
		for _, name := range slices.Sorted(maps.Keys(fieldsOf(before.Secrets))) {
			if !slices.Contains(u.MayChange, name) && !equal(fieldsOf(before.Secrets)[name], fieldsOf(after.Secrets)[name]) {
				problems = append(problems, fmt.Sprintf("the secret %q changed; if that is intended, list it in upgrade.mayChange", name))
			}
		}
		return joinProblems(problems)
	})
	in.step("volumes survive", func() error {
		if claimsErr != nil {
			return claimsErr
		}
		return in.checkVolumes(ctx, claims, before, after)
	})
	in.podStep(ctx, "verify", u.Verify, after)
}

// claims returns the UIDs of the PersistentVolumeClaims by name. On a cluster, they include those of StatefulSets.
func (in *instance) claims(ctx context.Context, o outcome) (map[string]types.UID, error) {
	uids := map[string]types.UID{}
	for _, x := range o.Objects {
		if x.GetKind() == "PersistentVolumeClaim" {
			uids[x.GetName()] = x.GetUID()
		}
	}
	if in.Cluster == nil {
		return uids, nil
	}
	list, err := in.Cluster.client.CoreV1().PersistentVolumeClaims(in.namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	for _, claim := range list.Items {
		if claim.DeletionTimestamp == nil {
			uids[claim.Name] = claim.UID
		}
	}
	return uids, nil
}

func (in *instance) checkVolumes(ctx context.Context, previous map[string]types.UID, before, after outcome) error {
	current, err := in.claims(ctx, after)
	if err != nil {
		return err
	}
	var problems []string
	for _, name := range slices.Sorted(maps.Keys(previous)) {
		if current[name] != previous[name] {
			problems = append(problems, "PersistentVolumeClaim/"+name+" was deleted or replaced, so its data is lost")
		}
	}
	mounted := after.mountedClaims()
	for _, name := range slices.Sorted(maps.Keys(before.mountedClaims())) {
		if !mounted[name] {
			problems = append(problems, "PersistentVolumeClaim/"+name+" is no longer mounted")
		}
	}
	return joinProblems(problems)
}

// podStep runs a seed or verify step where containers can run. It returns false if the step failed.
func (in *instance) podStep(ctx context.Context, name string, s *podStep, o outcome) bool {
	switch {
	case s == nil:
	case in.Cluster == nil:
		in.skip(name, "the data is not checked without --cluster")
	case in.Cluster.simulated:
		in.skip(name, "the data is not checked, because the simulated node runs no containers: use radial dev start --node real")
	default:
		return in.step(name, func() error { return in.runPod(ctx, name, s, o) })
	}
	return true
}

// runPod runs a container to completion, with the variables of a connection named "resource".
func (in *instance) runPod(ctx context.Context, name string, s *podStep, o outcome) error {
	c, api := in.Cluster, in.Cluster.client.CoreV1()
	variables, _ := connection.Merge(map[string]map[string]any{"resource": connection.Values(nil, fieldsOf(o.Values), fieldsOf(o.Secrets))})
	secret, err := api.Secrets(in.namespace).Create(ctx,
		&corev1.Secret{ObjectMeta: generatedMeta(name), StringData: variables}, metav1.CreateOptions{})
	if err != nil {
		return err
	}
	from := &corev1.SecretEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: secret.Name}}
	pod, err := api.Pods(in.namespace).Create(ctx, &corev1.Pod{ObjectMeta: generatedMeta(name), Spec: corev1.PodSpec{
		RestartPolicy: corev1.RestartPolicyNever, AutomountServiceAccountToken: new(bool),
		Containers: []corev1.Container{{
			Name: name, Image: s.Image, Command: s.Command, Args: s.Args, EnvFrom: []corev1.EnvFromSource{{SecretRef: from}},
			TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
		}},
	}}, metav1.CreateOptions{})
	if err != nil {
		return err
	}
	pods := c.dynamic.Resource(corev1.SchemeGroupVersion.WithResource("pods")).Namespace(in.namespace)
	last, err := pods.Get(ctx, pod.Name, metav1.GetOptions{})
	if err == nil {
		last, err = c.await(ctx, pods, last, podEnded)
	}
	if err != nil || core.StringAt(last.Object, "status", "phase") == string(corev1.PodSucceeded) {
		return err
	}
	_, reason := podEnded(last)
	return fmt.Errorf("the container %s", o.registered.Text(strings.TrimSpace(reason)))
}

// podEnded reports whether a pod has finished or cannot start, and describes its container.
func podEnded(pod *object) (ended bool, reason string) {
	phase := corev1.PodPhase(core.StringAt(pod.Object, "status", "phase"))
	ended = phase == corev1.PodSucceeded || phase == corev1.PodFailed
	for _, status := range listAt(pod.Object, "status", "containerStatuses") {
		state := fieldsOf(fieldsOf(status)["state"])
		if end := fieldsOf(state["terminated"]); end != nil {
			return ended, fmt.Sprintf("exited with code %v\n%s", end["exitCode"], core.StringAt(end, "message"))
		}
		if waiting := core.StringAt(state, "waiting", "reason"); waiting == "ImagePullBackOff" || waiting == "InvalidImageName" {
			return true, "cannot start: " + core.StringAt(state, "waiting", "message")
		}
	}
	return ended, "is in the phase " + string(phase)
}
