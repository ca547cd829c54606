package connection

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// This file is how a workload refers to the data of its connections: the same
// for a Deployment that the controller adopts and for one that the control plane
// renders.

// HashAnnotation stands on a pod template: the [Hash] of the connection data
// that the template refers to, so that new data is a new template.
const HashAnnotation = "radapp.io/connections-hash"

// maxWorkload leaves room for a hash within the length of a name.
const maxWorkload = 200

// secretPrefix is what the names of a workload's connection Secrets start with.
func secretPrefix(workload string) string {
	if len(workload) > maxWorkload {
		workload = workload[:maxWorkload]
	}
	return workload + "-connections-"
}

// SecretName is the name of the Secret with a workload's connection data: named
// by its content, it is never changed.
func SecretName(workload, hash string) string { return secretPrefix(workload) + hash }

// IsSecretName reports whether name is a [SecretName] of the workload. The prefix
// alone is not enough: users name their own Secrets web-connections-prod, too.
func IsSecretName(workload, name string) bool {
	hash, ok := strings.CutPrefix(name, secretPrefix(workload))
	return ok && len(hash) == len(None) && strings.Trim(hash, "0123456789abcdef") == ""
}

// maxVariable is Linux's limit for NAME=value with its closing NUL, in bytes.
const maxVariable = 128 << 10

// Usable returns the sorted names of the variables that a process can be started
// with, and a message for each of the others. The messages hold no values.
func Usable(variables map[string]string) (names, skipped []string) {
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		value := variables[name]
		const advice = "mount the value as a file instead"
		switch {
		case len(name)+len("=")+len(value) >= maxVariable:
			skipped = append(skipped, fmt.Sprintf("%s is not set because it is too large (Linux allows %d KiB for one variable): %s", name, maxVariable>>10, advice))
		case strings.ContainsRune(value, 0):
			skipped = append(skipped, fmt.Sprintf("%s is not set because a variable cannot hold a NUL character: %s", name, advice))
		default:
			names = append(names, name)
		}
	}
	return names, skipped
}

// Share parts the variables of a workload's connections for one container: those
// that it takes from the Secret, and those that its user has set, which win.
// Both keep the order of names.
func Share(names []string, users func(name string) bool) (taken, overridden []string) {
	for _, name := range names {
		if users(name) {
			overridden = append(overridden, name)
		} else {
			taken = append(taken, name)
		}
	}
	return taken, overridden
}
