// Package deploy runs templates on package applier, whose guarantees it has.
//
// Each deployment of a run is a frame (run.go, nested.go), and each resource a node (node.go), which produces an item of the applier.
// A node evaluates its body on demand, and fetches the live state that expressions read outside the expansion's lock (runtime.go).
// In a what-if, they read predicted state instead (preview_state.go).
package deploy
