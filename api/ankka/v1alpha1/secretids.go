package v1alpha1

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
)

// Secret ids in the cloud account start with their owner. Project and service names contain no underscores, and
// underscores in other names are escaped. One subject's prefix therefore never matches another's, and a
// secret-access grant covers only one subject's secrets.

// maxSecretID is the longest id that clouds accept.
const maxSecretID = 255

// ServiceSecretPrefix returns the id prefix of a service's own secrets.
func ServiceSecretPrefix(project, service string) string {
	return "s_" + project + "_" + service + "_"
}

// ProjectSecretPrefix returns the id prefix of the entries of a project's secrets.
func ProjectSecretPrefix(project string) string { return "p_" + project + "_" }

// ServiceSecretID returns the id of a service's own secret.
func ServiceSecretID(project, service, name string) string {
	return shortenID(ServiceSecretPrefix(project, service) + escapeID(name))
}

// ProjectSecretID returns the id of one entry of a project secret.
func ProjectSecretID(project, secret, entry string) string {
	return shortenID(ProjectSecretPrefix(project) + escapeID(secret) + "__" + escapeID(entry))
}

var idEscapes = strings.NewReplacer("_", "_u", ".", "_p", "/", "_s")

func escapeID(name string) string { return idEscapes.Replace(name) }

// shortenID truncates an overlong id, preserving the subject's prefix, and appends a digest of the full id to
// keep it unique.
func shortenID(id string) string {
	if len(id) <= maxSecretID {
		return id
	}
	sum := sha256.Sum256([]byte(id))
	end := "__" + hex.EncodeToString(sum[:])
	return id[:maxSecretID-len(end)] + end
}
