package workspace

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestCacheDropsItsLeastRecentlyUsedFilesBeyondItsSize(t *testing.T) {
	dir := t.TempDir()
	cached := func(digit string) string { return filepath.Join(dir, strings.Repeat(digit, 64)) }
	used, unused, recent, foreign, added := cached("a"), cached("b")+".zip", cached("c"), filepath.Join(dir, "notes"), cached("d")
	for i, path := range []string{foreign, used, unused, recent} {
		written := time.Now().AddDate(0, 0, i-10)
		if err := errors.Join(os.WriteFile(path, make([]byte, 10), 0o600), os.Chtimes(path, written, written)); err != nil {
			t.Fatal(err)
		}
	}
	noteUse(used)
	if err := writeCached(added, make([]byte, 10), 30); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{used, unused, recent, foreign, added} {
		if _, err := os.Stat(path); (err != nil) != (path == unused) {
			t.Errorf("%s: got %v, want only the unused file to be removed", filepath.Base(path), err)
		}
	}
}
