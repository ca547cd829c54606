// Package topology serves the live picture of an installation: its resources, their recipes and their Kubernetes
// objects, each with its health.
//
// All viewers and questions share one model in memory, which exists while it is in use and for an hour after that. It follows the
// change feed and watches the clusters, and it encodes each changed node once. A question about one application reads only the nodes that
// members.go finds for it.
//
// The model is the only source of health, whose rules are in health.go. The topology stream, the graph stream,
// [Hub.Graph], [Hub.Health] and [Hub.Report] are views of it.
//
// # Guarantees
//
//   - A snapshot and the changes after it add up to the snapshot that a new viewer would get.
//   - A viewer gets only the nodes of resources that it may read, and the outlines that outline.go describes. It gets the state of a
//     Kubernetes object only if it may read the whole plane, or a resource that the object verifiably belongs to.
//   - The health that a viewer gets depends only on the nodes that it may see, and not on the view that it asks for.
//   - A watch across a cluster changes no node. It keeps only what the watches of the namespaces in use would have.
//   - Every view has the edges of edges.go. Found edges change no health, and lead only to resources that the viewer sees.
//   - A workload that refers to the Secret of a Recipe is its client. One without annotations is a reader, as readers.go describes.
//   - Secrets are never read, and nodes contain no properties.
//   - Nodes, watches and watched objects are divided among tenants by the rule of package share.
//   - A stream that begins with one application waits for no other. Its partial snapshots are exempt from the guarantees of equal
//     snapshots and equal health, as early.go describes, so nothing that decides may read them.
//   - A slow viewer delays nobody. It gets a new snapshot instead of the changes that it has missed.
//
// # Design
//
// Storing the live state would turn every restart of a pod into a transaction, and with only the change stream, each browser would read
// the graph again after every change. One watch across the cluster serves a kind only once enough namespaces need it, because it would
// otherwise read mostly the objects of others. Anybody can write any Kubernetes id into a resource, which is why an object must
// verifiably belong to it. Clients derive no health, so they cannot disagree. A server without replicas is a fact beside the health,
// because somebody has asked for it, and pipelines wait for Ready.
//
// The model outlives its users because no smaller one can decide that an application is ready: a workload in any namespace may name it.
// That costs the memory and the watches of an open dashboard for an hour, and the first question after that reads everything again.
//
// An outline is a second form of a node, and no permission to read, so no other route can show it by mistake. It has the health that
// administrators see, so that a release which waits ends in the same way for them and for a member.
package topology
