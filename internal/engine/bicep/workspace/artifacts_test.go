package workspace

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/radial-project/radial/internal/engine/oci"
)

func TestParallelBuildsLoseNoPin(t *testing.T) {
	path, d := filepath.Join(t.TempDir(), lockName), digest.FromString("")
	var builds sync.WaitGroup
	for i := range 16 {
		builds.Go(func() {
			if err := updateLock(path, map[string]pin{fmt.Sprint(i): {d, d}}); err != nil {
				t.Error(err)
			}
		})
	}
	builds.Wait()
	if pins, err := readLock(path); len(pins) != 16 {
		t.Errorf("the lock file has %d pins (%v), want 16", len(pins), err)
	}
}

func TestOnlyLocalAndListedRegistriesAreUsedWithoutTLS(t *testing.T) {
	for host, want := range map[string]bool{"localhost:1": true, "[::1]:1": true, "listed.invalid": true, "localhost.invalid": false} {
		got, err := Contact("br:"+host+"/m:1", []string{"listed.invalid"}, func(r oci.Reference) (bool, error) {
			if !r.PlainHTTP {
				return false, oci.ErrPlainHTTP
			}
			return true, nil
		})
		if got != want || !want && !strings.Contains(err.Error(), "RADIAL_BICEP_PLAIN_HTTP") {
			t.Errorf("%s: plain HTTP = %t (%v), want %t", host, got, err, want)
		}
	}
}
