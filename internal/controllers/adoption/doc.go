// Package adoption implements the controller that adopts annotated workloads. It pairs each workload with
// an Applications.Core/containers resource, injects connection data into the pod template, and releases the
// rollouts that the admission policy holds.
//
// A reconcile is a list of named steps (reconcile.go). They take a snapshot of the workload (snapshot.go) and gather facts (facts.go),
// from which one pure function decides whether the rollout starts (decide.go). The remaining steps carry that out.
//
// connections.go finds the data of each connection, also without the server, and grants.go the workload's cloud identity.
// helmrelease.go reads what a Helm release has yet to write, and hookrelease.go ties a hook to its release. available.go recognizes a
// rollback. release.go releases a held rollout, and stop.go stops managing a workload. kind.go has the pause rules of each kind,
// revisionhold.go holds what a pause cannot, and job.go connects Jobs. bookmark.go lets a restart skip a workload.
// docs/reference/kinds/deployment.md lists the fields that are written.
//
// The status of a held workload must look unfinished to every tool (admission.go). A new StatefulSet reports no ready pods, because a
// missing observedGeneration means nothing to Flux and Helm 4. A held Deployment loses its condition Progressing, so that the hold does
// not count against its deadline. A Job gets no condition Suspended, because Argo CD takes a Job that was once suspended for completed.
//
// # Design
//
// A hold that always needs the server and a Ready Recipe would prolong a team's outage, so a workload can roll out with the connection
// data that was delivered last. The connection Secrets are the record of that, which needs no further copy of a password, and gives a
// namespace only what it has already received. A denial removes the record, so that no outage lifts it. The record grants nothing,
// because a tenant can write it.
//
// A rollout waits only for a change of a Recipe that came with it. A rollback and a CronJob do not wait even for that, because their wait
// is an outage. Admission still holds them, because Helm writes a Recipe after its workloads. The status annotation records which
// templates have been available, since a held StatefulSet has a revision too. A hook that must not start is marked as failed, because
// Helm would take its deletion for a success. Only Argo CD is told of a stall, because Flux answers an early failure by uninstalling a
// starting database. The way around a stopped controller is a label, because kubectl rollout undo replaces the annotations. It lasts for
// one change, because a forgotten label would let pods start without a new connection.
package adoption
