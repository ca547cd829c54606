package reference

import (
	"encoding/json"
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func TestMounts(t *testing.T) {
	group := core.GroupID("g")
	volume, secret := group.Resource("Radius.Compute/persistentVolumes", "a"), group.Resource("Radius.Security/secrets", "a")
	for properties, want := range map[string][2]bool{
		`{"volumes":{"v":{"persistentVolume":{"resourceId":"` + volume.Key() + `"}}}}`: {true, false},
		`{"env":[{"valueFrom":{"secretKeyRef":{"secretName":"a"}}}]}`:                  {false, true},
		`{"name":"a","secretName":"b","id":"` + volume.String() + `b"}`:                {false, false},
	} {
		var value any
		if err := json.Unmarshal([]byte(properties), &value); err != nil {
			t.Fatal(err)
		}
		if got := [2]bool{Mounts(value, volume), Mounts(value, secret)}; got != want {
			t.Errorf("%s mounts the volume and the secret: %v, want %v", properties, got, want)
		}
	}
}
