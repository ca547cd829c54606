package kubernetes

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/engine/extension"
)

// These are parts of the errors that no retry can end.
const (
	causeImmutable   = "Immutable fields can be set only at creation"
	causeShrinking   = "a volume cannot shrink"
	causeNoExpansion = "a claim grows only if its StorageClass has allowVolumeExpansion"
	causeLimits      = "its namespace would refuse the new pods"
	causeQuantity    = "it has a malformed quantity"
)

// ReportsRefusal reports whether a message quotes an error that lasts until somebody changes the request or the cluster. In the
// condition of an object, only the text tells that.
func ReportsRefusal(message string) bool {
	causes := []string{extension.AdviceForForbidden, causeImmutable, causeShrinking, causeNoExpansion, causeLimits, causeQuantity}
	return slices.ContainsFunc(causes, func(cause string) bool { return strings.Contains(message, cause) })
}
