package core

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
)

// LocalCluster is the default name of a controller's cluster.
const LocalCluster = "local"

// maxGroupName is the maximum length of a resource group name, in bytes.
const maxGroupName = 63

// ImplicitGroup returns the resource group name of an application adopted from a cluster:
// <environment>-<application> for the local cluster, and <cluster>-<environment>-<application> for others. If a
// part contains "-" or the name exceeds 63 bytes, the name is truncated as needed and gets a suffix of eight
// hex digits from the SHA-256 of the parts, so that different combinations do not share a group.
func ImplicitGroup(cluster, environment, application string) string {
	cluster, environment, application = strings.ToLower(cluster), strings.ToLower(environment), strings.ToLower(application)
	parts := []string{environment, application}
	if cluster != "" && cluster != LocalCluster {
		parts = append([]string{cluster}, parts...)
	}
	name := strings.Join(parts, "-")
	ambiguous := len(name) > maxGroupName
	for _, p := range parts {
		ambiguous = ambiguous || strings.Contains(p, "-")
	}
	if !ambiguous {
		return name
	}
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	suffix := "-" + hex.EncodeToString(sum[:4])
	if limit := maxGroupName - len(suffix); len(name) > limit {
		name = strings.TrimRight(name[:limit], "-")
	}
	return name + suffix
}

// HasClusterPrefix reports whether a resource group name starts with the prefix that [ImplicitGroup] uses for a
// non-local cluster.
func HasClusterPrefix(group, cluster string) bool {
	const maxPrefix = maxGroupName - len("-01234567")
	prefix := strings.ToLower(cluster) + "-"
	if len(prefix) > maxPrefix {
		prefix = strings.TrimRight(prefix[:maxPrefix], "-")
	}
	return strings.HasPrefix(strings.ToLower(group), prefix)
}
