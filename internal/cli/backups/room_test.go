package backups

import "testing"

func TestAProofRefusesSizesThatCannotBeMeant(t *testing.T) {
	for room, valid := range map[Room]bool{
		{}:                              true,
		{Disk: "50Gi", Memory: "512Mi"}: true,
		{Disk: "50GB"}:                  false,
		{Memory: "512m"}:                false,
		{Memory: "2048"}:                false,
	} {
		if _, err := (Server{}).limits(room); (err == nil) != valid {
			t.Errorf("%+v: got the error %v, want valid=%t", room, err, valid)
		}
	}
}
