// Package dataloss is the one rule for which objects hold data, and for what is deleted because another object is updated.
// Every guard of data asks it: previews, approval, retention, drift, recovery, the reports of moves and the pause. See [Kinds].
package dataloss

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// Content is what is lost with an object.
type Content int

const (
	// Opaque means that the object may hold data. It is the answer for every kind that the rule does not know.
	Opaque Content = iota
	// Storage means that the object is a volume, or contains or owns volumes.
	Storage
	// Declared means that applying the object again restores all of it. Its deletion still interrupts whatever uses it.
	Declared
	// Spent means that the object has done its work, so that nothing is lost with it.
	Spent
	// Settings means that the object holds no data, but may come back with another identity or address.
	Settings
)

// MayHoldData reports whether applying a deleted object again may fail to bring back what it held.
func (c Content) MayHoldData() bool { return c == Opaque || c == Storage }

// KeepKey lists the data keys that retain their live values, separated by commas. The template's value is used only if
// the key does not exist yet, so a password generated with newGuid() is stable across runs.
//
//radial:annotation on Secrets in templates; by users
const KeepKey = "radapp.io/keep"

// declaredKinds are the kinds whose objects are completely described by what was applied. "*" matches the other kinds of a group.
var declaredKinds = []string{
	"ConfigMap", "Service", "ServiceAccount", "LimitRange", "ResourceQuota", "*.apps", "*.batch",
	"Component.dapr.io", "*.autoscaling", "*.policy", "*.rbac.authorization.k8s.io", "*.networking.k8s.io", "*.gateway.networking.k8s.io",
	"*.admissionregistration.k8s.io", "*.monitoring.coreos.com", "ObjectStore.barmancloud.cnpg.io",
}

// Of returns the content of an object. Its kind has the form "StatefulSet.apps". The object is nil if only its kind is known.
func Of(kind string, object map[string]any) Content {
	switch kind {
	case "PersistentVolume", "Namespace":
		return Storage
	case "StatefulSet.apps":
		if object == nil || len(claimTemplates(object)) > 0 {
			return Storage
		}
		return Declared
	case "Secret": // The values of an empty one come from another program.
		if object["data"] != nil && core.StringAt(object, "metadata", "annotations", KeepKey) == "" {
			return Declared
		}
	case "ScheduledBackup.postgresql.cnpg.io": // Backups in a bucket outlive it, but it may own snapshots.
		if core.StringAt(object, "spec", "method") != "volumeSnapshot" {
			return Declared
		}
	case "Job.batch", "Pod": // One that has not finished would run again.
		if hasFinished(object) {
			return Spent
		}
		return Opaque
	}
	if _, hasRow := rowFor(kind); hasRow {
		return Storage
	}
	if _, group, _ := strings.Cut(kind, "."); slices.Contains(declaredKinds, kind) || slices.Contains(declaredKinds, "*."+group) {
		return Declared
	}
	return Opaque
}

// hasFinished reports whether a Job or a Pod has succeeded or failed for good.
func hasFinished(object map[string]any) bool {
	phase := core.StringAt(object, "status", "phase")
	ends := func(c map[string]any) bool {
		return (c["type"] == "Complete" || c["type"] == "Failed") && c["status"] == "True"
	}
	return phase == "Succeeded" || phase == "Failed" || slices.ContainsFunc(objectsAt(object, "/status/conditions"), ends)
}

func claimTemplates(set map[string]any) []map[string]any {
	return objectsAt(set, "/spec/volumeClaimTemplates")
}

func objectsAt(object map[string]any, pointer string) (all []map[string]any) {
	value, _, _ := core.LookupPointer(object, pointer)
	items, _ := value.([]any)
	for _, item := range items {
		fields, _ := item.(map[string]any)
		all = append(all, fields)
	}
	return all
}
