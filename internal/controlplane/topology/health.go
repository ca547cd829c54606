package topology

import (
	"cmp"
	"slices"

	"github.com/radial-project/radial/api/arm"
)

// health holds the fields of a node that describe its state.
type health struct{ value, reason, detail string }

var (
	ready        = health{value: arm.HealthReady}
	provisioning = progressing("It is being provisioned.")
	deleting     = progressing("It is being deleted.")
)

func unknown(reason string) health     { return health{value: arm.HealthUnknown, reason: reason} }
func progressing(reason string) health { return health{value: arm.HealthProgressing, reason: reason} }
func failed(reason string) health      { return health{value: arm.HealthFailed, reason: reason} }

var bestToWorst = []string{arm.HealthReady, arm.HealthUnknown, arm.HealthProgressing, arm.HealthFailed}

// worse returns the worse health, or b if both are equally bad, with the detail of either.
func worse(a, b health) health {
	if slices.Index(bestToWorst, a.value) <= slices.Index(bestToWorst, b.value) {
		a, b = b, a
	}
	a.detail = cmp.Or(a.detail, b.detail)
	return a
}
