package resource

import (
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func TestOnlyARefusalOfASmallerVolumeOutlastsAnUpgrade(t *testing.T) {
	for message, want := range map[string]bool{
		"a volume cannot shrink from 20Gi to 8Gi":                                                true,
		"spec.resources.requests.storage: Forbidden: field can\nnot be less than previous value": true,
		"can't shrink existing storage from 20Gi to 8Gi":                                         true,
		"a claim grows only if its StorageClass has allowVolumeExpansion":                        false,
		"the cluster did not respond":                                                            false,
	} {
		failure := &core.Error{Message: "the recipe failed", Details: []core.Error{{Message: message}}}
		if got := refusesSmallerVolume(failure); got != want {
			t.Errorf("%q: got %t, want %t", message, got, want)
		}
	}
}
