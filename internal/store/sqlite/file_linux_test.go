package sqlite

import (
	"errors"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/radial-project/radial/internal/store"
)

func TestStoreIsLockedUnderEveryPath(t *testing.T) {
	t.Parallel()
	for name, link := range map[string]func(string, string) error{"symbolic link": os.Symlink, "hard link": os.Link} {
		t.Run(name, func(t *testing.T) {
			path, other := filepath.Join(t.TempDir(), "a.db"), filepath.Join(t.TempDir(), "b.db")
			s, err := Open(t.Context(), path, Options{})
			if err != nil {
				t.Fatal(err)
			}
			if err := link(path, other); err != nil {
				t.Fatal(err)
			}
			if _, err := Open(t.Context(), other, Options{}); !errors.Is(err, store.ErrLocked) {
				t.Errorf("the second Open returned %v, want ErrLocked", err)
			}
			_ = s.Close()
			if s, err = Open(t.Context(), other, Options{}); err != nil {
				t.Fatalf("open after Close: %v", err)
			}
			_ = s.Close()
		})
	}
}

// The test is not parallel, because it declares the local file system to be NFS.
func TestOpenWarnsOfRemoteFileSystem(t *testing.T) {
	dir := t.TempDir()
	var info unix.Statfs_t
	if err := unix.Statfs(dir, &info); err != nil {
		t.Fatal(err)
	}
	known := maps.Clone(remoteFileSystems)
	defer func() { remoteFileSystems = known }()
	remoteFileSystems[uint32(info.Type)] = known[unix.NFS_SUPER_MAGIC]
	var log strings.Builder
	s, err := Open(t.Context(), filepath.Join(dir, "a.db"), Options{Log: slog.New(slog.NewTextHandler(&log, nil))})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if !strings.Contains(log.String(), "fileSystem=NFS") {
		t.Errorf("got log %q, want a warning about NFS", log.String())
	}
}
