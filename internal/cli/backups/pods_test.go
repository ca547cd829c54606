package backups

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/core"
)

func TestRestoreTakesNoSecretImageOrHostFromAnotherNamespace(t *testing.T) {
	const own = "https://s3.example.test/production"
	theirs := func(bucket string) Location {
		return Location{Bucket: bucket, Secret: "admin", Image: "theirs", Claim: "data"}
	}
	named := Location{Bucket: "https://other.example.test/b", Secret: "named"}
	for name, c := range map[string]struct {
		bucket             string
		from, chosen, want Location
	}{
		"another bucket of the host": {bucket: own, from: theirs("https://S3.example.test/staging"),
			want: Location{Bucket: "https://S3.example.test/staging", Secret: "keys", Image: "rclone"}},
		"what the user has named":   {from: named, chosen: named, want: Location{Bucket: named.Bucket, Secret: "named", Image: "rclone"}},
		"another host":              {bucket: own, from: theirs("https://other.example.test/staging")},
		"the host as a user's name": {bucket: own, from: theirs("https://s3.example.test/@other.example.test/staging")},
		"the host without TLS":      {bucket: own, from: theirs("http://s3.example.test/staging")},
		"a target without a bucket": {from: theirs(own)},
		"a claim":                   {bucket: own, from: theirs("")},
	} {
		settings := &corev1.ConfigMap{Data: map[string]string{"bucket": c.bucket, "bucketSecret": "keys", "bucketImage": "rclone"}}
		got, err := NewServer(core.GroupID("g").Resource("A.B/c", "db"), settings, &appsv1.StatefulSet{}).ForeignLocation(c.from, c.chosen)
		if got != c.want || (err == nil) != c.want.IsSet() {
			t.Errorf("%s: got %+v and %v, want %+v", name, got, err, c.want)
		}
	}
}
