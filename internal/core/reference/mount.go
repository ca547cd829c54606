package reference

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// typeSecrets is the type whose resources others refer to by name.
const typeSecrets = "radius.security/secrets"

var mountedTypes = []string{typeSecrets, "radius.compute/persistentvolumes", "applications.core/volumes", "applications.core/secretstores"}

// IsMounted reports whether resources of a type are volumes or secrets, which others use without a connection.
func IsMounted(resourceType string) bool {
	return slices.Contains(mountedTypes, strings.ToLower(resourceType))
}

// Mounts reports whether a JSON value refers to a volume or a secret at any depth: by its id, or by a secretName.
func Mounts(value any, target core.ID) bool {
	switch v := value.(type) {
	case string:
		return strings.EqualFold(v, target.String())
	case []any:
		return slices.ContainsFunc(v, func(item any) bool { return Mounts(item, target) })
	case map[string]any:
		if name, _ := v["secretName"].(string); strings.EqualFold(name, target.Name()) && strings.EqualFold(target.Type(), typeSecrets) {
			return true
		}
		for _, member := range v {
			if Mounts(member, target) {
				return true
			}
		}
	}
	return false
}
