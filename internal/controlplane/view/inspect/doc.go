// Package inspect serves the Kubernetes objects of resources: their list, their YAML and the logs of their pods.
//
// The server reads them with its own credentials, and must not lend those. A caller gets the content of an object only if
//
//   - it has the permission [auth.Inspect] at a resource,
//   - the object verifiably belongs to that resource, or is a pod of one that does, and
//   - the object's namespace is granted to the resource's group or environment, or is that of a service's project. For a member of
//     a team, it must be the team's.
//
// The audit log records each such request. Secrets are never read, and the YAML has no value that may be one.
//
// # Design
//
// Revisions are compared on request, from those that Kubernetes keeps, because a stored copy would need values or their hashes, and a write
// for each release. An operation on an adopted workload does not wait for the rollout, because a crash would then fail it, and the
// controller would repeat it.
package inspect
