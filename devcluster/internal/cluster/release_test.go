package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/devcluster/internal/state"
)

func TestOlderKubernetesDoesNotOpenNewerData(t *testing.T) {
	for name, c := range map[string]struct {
		unrecordedData bool
		starts         []string // the versions that start one after another
		want           string   // part of the last start's error; empty if it succeeds
	}{
		"a new directory takes any release":    {starts: []string{"v1.34.3"}},
		"an upgrade is allowed":                {starts: []string{"v1.34.3", "v1.37.2"}},
		"an earlier patch is allowed":          {starts: []string{"v1.37.2", "v1.37.1"}},
		"a downgrade is refused":               {starts: []string{"v1.34.3", "v1.37.2", "v1.34.3"}, want: "data of Kubernetes v1.37.2"},
		"programs that the user chose may run": {starts: []string{"v1.37.2", ""}},
		"released data opens":                  {unrecordedData: true, starts: []string{"v1.37.1"}},
		"released data is not downgraded":      {unrecordedData: true, starts: []string{"v1.34.3"}, want: "older v1.34.3"},
	} {
		t.Run(name, func(t *testing.T) {
			dir, err := state.Open(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			defer dir.Close()
			if c.unrecordedData {
				if err := os.MkdirAll(filepath.Join(dir.Data(), "member"), 0o700); err != nil {
					t.Fatal(err)
				}
			}
			for _, version := range c.starts {
				if err != nil {
					t.Fatalf("an earlier start failed: %v", err)
				}
				err = recordRelease(dir, Release{Version: version})
			}
			if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want an error with %q", err, c.want)
			}
		})
	}
}
