package recovery

import (
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/internal/controlplane/model/recoverywindow"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/reclaim"
)

// lostVolume returns a recoverable volume. lost is in seconds since 1970.
func lostVolume(name, record, claim string, bytes, lost int64) placedVolume {
	return placedVolume{reclaim.Volume{
		Name: name, Policy: "Retain", Released: true, Dynamic: true, Bytes: bytes, ClaimUID: name,
		Claim: types.NamespacedName{Namespace: "shop", Name: claim},
		Marks: reclaim.Marks{Record: record, ClaimUID: name, Policy: "Delete", Lost: time.Unix(lost, 0)},
	}, "local"}
}

func wantVolumes(t *testing.T, got []placedVolume, want ...string) {
	t.Helper()
	var names []string
	for _, v := range got {
		names = append(names, v.Name)
	}
	if slices.Sort(names); !slices.Equal(names, want) {
		t.Errorf("got the volumes %q, want %q", names, want)
	}
}

func TestEachEnvironmentIsComparedWithItsOwnSizeLimit(t *testing.T) {
	used := usage{}
	id := func(name string) core.ID { return core.GroupID("g").Resource("Applications.Core/environments", name) }
	for name, limit := range map[string]int64{"unlimited": 0, "full": 4, "over": 3} {
		r := &record{summary: summary{Environment: identity{ID: id(name)}}}
		for range 2 {
			used.add(r, lostVolume("a", "a", "x", 2, 10), recoverywindow.Settings{MaxBytes: limit})
		}
	}

	if got := used.overLimit(); len(got) != 1 || got[id("over").Key()].Bytes != 4 {
		t.Errorf("got %+v, want only the environment over, with 4 bytes", got)
	}
}

func TestOnlyAVolumeThatKubernetesWouldHaveDeletedExpires(t *testing.T) {
	on, now := recoverywindow.Settings{Window: time.Hour}, time.Unix(100, 0)
	for name, c := range map[string]struct {
		edit     func(*reclaim.Volume)
		settings recoverywindow.Settings
		expires  bool
	}{
		"released":                {func(*reclaim.Volume) {}, on, true},
		"while the window is off": {func(*reclaim.Volume) {}, recoverywindow.Settings{}, false},
		"retained by its class":   {func(v *reclaim.Volume) { v.Marks.Policy = "Retain" }, on, false},
		"bound":                   {func(v *reclaim.Volume) { v.Released, v.Bound = false, true }, on, false},
		"reused by somebody":      {func(v *reclaim.Volume) { v.ClaimUID = "other" }, on, false},
	} {
		v := lostVolume("a", "a", "x", 1, 10).Volume
		c.edit(&v)
		v = withDeadline(v, c.settings, now)
		if mayExpire(v, c.settings) != c.expires || c.expires && v.Marks.Deadline.Before(now.Add(time.Hour)) {
			t.Errorf("%s: got %+v, want it to expire after the whole window: %t", name, v, c.expires)
		}
	}
}

func TestAnotherAttemptChoosesTheVolumeThatItsOperationHolds(t *testing.T) {
	volumes := []placedVolume{lostVolume("old", "a", "x", 1, 10), lostVolume("new", "a", "x", 1, 20), lostVolume("other", "a", "y", 1, 10)}
	wantVolumes(t, choose(volumes, "op"), "new", "other")
	volumes[0].Marks.Hold, volumes[0].Released = "op", false
	wantVolumes(t, choose(volumes, "op"), "old", "other")
}

func TestAllClaimsOfAStatefulSetWithOtherDataMakeWay(t *testing.T) {
	at := namespaceID{"local", "shop"}
	from := &record{summary: summary{Sets: []set{{ref: ref{at, "db"}, UID: "first", Templates: []string{"data"}}}}}
	for uid, want := range map[string]int{"first": 1, "second": 2} {
		live := []liveClaim{
			{claim: claim{ref: ref{at, "data-db-0"}, UID: "0", Set: uid}}, {claim: claim{ref: ref{at, "data-db-1"}, UID: "1", Set: uid}},
			{claim: claim{ref: ref{at, "logs"}, UID: "2"}},
		}
		for i := range live {
			live[i].live = &unstructured.Unstructured{}
		}
		if e := planUndeletion(from, []placedVolume{lostVolume("a", "a", "data-db-0", 1, 10)}, live); len(e.displaced) != want {
			t.Errorf("the StatefulSet %s loses %d claims, want %d", uid, len(e.displaced), want)
		}
	}
}
