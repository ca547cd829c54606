package workload

import "fmt"

// State says how a workload is doing. The zero value is not ready.
type State string

// Values of State.
const (
	// Ready means that the workload does what its spec asks for.
	Ready State = "Ready"
	// Progressing means that the workload may become ready without anyone's help.
	Progressing State = "Progressing"
	// Paused means that the workload does not become ready until a user resumes it.
	Paused State = "Paused"
	// Failed means that something must be corrected.
	Failed State = "Failed"
	// Deleting means that the deletion of the workload has begun.
	Deleting State = "Deleting"
)

// Reason identifies the cause of a [State]. Besides the constants here, it can be a reason of the controller's Ready
// condition (see api/radapp), or the reason with which Kubernetes reports a failure.
type Reason string

// Reasons of a rollout.
const (
	ReasonReady           Reason = "Ready"
	ReasonCompleted       Reason = "Completed"
	ReasonDeleting        Reason = "Deleting"
	ReasonHeld            Reason = "Held"
	ReasonPaused          Reason = "PausedByUser"
	ReasonSuspended       Reason = "Suspended"
	ReasonJobRunning      Reason = "JobRunning"
	ReasonPodsUnavailable Reason = "PodsUnavailable"
	// ReasonRollingOut means that all pods are available, but Kubernetes has yet to apply the spec to some.
	ReasonRollingOut Reason = "RollingOut"
	// ReasonProgressDeadline means that Kubernetes has given up on the rollout of a Deployment.
	ReasonProgressDeadline Reason = "ProgressDeadlineExceeded"
	// ReasonPodsRefused means that the API server rejects the pods of a Deployment.
	ReasonPodsRefused Reason = "FailedCreate"
)

// Counts are the numbers of a workload's pods. A Job wants the pods that are active.
type Counts struct{ Wanted, Existing, Updated, Available int64 }

// AllAvailable reports whether as many pods are available as the workload wants, whichever template they have.
func (c Counts) AllAvailable() bool { return c.Available >= c.Wanted }

// Rollout is how far Kubernetes has come with a workload, whether or not it is adopted.
type Rollout struct {
	State  State
	Reason Reason
	// Message describes the state in a clause such as "1 of 2 pods are available". It quotes no other message.
	Message string
	// Detail is the message with which Kubernetes reports that the workload has failed. Refusal is the one with which
	// the API server rejects its pods, and can contain rejected values.
	Detail, Refusal string
	Counts
	// AllUpdated means that no pod with an earlier template or with earlier connection data runs any more. A ready
	// workload lacks this if its update strategy leaves old pods alone, or while a Job of a CronJob runs.
	AllUpdated bool
	// Finished means that the workload has completed or failed, and starts no more pods.
	Finished bool
}

// facts are what a kind's status and update strategy say about its rollout.
type facts struct {
	Counts
	// stale means that the status describes an earlier spec.
	stale bool
	// exempt is the number of pods that the update strategy does not replace.
	exempt int64
	// lingering means that old pods may run although the counts do not show them.
	lingering         bool
	paused, completed bool
	// failure and refusal are the conditions that report that Kubernetes has given up, and that pods are rejected.
	failure, refusal fields
}

func isStale(o fields) bool {
	return o.number("status", "observedGeneration") < max(o.number("metadata", "generation"), 1)
}

func readReplicas(o fields) facts {
	return facts{stale: isStale(o), Counts: Counts{
		Wanted: o.numberOr(1, "spec", "replicas"), Existing: o.number("status", "replicas"),
		Updated: o.number("status", "updatedReplicas"), Available: o.number("status", "availableReplicas"),
	}}
}

func readDeployment(o fields) facts {
	f := readReplicas(o)
	f.paused, f.lingering = o.isTrue("spec", "paused"), o.number("status", "terminatingReplicas") > 0
	if c := o.condition("Progressing", "False"); Reason(c.text("reason")) == ReasonProgressDeadline {
		f.failure = c
	}
	if c := o.condition("ReplicaFailure", "True"); Reason(c.text("reason")) == ReasonPodsRefused {
		f.refusal = c
	}
	return f
}

func readStatefulSet(o fields) facts {
	f := readReplicas(o)
	if f.exempt = o.number("spec", "updateStrategy", "rollingUpdate", "partition"); replacesOnDelete(o) {
		f.exempt = f.Wanted
	}
	return f
}

func readDaemonSet(o fields) facts {
	nodes := o.number("status", "desiredNumberScheduled")
	f := facts{stale: isStale(o), Counts: Counts{
		Wanted: nodes, Existing: nodes, Updated: o.number("status", "updatedNumberScheduled"), Available: o.number("status", "numberAvailable"),
	}}
	if replacesOnDelete(o) {
		f.exempt = nodes
	}
	return f
}

func replacesOnDelete(o fields) bool { return o.text("spec", "updateStrategy", "type") == "OnDelete" }

func readJob(o fields) facts {
	f := facts{paused: o.isTrue("spec", "suspend"), completed: o.condition("Complete", "True") != nil, failure: o.condition("Failed", "True")}
	if f.lingering = !f.completed && f.failure == nil; f.lingering { // The pods of a Job are never replaced.
		active := o.number("status", "active")
		f.Counts = Counts{Wanted: active, Existing: active, Updated: active, Available: o.number("status", "ready")}
	}
	return f
}

func readCronJob(o fields) facts {
	return facts{paused: o.isTrue("spec", "suspend"), lingering: len(o.objects("status", "active")) > 0}
}

// rollout judges the facts of an object of the kind.
func (k *Kind) rollout(o fields, held bool) Rollout {
	f := k.read(o)
	r := Rollout{
		Counts: f.Counts, AllUpdated: !f.stale && !f.lingering && f.Updated >= f.Existing,
		Finished: k.Runs == ToCompletion && (f.completed || f.failure != nil), Refusal: f.refusal.text("message"),
	}
	switch {
	case o.at("metadata", "deletionTimestamp") != nil:
		return r.is(Deleting, ReasonDeleting, "it is being deleted")
	case k.Runs == OnSchedule && f.paused:
		return r.is(Ready, ReasonSuspended, "it is suspended, so it starts no Jobs")
	case k.Runs == OnSchedule:
		return r.is(Ready, ReasonReady, "it is scheduled")
	case f.completed:
		return r.is(Ready, ReasonCompleted, "it has completed")
	// Without a pause or a held revision, the annotation is left over from an earlier hold.
	case held && !r.Finished && (f.paused || f.exempt > 0 || k.revisionHeld(o)):
		return r.is(Progressing, ReasonHeld, "its rollout is held")
	case f.failure != nil && !f.stale:
		r.Detail = f.failure.text("message")
		return r.is(Failed, Reason(f.failure.text("reason")), "it has failed with "+f.failure.text("reason"))
	case k.Runs == ToCompletion && f.paused:
		return r.is(Paused, ReasonSuspended, "it is suspended")
	case k.Runs == ToCompletion:
		return r.is(Progressing, ReasonJobRunning, "it has not completed")
	}
	return r.continuous(f)
}

// continuous judges a workload that keeps its pods running. It is ready when all pods are available, and those that
// the update strategy replaces are updated.
func (r Rollout) continuous(f facts) Rollout {
	total := max(f.Wanted, f.Existing)
	available := fmt.Sprintf("%d of %d pods are available", f.Available, total)
	switch {
	case !f.stale && f.AllAvailable() && f.Existing <= f.Wanted && f.Updated >= f.Wanted-f.exempt:
		if f.Updated < f.Existing {
			available += fmt.Sprintf(", and its update strategy leaves %d with an earlier template", f.Existing-f.Updated)
		}
		return r.is(Ready, ReasonReady, available)
	case f.paused && !f.stale && f.Updated < total:
		return r.is(Paused, ReasonPaused, "its rollout is paused")
	case f.refusal != nil:
		return r.is(Progressing, ReasonPodsRefused, available)
	case f.Available < total:
		return r.is(Progressing, ReasonPodsUnavailable, available)
	case f.stale:
		return r.is(Progressing, ReasonRollingOut, "Kubernetes has not processed its latest change")
	case f.Updated >= total:
		return r.is(Progressing, ReasonRollingOut, fmt.Sprintf("it is scaling down from %d to %d pods", total, f.Wanted))
	}
	return r.is(Progressing, ReasonRollingOut, fmt.Sprintf("%d of %d pods are updated", f.Updated, total))
}

func (r Rollout) is(state State, reason Reason, message string) Rollout {
	r.State, r.Reason, r.Message = state, reason, message
	return r
}
