package workloadtest

import (
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/workload"
)

const (
	ready, progressing, paused, failed = workload.Ready, workload.Progressing, workload.Paused, workload.Failed

	// These are the findings of radial doctor about a workload's pods.
	unavailable, failing = "warning PodsUnavailable:web", "error WorkloadFailing:web"
)

var (
	pausedByUser = report{reason: radapp.ReasonPausedByUser, message: "a user paused it"}
	overdue      = condition("Progressing", "False", "ProgressDeadlineExceeded", "it took too long")
	jobComplete  = condition("Complete", "True", "CompletionsReached", "")
	jobFailed    = condition("Failed", "True", "BackoffLimitExceeded", "it has reached its limit")
)

// rolloutCases are the stages of a rollout, with each update strategy.
var rolloutCases = []Case{
	{Name: "a Deployment that is rolled out", status: replicas(1, 1, 1), State: ready, Reason: "Ready"},
	{Name: "a Deployment without replicas", spec: "replicas: 0", status: replicas(0, 0, 0), State: ready, Reason: "Ready"},
	{Name: "a Deployment without a status", State: progressing, Reason: "PodsUnavailable", Findings: unavailable,
		Root: Root{"PodsUnavailable", "Deployment shop/web", "0 of 1 pods are available", "rollout status"}},
	{Name: "a Deployment whose status is that of an earlier spec", status: earlier(replicas(1, 1, 1)),
		State: progressing, Reason: "RollingOut", Findings: unavailable,
		Root: Root{"RollingOut", "Deployment shop/web", "has not processed", "rollout status"}},
	{Name: "a Deployment with an old pod beside the new one", status: replicas(2, 1, 2), State: progressing, Reason: "RollingOut",
		Root: Root{"RollingOut", "Deployment shop/web", "1 of 2 pods are updated", "rollout status"}, Findings: unavailable},
	{Name: "a Deployment that is scaling down", status: replicas(2, 2, 2), State: progressing, Reason: "RollingOut",
		Root: Root{"RollingOut", "Deployment shop/web", "from 2 to 1", "rollout status"}, Findings: unavailable},
	{Name: "a Deployment whose old pod is terminating", status: replicas(1, 1, 1) + ", terminatingReplicas: 1",
		State: ready, Reason: "Ready", OldPods: true},
	{Name: "a Deployment past its deadline", status: replicas(1, 1, 0) + ", " + overdue, State: failed, Reason: "ProgressDeadlineExceeded",
		Root: Root{"ProgressDeadlineExceeded", "Deployment shop/web", "", "logs deployment/web"}, Findings: failing},
	{Name: "a Deployment that was changed after it passed its deadline", status: earlier(replicas(1, 1, 0)) + ", " + overdue,
		State: progressing, Reason: "PodsUnavailable", Root: Root{"PodsUnavailable", "Deployment shop/web", "", "wait"}, Findings: unavailable},
	{Name: "a Deployment that was created paused", spec: "paused: true", status: replicas(0, 0, 0), report: pausedByUser,
		State: paused, Reason: "PausedByUser", Root: Root{"PausedByUser", "Deployment shop/web", "", "rollout resume"}, Findings: unavailable},
	{Name: "a paused Deployment with a change to roll out", spec: "paused: true", status: replicas(1, 0, 1), report: pausedByUser,
		State: paused, Reason: "PausedByUser", Root: Root{"PausedByUser", "Deployment shop/web", "", "rollout resume"}},
	{Name: "a paused Deployment with nothing to roll out", spec: "paused: true", status: replicas(1, 1, 1), report: pausedByUser,
		State: ready, Reason: "Ready"},
	{Name: "a Deployment whose deletion waits", metadata: "finalizers: [example.com/backup], deletionTimestamp: '" + longAgo + "'",
		status: replicas(1, 1, 1), State: workload.Deleting, Reason: "Deleting", Findings: "error FinalizerStuck:web",
		Root: Root{"FinalizerStuck", "Deployment shop/web", "example.com/backup", "finalizers"}},

	{Name: "a StatefulSet that is rolled out", Kind: workload.StatefulSet, status: replicas(1, 1, 1), State: ready, Reason: "Ready"},
	{Name: "a StatefulSet in mid-rollout whose pods are all available", Kind: workload.StatefulSet, spec: "replicas: 3",
		status: replicas(3, 1, 3), State: progressing, Reason: "RollingOut", Findings: unavailable,
		Root: Root{"RollingOut", "StatefulSet shop/web", "1 of 3 pods are updated", "rollout status"}},
	{Name: "a StatefulSet that is updated down to its partition", Kind: workload.StatefulSet, spec: "replicas: 3, " + partition1,
		status: replicas(3, 2, 3), State: ready, Reason: "Ready", OldPods: true},
	{Name: "a StatefulSet that has not reached its partition", Kind: workload.StatefulSet, spec: "replicas: 3, " + partition1,
		status: replicas(3, 1, 3), State: progressing, Reason: "RollingOut", Findings: unavailable,
		Root: Root{"RollingOut", "StatefulSet shop/web", "", "rollout status"}},
	{Name: "a StatefulSet with OnDelete and old pods", Kind: workload.StatefulSet, spec: onDelete, status: replicas(1, 0, 1),
		report: pausedByUser, State: ready, Reason: "Ready", OldPods: true},
	{Name: "a StatefulSet with OnDelete and no available pod", Kind: workload.StatefulSet, spec: onDelete, status: replicas(1, 1, 0),
		report: pausedByUser, State: progressing, Reason: "PodsUnavailable", Findings: unavailable,
		Root: Root{"PodsUnavailable", "StatefulSet shop/web", "0 of 1", "wait"}},

	{Name: "a DaemonSet that is rolled out", Kind: workload.DaemonSet, status: nodes(2, 2, 2), State: ready, Reason: "Ready"},
	{Name: "a DaemonSet that selects no node", Kind: workload.DaemonSet, status: nodes(0, 0, 0), State: ready, Reason: "Ready"},
	{Name: "a DaemonSet without a status", Kind: workload.DaemonSet, State: progressing, Reason: "RollingOut", Findings: unavailable,
		Root: Root{"RollingOut", "DaemonSet shop/web", "has not processed", "rollout status"}},
	{Name: "a DaemonSet in mid-rollout whose pods are all available", Kind: workload.DaemonSet, status: nodes(2, 1, 2),
		State: progressing, Reason: "RollingOut", Root: Root{"RollingOut", "DaemonSet shop/web", "1 of 2", "wait"}, Findings: unavailable},
	{Name: "a DaemonSet with OnDelete and old pods", Kind: workload.DaemonSet, spec: onDelete, status: nodes(2, 0, 2),
		report: pausedByUser, State: ready, Reason: "Ready", OldPods: true},
}

var jobCases = []Case{
	{Name: "a Job that runs", Kind: workload.Job, status: "active: 1, ready: 1", State: progressing, Reason: "JobRunning",
		Root: Root{"JobRunning", "Job shop/web", "has not completed", "logs -f"}},
	{Name: "a Job that has completed after a failed pod", Kind: workload.Job, status: jobComplete, State: ready, Reason: "Completed",
		others: []string{podOf(workload.Job, "", exited("Failed", "containerStatuses", "main"))}},
	{Name: "a Job that has failed", Kind: workload.Job, status: jobFailed, State: failed, Reason: "BackoffLimitExceeded",
		others: []string{podOf(workload.Job, "", exited("Failed", "containerStatuses", "main"))}, Findings: failing,
		Root: Root{"ContainerExited", "Pod shop/web-1", "BackoffLimitExceeded", "logs pod/web-1"}},
	{Name: "a Job whose pod was evicted", Kind: workload.Job, status: jobFailed, State: failed, Reason: "BackoffLimitExceeded",
		others: []string{podOf(workload.Job, "", "phase: Failed, reason: Evicted, message: 'The node was low on resource: memory. "+Canary+"'")},
		Root:   Root{"Evicted", "Pod shop/web-1", "low on resource: memory", "resource requests"}, Findings: failing},
	{Name: "a Job past its deadline", Kind: workload.Job, status: condition("Failed", "True", "DeadlineExceeded", "it took too long"),
		State: failed, Reason: "DeadlineExceeded", Root: Root{"DeadlineExceeded", "Job shop/web", "", "logs job/web"}, Findings: failing},
	{Name: "a suspended Job", Kind: workload.Job, spec: "suspend: true", report: pausedByUser, State: paused, Reason: "Suspended",
		Root: Root{"Suspended", "Job shop/web", "", `"suspend":false`}},

	{Name: "a CronJob without Jobs", Kind: workload.CronJob, State: ready, Reason: "Ready"},
	{Name: "a suspended CronJob", Kind: workload.CronJob, spec: "suspend: true", report: pausedByUser, State: ready, Reason: "Suspended"},
	{Name: "a CronJob whose Job runs after an earlier one has failed", Kind: workload.CronJob, status: "active: [{name: nightly}]",
		others: []string{job("earlier", 2020, jobFailed), job("nightly", 2021, "active: 1")}, State: ready, Reason: "Ready", OldPods: true},
	{Name: "a CronJob whose latest Job has failed", Kind: workload.CronJob, State: ready, Reason: "Ready", Findings: failing,
		others: []string{job("earlier", 2020, jobComplete), job("nightly", 2021, jobFailed),
			podOf(workload.CronJob, "", exited("Failed", "containerStatuses", "main"))},
		Root: Root{"ContainerExited", "Pod shop/web-1", "Job shop/nightly", "logs pod/web-1"}},
}

// everyKindCases returns the cases that are the same for all kinds, so that they also cover a new one.
func everyKindCases() (all []Case) {
	holds := map[*workload.Kind]struct{ spec, status string }{
		workload.Deployment:  {"paused: true", replicas(1, 0, 1)},
		workload.StatefulSet: {"updateStrategy: {rollingUpdate: {partition: 2147483647}}", replicas(1, 0, 1)},
		workload.DaemonSet:   {onDelete, nodes(1, 0, 1)},
		workload.Job:         {"suspend: true", ""},
		workload.CronJob:     {"suspend: true", ""},
	}
	for _, k := range workload.Kinds {
		c := missingRecipe("a held " + k.Name + " whose Recipe does not exist")
		c.Kind, c.spec, c.status = k, holds[k].spec, holds[k].status
		all = append(all, c)
		if k.HasPods() {
			c = podFails("a "+k.Name+" whose image cannot be pulled", "ImagePullBackOff", Root{"", "", "app:1", "pull secrets"},
				podOf(k, "nodeName: node", waiting("ImagePullBackOff", Canary)))
			c.Kind, c.status = k, c.status+", desiredNumberScheduled: 1, active: 1"
			all = append(all, c)
		}
	}
	return all
}
