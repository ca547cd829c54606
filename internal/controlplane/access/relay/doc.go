// Package relay carries the server's Kubernetes requests to registered clusters, whose controllers connect to the
// server. Each request is a call in the store, so the process that sends it need not be the one that the
// controller is connected to.
//
// # Guarantees
//
//   - A call is leased once and never runs after its expiry. Its sender repeats an unanswered request as a new call.
//   - A call is not leased while an earlier write to the same object is neither answered nor expired.
//   - Requests and answers are stored sealed.
//   - The watches of a cluster share one call. Each gets its events in order and without gaps, or ends.
//   - A cluster in which nothing changes costs one call in five minutes, also if it lacks a kind or a permission that a watch waits for.
//   - A client that does not read its watch delays no other.
//
// # Design
//
// A call is one HTTP request to Kubernetes, so confinement, ownership and readiness are the same code for every cluster. Relaying a
// Target's methods would take fewer round trips, but the controller would need the caller's permissions and the run's state, and would
// have to be upgraded with the server. A tunnel would need routing between replicas. Repeating a call is safe, because the Target writes
// with server-side apply and preconditions. Calls have a table of their own, so that no list, stream or backup contains them. A long poll
// only announces calls, so a cut connection or a revoked credential leases nothing. The controller impersonates a ServiceAccount, so the
// cluster's RBAC limits what the server can do.
package relay
