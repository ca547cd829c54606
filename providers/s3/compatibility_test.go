//go:build integration && slow

package s3

import (
	"crypto/md5"
	"encoding/base64"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

func TestBucketSettingsSuitOldStoresAndProxies(t *testing.T) {
	s := sharedStore(t)
	f := newFaultProxy(t, s)
	c := f.cloud(t, s)
	var writes atomic.Int64
	for setting, missing := range map[string]string{
		"tagging": "NoSuchTagSet", "cors": "NoSuchCORSConfiguration",
		"lifecycle": "NoSuchLifecycleConfiguration", "encryption": "ServerSideEncryptionConfigurationNotFoundError",
	} {
		f.override("GET "+setting, errorXML(404, missing, "none"))
		f.override("PUT "+setting, func(_ http.ResponseWriter, r *http.Request) {
			writes.Add(1)
			body, _ := io.ReadAll(r.Body)
			sum := md5.Sum(body)
			if got := r.Header.Get("Content-MD5"); got != base64.StdEncoding.EncodeToString(sum[:]) {
				t.Errorf("%s: Content-MD5 = %q, want the MD5 of the body", setting, got)
			}
			for _, header := range []string{"accept-encoding", "checksum"} {
				if strings.Contains(r.Header.Get("Authorization"), header) {
					t.Errorf("%s: header %s is signed, want it unsigned", setting, header)
				}
			}
		})
	}
	r := newRequest("old")
	ask := bucketParams(t, r)
	ask.Versioning, ask.NoncurrentVersionDays, ask.CORSOrigins, ask.KMSKey = true, new(int64(7)), []string{"*"}, "key"
	// The first attempt creates the bucket and fails before it is tagged.
	f.override("GET tagging", func(w http.ResponseWriter, r *http.Request) {
		f.override("GET tagging", errorXML(503, "SlowDown", "later"))
		errorXML(404, "NoSuchBucket", "none")(w, r)
	})
	_, _, err := c.EnsureBucket(t.Context(), r, ask)
	wantPhase(t, err, v1alpha1.PhaseWaiting)
	f.override("GET tagging", errorXML(404, "NoSuchTagSet", "none"))
	if _, _, err := c.EnsureBucket(t.Context(), r, ask); err != nil || writes.Load() != 4 {
		t.Errorf("%d of 4 settings were written: %v", writes.Load(), err)
	}
}
