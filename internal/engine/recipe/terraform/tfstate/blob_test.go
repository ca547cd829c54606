package tfstate

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
)

// strictBucket simulates one object in an S3 bucket whose policy demands encryption, behind a proxy that makes ETags weak.
type strictBucket struct {
	sync.Mutex
	encryption string // the algorithm and the key that a PUT must name
	content    []byte
	version    int
}

func (b *strictBucket) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	b.Lock()
	defer b.Unlock()
	const header = "X-Amz-Server-Side-Encryption"
	signed := strings.Contains(r.Header.Get("Authorization"), strings.ToLower(header))
	switch {
	case strings.HasSuffix(r.URL.Path, ".tflock"), r.Method == http.MethodGet && b.version == 0:
		w.WriteHeader(http.StatusNotFound)
	case r.Method == http.MethodGet:
		w.Header().Set("ETag", fmt.Sprintf(`W/"%d"`, b.version))
		_, _ = w.Write(b.content)
	case !signed || r.Header.Get(header)+" "+r.Header.Get(header+"-Aws-Kms-Key-Id") != b.encryption:
		w.WriteHeader(http.StatusForbidden)
	case b.version > 0 && r.Header.Get("If-Match") != fmt.Sprintf(`"%d"`, b.version):
		w.WriteHeader(http.StatusPreconditionFailed)
	default:
		b.content, _ = io.ReadAll(r.Body)
		b.version++
		w.Header().Set("ETag", fmt.Sprintf(`"%d"`, b.version))
	}
}

func TestStateInABucketThatDemandsEncryptionAndHasWeakETags(t *testing.T) {
	f, bucket := newFixture(t), &strictBucket{encryption: "AES256 "}
	server := httptest.NewServer(bucket)
	defer server.Close()
	configure := func(more string) {
		f.log = ""
		f.configure(`"type":"s3","bucket":"states","region":"r","endpoint":"`+server.URL+`"`+more,
			credentials{"accessKeyId": "user", "secretAccessKey": "password"})
	}
	wantUploaded := func(serial int) {
		t.Helper()
		f.apply(serial)
		if _, state := f.outsider(); state != stateWith(serial) || f.log != "" {
			t.Fatalf("the bucket has %q and the log is %q, want serial %d without a warning or a move", state, f.log, serial)
		}
	}
	configure("")
	if f.apply(1); !strings.Contains(f.log, "backend.encrypt") {
		t.Errorf("the log is %q, want it to name the setting", f.log)
	}
	configure(`,"encrypt":true`)
	wantUploaded(2)
	wantUploaded(3)

	bucket.Lock()
	bucket.encryption = "aws:kms alias/state"
	bucket.Unlock()
	configure(`,"kmsKeyId":"alias/state"`)
	wantUploaded(4)
}
