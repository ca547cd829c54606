package reclaim

import (
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func TestARestoredVolumeExpiresUnlessAnotherClusterMayUseItsStorage(t *testing.T) {
	for name, c := range map[string]struct{ own, markedIn, restoredIn, storage, claim, want string }{
		"in its cluster":                {"Delete", "a", "a", "disk/", "new", "Delete"},
		"a snapshot in another cluster": {"Delete", "a", "b", "copy/", "new", "Delete"},
		"its disk in another cluster":   {"Delete", "a", "b", "disk/", "new", "Retain"},
		"the same with its claim's UID": {"Delete", "a", "b", "disk/", "old", "Retain"},
		"unknown storage":               {"Delete", "a", "b", "", "new", "Retain"},
		"an unknown origin":             {"Delete", "", "a", "disk/", "new", "Retain"},
		"an original without an origin": {"Delete", "", "a", "disk/", "old", "Delete"},
		"retained by its class":         {"Retain", "a", "a", "copy/", "new", "Retain"},
	} {
		v := Volume{Policy: c.own, Bound: true, Storage: "disk/", ClaimUID: "old"}.Protect(c.markedIn, "first", core.ID{})
		v.Storage, v.ClaimUID = c.storage, c.claim
		if got := v.Protect(c.restoredIn, "second", core.ID{}).WithOrigin(c.restoredIn).Unprotect().Policy; got != c.want {
			t.Errorf("%s: a purge gives it the policy %s, want %s", name, got, c.want)
		}
	}
}
