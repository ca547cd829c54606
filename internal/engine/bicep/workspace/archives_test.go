package workspace

import (
	"strconv"
	"testing"
	"testing/fstest"

	"github.com/radial-project/radial/internal/engine/bicep/typeindex"
)

func TestArchiveCacheHoldsTheMostRecentlyUsed(t *testing.T) {
	var cache archiveCache
	open := func(name string) *typeindex.Extension {
		index := `{"resources": {}, "settings": {"name": "` + name + `", "version": "1"}}`
		archive, err := typeindex.Archive(fstest.MapFS{"index.json": {Data: []byte(index)}}, "index.json")
		if err != nil {
			t.Fatal(err)
		}
		x, err := cache.open(archive)
		if err != nil || x.Name != name {
			t.Fatalf("opening %s gave %v, %v", name, x, err)
		}
		return x
	}
	rare, frequent := open("rare"), open("frequent")
	for i := range maxCachedArchives {
		open("other" + strconv.Itoa(i))
		if open("frequent") != frequent {
			t.Fatal("an archive in use was unpacked again")
		}
	}
	if open("rare") == rare {
		t.Error("an unused archive is still cached")
	}
}
