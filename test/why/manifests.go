package why

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// workload describes a workload named web. Its fields are parts of YAML flow mappings.
type workload struct {
	kind                                              string
	metadata, annotations, spec, fate, pod, container string
}

// offNode keeps a pod away from the simulated node, so that its status can be written.
const offNode = "schedulerName: none"

func join(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), ", ")
}

// with returns the manifest of the workload, followed by the others. Without annotations, it is adopted.
func (w workload) with(others ...string) []string {
	kind, group, restart, spec := cmp.Or(w.kind, "Deployment"), "apps", "Always", "selector: {matchLabels: {app: web}}"
	if strings.HasSuffix(kind, "Job") {
		group, restart, spec = "batch", "Never", "backoffLimit: 0"
	}
	container := join("name: main, image: app:1, env: [{name: PASSWORD, value: "+Canary+"}]", w.container)
	spec = join(spec, w.spec, fmt.Sprintf("template: {metadata: {labels: {app: web}, annotations: {%s}}, spec: {%s}}",
		w.fate, join("restartPolicy: "+restart, "containers: [{"+container+"}]", w.pod)))
	if kind == "CronJob" {
		spec = "schedule: '0 0 29 2 *', jobTemplate: {spec: {" + spec + "}}"
	}
	metadata := join("name: web, annotations: {"+cmp.Or(w.annotations, "radapp.io/enabled: 'true'")+"}", w.metadata)
	return append([]string{fmt.Sprintf("{apiVersion: %s/v1, kind: %s, metadata: {%s}, spec: {%s}}", group, kind, metadata, spec)}, others...)
}

// connected returns a Deployment and the Recipe db that it connects to.
func connected(spec string) []string {
	return workload{annotations: "radapp.io/connection-db: db"}.with(recipe(spec))
}

func recipe(spec string) string {
	return "{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: db}, spec: {" + spec + "}}"
}

// provisioned completes a fault whose Deployment connects to a Recipe that runs the template.
func provisioned(f Fault, template string) Fault {
	f.template, f.manifests = template, connected("type: "+extenders+", recipe: "+f.Name)
	return f
}

// absent is the template of a recipe whose file does not exist.
const absent = "absent"

// template returns a recipe with one resource, named server. The resource's properties are on line 7.
func template(resourceType, properties string) string {
	return `{"$schema": "https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#", "languageVersion": "2.0",
"contentVersion": "1.0.0.0", "parameters": {"context": {"type": "object"},
  "key": {"type": "securestring", "defaultValue": "` + Canary + `"}},
"imports": {"kubernetes": {"provider": "Kubernetes", "version": "1.0.0",
  "config": {"namespace": "[parameters('context').runtime.kubernetes.namespace]", "kubeConfig": ""}}},
"resources": {"server": {"import": "kubernetes", "type": "` + resourceType + `", "properties":
  {` + properties + `}}}}`
}

// serverTemplate returns a recipe that creates a Deployment whose pod has the fate.
func serverTemplate(fate, readyTimeout string) string {
	return template("apps/Deployment@v1", `"metadata": {"name": "server", "annotations": {"radapp.io/ready-timeout": "`+readyTimeout+`"}},
"spec": {"selector": {"matchLabels": {"app": "server"}}, "template": {
  "metadata": {"labels": {"app": "server"}, "annotations": {"fakenode/fate": "`+fate+`"}},
  "spec": {"containers": [{"name": "db", "image": "db:1", "env": [{"name": "KEY", "value": "[parameters('key')]"}]}]}}}`)
}

// waiting returns the status of a pod whose container waits. If it has run before, ended is the reason why it stopped.
func waiting(reason, message, ended string) corev1.PodStatus {
	c := corev1.ContainerStatus{Name: "main", Image: "app:1"}
	c.State.Waiting = &corev1.ContainerStateWaiting{Reason: reason, Message: message}
	if ended == "" {
		return corev1.PodStatus{Phase: corev1.PodPending, ContainerStatuses: []corev1.ContainerStatus{c}}
	}
	c.RestartCount, c.LastTerminationState.Terminated = 4, &corev1.ContainerStateTerminated{Reason: ended, ExitCode: 137, Message: Canary}
	return corev1.PodStatus{Phase: corev1.PodRunning, ContainerStatuses: []corev1.ContainerStatus{c}}
}

// unready is the status of a pod whose container runs but is not ready.
var unready = corev1.PodStatus{Phase: corev1.PodRunning, ContainerStatuses: []corev1.ContainerStatus{
	{Name: "main", Image: "app:1", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}},
}}
