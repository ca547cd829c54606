package oci

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/radial-project/radial/internal/core"
)

func TestFetchReadsFilesWhenAllowed(t *testing.T) {
	f := New(Options{AllowFiles: true})
	path := filepath.Join(t.TempDir(), "x.json")
	if err := os.WriteFile(path, []byte(`{}`), 0o600); err != nil {
		t.Fatal(err)
	}
	c, err := f.Fetch(t.Context(), Reference{Path: "file://" + path})
	if err != nil || string(c.Data) != `{}` || c.Digest != digest.FromString(`{}`).String() {
		t.Errorf("got %s %s, %v; want the file's content and digest", c.Data, c.Digest, err)
	}
	for _, bad := range []string{"file://" + path + ".none", "file://host" + path, "file:x"} {
		if _, err := f.Fetch(t.Context(), Reference{Path: bad}); core.CodeOf(err) != core.CodeRecipeDownload {
			t.Errorf("%s: got %v, want a download error", bad, err)
		}
	}
}

func TestCacheEvictsLeastRecentlyUsed(t *testing.T) {
	c := cache{limit: 10}
	c.put("reader", Content{Data: make([]byte, 6), Digest: "a"})
	c.put("reader", Content{Data: make([]byte, 4), Digest: "b"})
	c.get("reader", "a")
	c.put("reader", Content{Data: make([]byte, 4), Digest: "c"})
	for digest, want := range map[string]bool{"a": true, "b": false, "c": true} {
		if _, ok := c.get("reader", digest); ok != want {
			t.Errorf("%s: cached = %t, want %t", digest, ok, want)
		}
	}
}
