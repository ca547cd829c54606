// Package rollback checks that a plain rollback or revert undoes a mistake in the production environment that the manual prints, with
// Helm 3, Helm 4, Argo CD and Flux. Nobody approves a plan there.
package rollback
