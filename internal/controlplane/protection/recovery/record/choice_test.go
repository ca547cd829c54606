package record

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/platform/reclaim"
)

// lostVolumes returns a volume for each name such as 1b, which the second pod of a StatefulSet has lost in its second night.
func lostVolumes(names string) (r *Record, all []Volume) {
	r = &Record{Name: "entry", Summary: Summary{
		Sets: []StatefulSet{{Ref: Ref{Name: "db"}, Templates: []string{"data"}}}, Claims: []Claim{{Ref: Ref{Name: "data-db-0"}}},
	}}
	for _, name := range strings.Fields(names) {
		night := time.Unix(int64(name[1])*86400, 0)
		v := Volume{Volume: reclaim.Volume{Name: name, Released: true, Created: night.Add(-time.Hour), Marks: reclaim.Marks{Lost: night}}}
		v.Claim.Name = "data-db-" + name[:1]
		all = append(all, v)
	}
	return r, all
}

func TestNoVolumeIsGuessedAmongSeveralOfAPVC(t *testing.T) {
	for name, c := range map[string]struct {
		kept, named, returning string
		// offered has the flags of the printed commands.
		offered []string
	}{
		"one for each PVC":  {kept: "0a 1a", returning: "0a 1a"},
		"two for a PVC":     {kept: "0b 0a", offered: []string{"--volume 0a", "--volume 0b"}},
		"the older by name": {kept: "0a 0b 1a", named: "0a", returning: "0a 1a"},
		"both by name":      {kept: "0a 0b", named: "0a 0b", offered: []string{"--volume 0a", "--volume 0b"}},
		"with replicas":     {kept: "0a 0b 1b 1a", offered: []string{"--volume 0a --volume 1a", "--volume 0b --volume 1b"}},
		"without a choice for the replica": {
			kept: "0a 1a 1b", named: "0a", offered: []string{"--volume 1a", "--volume 1b"},
		},
		"as printed": {kept: "0a 0b 1a 1b", named: "0a 1a", returning: "0a 1a"},
	} {
		t.Run(name, func(t *testing.T) {
			r, volumes := lostVolumes(c.kept)
			s := r.SelectVolumes(volumes, nil, strings.Fields(c.named), "")
			wantVolumes(t, s.Returning, strings.Fields(c.returning)...)

			var offered []string
			for _, command := range regexp.MustCompile("`radial recovery undelete entry (.*?)`").FindAllStringSubmatch(s.Obstacle, -1) {
				offered = append(offered, command[1])
			}
			if !slices.Equal(offered, c.offered) {
				t.Errorf("got the obstacle %q, want the commands with %q", s.Obstacle, c.offered)
			}
		})
	}
}

func TestARunAsksNothingAboutTheVolumesOfRebuiltReplicas(t *testing.T) {
	for kept, want := range map[string]string{"0c 1a 1c": "0c 1c", "0a 0b 1a 1b": "0a 0b 1a 1b"} {
		r, volumes := lostVolumes(kept)
		wantVolumes(t, r.WithoutOutdatedReplicas(volumes, ""), strings.Fields(want)...)
	}
}
