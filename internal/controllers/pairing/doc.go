// Package pairing keeps a control plane resource in sync with the Kubernetes object that it is paired with. A
// controller may call a [Runner] as often as it likes. Each call advances through these steps as far as it can
// without blocking: poll the operation in flight, read the resource, PUT it if it differs, and delete the
// resources that the object was paired with before.
//
// # Guarantees
//
//   - At most one operation per object is in flight. A call returns after an asynchronous response and
//     continues after a synchronous one.
//   - A resource is up to date only if the desired state, including resolved ids, matches both the last
//     successful PUT and the live resource.
//   - Resources do not leak. Ids are deterministic, [Record.Resource] is stored before the first PUT of an id,
//     and a lost record is rebuilt from the resource. A resource with another owner is never changed or
//     deleted.
//   - A failure is retried with capped exponential backoff, and immediately when the desired state or one of
//     its dependencies changes. A deletion that a cloud's protection has refused is not retried on a timer.
//
// A Runner is stateless. The caller stores the [Record], for example in a Recipe's status or a Deployment's
// annotation.
//
// # Design
//
// The hash of the desired state is stored when its operation succeeds, and a second hash of the live values detects drift. Comparing with
// the desired state would take every normalization for drift, and PUT forever. The resource takes precedence over the object's status,
// which can be lost, restored or forged: every DELETE names the owner's uid, and the host in a resume token is ignored. A new resource is
// created before the old one is deleted, so that no workload is connected to a deleted one. Failures are recorded with their retry time,
// so that a restart does not repeat them all.
//
// After a start, Ready objects are read in batches. A cache would hold every secret, and a list would not be authorized for each
// namespace. A batch can only confirm: a reconcile that must write reads again, so a stale response deletes and releases nothing. After
// a reconnect, an object is skipped if its responses have the version of those that confirmed it. After an orderly restart, a
// bookmark spares the unchanged workloads even that. Recipes are always compared, because their source Secrets may have changed.
package pairing
