package record

import (
	"slices"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/platform/reclaim"
)

func wantVolumes(t *testing.T, got []Volume, want ...string) {
	t.Helper()
	var names []string
	for _, v := range got {
		names = append(names, v.Name)
	}
	slices.Sort(names)
	if !slices.Equal(names, want) {
		t.Errorf("got the volumes %q, want %q", names, want)
	}
}

func TestAnotherAttemptChoosesTheVolumeThatItsOperationHolds(t *testing.T) {
	lost := func(name, claim string, seconds int64) Volume {
		v := Volume{Volume: reclaim.Volume{Name: name, Released: true, Marks: reclaim.Marks{Lost: time.Unix(seconds, 0)}}}
		v.Claim.Name = claim
		return v
	}

	volumes := []Volume{lost("old", "x", 10), lost("new", "x", 20), lost("other", "y", 10)}
	wantVolumes(t, Choose(volumes, "op"), "new", "other")
	volumes[0].Marks.Hold, volumes[0].Released = "op", false
	wantVolumes(t, Choose(volumes, "op"), "old", "other")
}
