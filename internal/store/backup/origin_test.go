package backup

import (
	"testing"
	"time"
)

func TestOriginsAreTheSameOrDifferOnlyIfThatIsKnown(t *testing.T) {
	first, second := time.Unix(1, 0), time.Unix(1, 1)
	production := Origin{first, InCluster("a")}
	for name, tc := range map[string]struct {
		a, b          Origin
		same, differs bool
	}{
		"a restart":                      {production, production, true, false},
		"a new store in the cluster":     {production, Origin{second, InCluster("a")}, false, true},
		"a drill":                        {production, Origin{first, InCluster("b")}, false, true},
		"a direct backup":                {production, Origin{first, AtAddress("a")}, false, false},
		"an earlier release":             {production, Origin{first, ""}, false, false},
		"another store of that release":  {production, Origin{second, ""}, false, true},
		"a damaged file":                 {production, Origin{}, false, false},
		"clusters without a fingerprint": {Origin{first, InCluster("")}, Origin{first, InCluster("")}, false, false},
	} {
		for _, pair := range [][2]Origin{{tc.a, tc.b}, {tc.b, tc.a}} {
			if same, differs := pair[0].Same(pair[1]), pair[0].Differs(pair[1]); same != tc.same || differs != tc.differs {
				t.Errorf("%s: Same = %t and Differs = %t, want %t and %t", name, same, differs, tc.same, tc.differs)
			}
		}
	}
}
