package operator

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

func TestStatusNamesTheProblemOfTheNewestPods(t *testing.T) {
	const crashes = `{name: c, state: {waiting: {reason: CrashLoopBackOff, message: hunter2}}, lastState: {terminated: {exitCode: 3}}}`
	for want, containers := range map[string][]string{
		"crashes with exit code 3": {`{name: c}`, crashes},
		"out of memory":            {`{name: c, state: {terminated: {exitCode: 137, reason: OOMKilled}}}`},
		"cannot pull":              {`{name: c, state: {waiting: {reason: ErrImagePull}}}`},
		"secret stripe not found":  {`{name: c, state: {waiting: {reason: CreateContainerConfigError, message: secret stripe not found}}}`},
		"(RunContainerError)":      {`{name: c, state: {waiting: {reason: RunContainerError, message: hunter2}}}`},
		"":                         {crashes, `{name: c}`},
	} {
		pods := make([]unstructured.Unstructured, len(containers))
		for i, container := range containers {
			text := fmt.Appendf(nil, `{kind: Pod, metadata: {creationTimestamp: "202%d-01-01T00:00:00Z", labels: {pod-template-hash: r%[1]d}},`+
				` status: {containerStatuses: [%s]}}`, i, container)
			if err := yaml.Unmarshal(text, &pods[i]); err != nil {
				t.Fatal(err)
			}
		}

		got := withPodProblem(instanceState{Lifecycle: v1alpha1.LifecycleUpdateInProgress}, pods)
		unavailable := got.Lifecycle == v1alpha1.LifecycleUnavailable
		if !strings.Contains(got.Detail, want) || strings.Contains(got.Detail, "hunter2") || unavailable != (want != "") {
			t.Errorf("got %+v, want the cause %q", got, want)
		}
	}
}
