package connection

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// This file defines how a workload refers to its connection data. Adopted and rendered Deployments do so in the
// same way.

// HashAnnotation holds a hash of the connection data, so that new data starts a rollout.
//
//radial:annotation on pod templates; by the controller, or the server for a container
const HashAnnotation = "radapp.io/connections-hash"

// JobSecretSuffix ends the name of the Secret with a Job's connection data. It follows the Job's name or, because admission runs before
// a name is generated, its generateName.
const JobSecretSuffix = "-job.connections.radapp.io"

// maxWorkloadName limits the workload part of a Secret name, so that the hash still fits.
const maxWorkloadName = 200

// secretPrefix returns the name prefix of a workload's connection Secrets.
func secretPrefix(workload string) string {
	if len(workload) > maxWorkloadName {
		workload = workload[:maxWorkloadName]
	}
	return workload + "-connections-"
}

// SecretName returns the name of the Secret with a workload's connection data. The name depends on the content,
// so the Secret is never modified.
func SecretName(workload, hash string) string { return secretPrefix(workload) + hash }

// IsSecretName reports whether name is a [SecretName] of the workload. The prefix
// alone is not enough: users name their own Secrets web-connections-prod, too.
func IsSecretName(workload, name string) bool {
	hash, ok := strings.CutPrefix(name, secretPrefix(workload))
	return ok && len(hash) == len(EmptyHash) && strings.Trim(hash, "0123456789abcdef") == ""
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
			skipped = append(skipped,
				fmt.Sprintf("%s is not set because it is too large (Linux allows %d KiB for one variable): %s", name, maxVariable>>10, advice))
		case strings.ContainsRune(value, 0):
			skipped = append(skipped, fmt.Sprintf("%s is not set because a variable cannot hold a NUL character: %s", name, advice))
		default:
			names = append(names, name)
		}
	}
	return names, skipped
}

// Partition splits the connection variables of a container into those to inject from the Secret and those that
// the user has overridden. It preserves the order of names.
func Partition(names []string, setByUser func(name string) bool) (injected, overridden []string) {
	for _, name := range names {
		if setByUser(name) {
			overridden = append(overridden, name)
		} else {
			injected = append(injected, name)
		}
	}
	return injected, overridden
}
