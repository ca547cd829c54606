// Package useragent writes and reads the User-Agent of the controller, by which the server recognizes an older one.
package useragent

import (
	"strings"

	"github.com/radial-project/radial/internal/core"
)

const (
	controller = "radial-controller/"
	// upgradeHolds is a product of its own, because a build can have any version.
	upgradeHolds = " upgrade-holds/1"
)

// Controller returns the User-Agent of this version's controller.
func Controller() string { return controller + core.Version + upgradeHolds }

// IsLegacyController reports whether a User-Agent is that of a controller up to 0.5.0. Such a controller starts a held rollout as
// soon as its Recipe succeeds, even if only an upgrade has caused that.
func IsLegacyController(userAgent string) bool {
	return strings.HasPrefix(userAgent, controller) && !strings.Contains(userAgent, upgradeHolds)
}
