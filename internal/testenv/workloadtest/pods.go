package workloadtest

import (
	"cmp"

	"github.com/radial-project/radial/internal/core/workload"
)

const (
	podUID, podEvent = "Pod/web-1", "Event shop/pod/web-1"
	claimVolume      = "volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]"
)

// podWaits returns the case of a Deployment whose only pod may still become ready. The root cause defaults to the pod.
func podWaits(name, findings string, root Root, others ...string) Case {
	root.Object = cmp.Or(root.Object, "Pod shop/web-1")
	return Case{Name: name, status: replicas(1, 1, 0), others: others,
		State: progressing, Reason: workload.ReasonPodsUnavailable, Root: root, Findings: findings}
}

// podFails is like podWaits for a pod whose container fails for a reason, to which the root cause's defaults.
func podFails(name string, reason workload.Reason, root Root, others ...string) Case {
	root.Reason = cmp.Or(root.Reason, string(reason))
	c := podWaits(name, failing, root, others...)
	c.State, c.Reason, c.Stage = failed, reason, workload.InPod
	return c
}

// podCases are the pods that the scheduler does not place or that do not become ready.
var podCases = []Case{
	podWaits("a pod that is starting", unavailable, Root{"PodStarting", "", "", "describe pod/web-1"}, pod(waiting("ContainerCreating", ""))),
	podWaits("a pod that runs but is not ready", unavailable, Root{"PodNotReady", "", "", "logs pod/web-1"}, pod(running(false))),
	podWaits("a pod that requests too much", failing, Root{"Unschedulable", "", "Insufficient cpu", "resource requests"},
		unscheduled("", "Unschedulable", "0/1 nodes are available: 1 Insufficient cpu.")),
	podWaits("a pod that selects no node", failing, Root{"Unschedulable", "", "selector", "node selector"},
		unscheduled("", "Unschedulable", "0/1 nodes are available: 1 node(s) didn't match Pod's node affinity/selector.")),
	podWaits("a pod with a scheduling gate", unavailable, Root{"SchedulingGated", "", "example.com/budget", "gate"},
		unscheduled("schedulingGates: [{name: example.com/budget}]", "SchedulingGated", "")),
	podWaits("a pod with a readiness gate", unavailable, Root{"ReadinessGated", "", "example.com/balanced", "condition"},
		podOf(workload.Deployment, "readinessGates: [{conditionType: example.com/balanced}]", running(true))),
	podWaits("a pod whose node no longer reports", unavailable, Root{"NodeNotReady", "", "", "describe node/node"}, pod(running(true))),
	podWaits("a pod whose claim does not exist", failing, Root{"NotFound", "PersistentVolumeClaim shop/data", "", "create it"},
		unscheduled(claimVolume, "Unschedulable", "")),
	podWaits("a pod whose claim has no storage class", failing,
		Root{"ClaimPending", "PersistentVolumeClaim shop/data", `"tape" not found`, "storageclasses"},
		unscheduled(claimVolume, "Unschedulable", ""), "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}}",
		event("PersistentVolumeClaim/data", "ProvisioningFailed", `storageclass.storage.k8s.io "tape" not found`)),
	podWaits("a crashing pod of another workload with the same labels", unavailable,
		Root{"PodsUnavailable", "Deployment shop/web", "", "rollout status"}, podOf(workload.StatefulSet, "", crashing("Error"))),
	{Name: "an evicted pod that has been replaced", status: replicas(1, 1, 1), State: ready, Reason: workload.ReasonReady,
		others: []string{pod(exited("Failed", "containerStatuses", "main") + ", reason: Evicted")}},
}

// kubeletCases are the failures that a node reports.
var kubeletCases = []Case{
	podFails("a container that crashes", "CrashLoopBackOff", Root{"", "", "exit code 1", "-c main --previous"}, pod(crashing("Error"))),
	podFails("a container that runs out of memory", "CrashLoopBackOff", Root{"OOMKilled", "", "", "limits.memory"},
		pod(crashing("OOMKilled"))),
	podFails("a command that cannot be run", "CrashLoopBackOff", Root{"StartError", "", "", "command"},
		pod(crashing("StartError")), event(podUID, "Failed", "exec: "+Canary)),
	podFails("a key that a Secret lacks", "CreateContainerConfigError", Root{"", "", "key token in Secret shop/api", "provide"},
		pod(waiting("CreateContainerConfigError", "couldn't find key token in Secret shop/api"))),
	podFails("a container that the runtime rejects", "CreateContainerError", Root{"", "", "", "describe pod/web-1"},
		pod(waiting("CreateContainerError", "invalid variable "+Canary))),
	podFails("an init container that has failed", "ContainerExited", Root{"", "", "code 3", "-c migrate"},
		pod(exited("Pending", "initContainerStatuses", "migrate"))),
	podFails("a liveness probe that fails", "CrashLoopBackOff", Root{"ProbeFailed", podEvent, "liveness probe", "probe"},
		pod(crashing("Error")), event(podUID, "Unhealthy", "Liveness probe failed: "+Canary),
		event(podUID, "Killing", "Container main failed liveness probe, will be restarted")),
	podWaits("a readiness probe that fails", unavailable, Root{"ProbeFailed", podEvent, "Readiness probe failed", "probe"},
		pod(running(false)), event(podUID, "Unhealthy", "Readiness probe failed: "+Canary)),
	podWaits("a volume that cannot be mounted", unavailable, Root{"FailedMount", podEvent, `configmap "settings" not found`, "provide"},
		pod(waiting("ContainerCreating", "")),
		event(podUID, "FailedMount", `MountVolume.SetUp failed for volume "`+Canary+`" : configmap "settings" not found`)),
	podWaits("a ConfigMap that was created after the last attempt to mount it", unavailable, Root{"PodStarting", "", "exists now", "wait"},
		pod(waiting("ContainerCreating", "")), "{apiVersion: v1, kind: ConfigMap, metadata: {name: late}}",
		event(podUID, "FailedMount", `MountVolume.SetUp failed for volume "ca" : configmap "late" not found`)),
	podWaits("a network that cannot be set up", unavailable, Root{"FailedCreatePodSandBox", podEvent, "", "describe pod/web-1"},
		pod(waiting("ContainerCreating", "")), event(podUID, "FailedCreatePodSandBox", Canary)),
}

// refused returns the case of a Deployment whose pods the API server rejects with a message.
func refused(name, message string, root Root) Case {
	root.Object = "Event shop/deployment/web"
	return Case{Name: name, status: replicas(0, 0, 0) + ", " + condition("ReplicaFailure", "True", "FailedCreate", message),
		State: progressing, Reason: workload.ReasonPodsRefused, Root: root, Findings: failing}
}

var refusalCases = []Case{
	refused("pods that exceed a quota", `pods "web-1" is forbidden: exceeded quota: small, requested: pods=1, used: pods=0, limited: pods=0`,
		Root{"QuotaExceeded", "", "small", "ResourceQuota"}),
	refused("pods that violate a security standard", `pods "web-1" is forbidden: violates PodSecurity "restricted:latest": `+Canary,
		Root{"PodSecurityViolation", "", "restricted", "securityContext"}),
	refused("pods that a webhook rejects", "the value "+Canary+" is not allowed", Root{"FailedCreate", "", "", "events --types=Warning"}),
	{Name: "a StatefulSet whose ServiceAccount does not exist", Kind: workload.StatefulSet, status: replicas(0, 0, 0),
		others: []string{event("StatefulSet/web", "FailedCreate", `create Pod web-0 failed: serviceaccount "robot" not found`)},
		State:  progressing, Reason: workload.ReasonPodsUnavailable, Findings: unavailable,
		Root: Root{"ServiceAccountNotFound", "Event shop/statefulset/web", "robot", "create the ServiceAccount"}},
}
