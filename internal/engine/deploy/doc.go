// Package deploy is the deployment engine. It runs the templates of stacks, recipes and plain deployments,
// including their nested deployments.
//
// A run is a dependency graph (run.go, node.go) in which resources are created in parallel as soon as their
// dependencies are ready. Extension resources are sent to targets (targets.go), and control plane resources to
// the control plane's API (resource.go). Live state that expressions read is fetched outside the plan's lock
// (runtime.go). The journal (journal.go, recorder.go) is a run's only persistent state; a later attempt of the
// same run resumes from it.
//
// # Guarantees
//
//   - Every resource is recorded as planned before it is created: in one commit if its ID is known in advance,
//     otherwise just before its creation. A process that is killed at any point therefore leaves no resource
//     that is missing from the inventory.
//   - A resumed attempt has the same result as an uninterrupted run. Resources recorded as created are skipped,
//     and the others are applied with the same body.
//   - A failure stops only the dependents of the failed resource. The error reports each failed resource once
//     with its cause, and lists the skipped resources.
//   - Results are sorted and do not depend on scheduling or parallelism.
//   - Dependents are deleted first, and a resource is only deleted from the target in which it was created. An
//     output leaves the inventory only after its resource has been deleted.
//   - Credentials and secure values never appear in the journal, resource lists, errors or events.
package deploy
