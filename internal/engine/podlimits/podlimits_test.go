package podlimits

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

func TestAReplacementMustFitTheLimitsWithoutThePodThatItReplaces(t *testing.T) {
	const (
		small   = "containers: [{name: db, resources: {requests: {memory: 256Mi}}}]"
		large   = "containers: [{name: db, resources: {requests: {memory: 1Gi}}}]"
		limited = "containers: [{name: db, resources: {limits: {memory: 1Gi}}}]"
		helper  = "\ninitContainers: [{name: helper, resources: {requests: {memory: 1Gi}}"
	)
	within := func(item string) string { return "ranges: [{spec: {limits: [{" + item + "}]}}]" }
	quota := func(spec, used string) string {
		return "quotas: [{spec: {" + spec + "}, status: {used: {" + used + "}}}]"
	}
	exact := quota("hard: {requests.memory: 1Gi, pods: 1}", "requests.memory: 256Mi, pods: 1")
	ofClass := quota("hard: {memory: 1Mi}, scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: In, values: [high]}]}", "")

	for name, c := range map[string]struct {
		limits, pod string
		replicas    int
		refusal     string
	}{
		"above the default limit":   {within("type: Container, default: {memory: 512Mi}"), large, 1, "default memory limit of 512Mi"},
		"with its own limit":        {within("type: Container, default: {memory: 512Mi}"), limited, 1, ""},
		"above the maximum":         {within("type: Container, max: {memory: 512Mi}"), limited, 1, "at most 512Mi for container db"},
		"below the minimum":         {within("type: Container, min: {memory: 512Mi}"), small, 1, "at least 512Mi"},
		"a pod without a limit":     {within("type: Pod, max: {memory: 2Gi}"), large, 1, "at most 2Gi for a pod"},
		"above the ratio":           {within("type: Container, default: {memory: 1Gi}, maxLimitRequestRatio: {memory: 3}"), small, 1, "3 times"},
		"at the ratio":              {within("type: Container, default: {memory: 1Gi}, maxLimitRequestRatio: {memory: 4}"), small, 1, ""},
		"a range for claims":        {within("type: PersistentVolumeClaim, max: {storage: 1Gi}"), large, 1, ""},
		"exactly the quota":         {exact, large, 1, ""},
		"with an init container":    {exact, large + helper + "}]", 1, ""},
		"with a sidecar":            {exact, large + helper + ", restartPolicy: Always}]", 1, "they need 2Gi"},
		"too many pods":             {exact, small, 2, "1 of pods"},
		"others use the quota":      {quota("hard: {memory: 1Gi}", "memory: 512Mi"), large, 1, "leaves them 768Mi"},
		"a quota that was lowered":  {quota("hard: {memory: 128Mi}", "memory: 256Mi"), small, 1, "leaves them 128Mi"},
		"a quota without a status":  {quota("hard: {memory: 900Mi}", ""), large, 1, "leaves them 900Mi"},
		"a quota on limits":         {quota("hard: {limits.memory: 8Gi}", ""), small, 1, "sets limits.memory"},
		"a full quota of others":    {quota("hard: {services: 1}", "services: 2"), small, 1, ""},
		"a quota for Jobs":          {quota("hard: {memory: 1Mi}, scopes: [Terminating]", ""), small, 1, ""},
		"a quota for another class": {ofClass, small, 1, ""},
		"a quota for its class":     {ofClass, small + "\npriorityClassName: high", 1, "leaves them 1Mi"},
	} {
		var n Namespace
		var old, next corev1.PodSpec
		err := errors.Join(yaml.Unmarshal([]byte(c.limits), &n), yaml.Unmarshal([]byte(small), &old), yaml.Unmarshal([]byte(c.pod), &next))
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}

		err = n.CheckReplacement([]corev1.Pod{{Spec: old}}, next, c.replicas)
		if (err == nil) != (c.refusal == "") || !strings.Contains(fmt.Sprint(err), c.refusal) {
			t.Errorf("%s: got %v, want the refusal %q", name, err, c.refusal)
		}
	}
}
