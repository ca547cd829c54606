package dev

import (
	"io/fs"
	"os"
	"strings"
	"testing"
)

func TestStateDirectoryIsWritableByItsOwnerAlone(t *testing.T) {
	const refused = 0
	for mode, want := range map[fs.FileMode]fs.FileMode{
		0o700: 0o700, 0o755: 0o755, 0o775: 0o755, 0o777: refused, 0o777 | fs.ModeSticky: refused,
	} {
		dir := t.TempDir()
		if err := os.Chmod(dir, mode); err != nil {
			t.Fatal(err)
		}
		_, err := Open(dir)
		if want == refused {
			if entries, _ := os.ReadDir(dir); err == nil || !strings.Contains(err.Error(), "chmod go-w") || len(entries) > 0 {
				t.Errorf("mode %v: error %v, entries %v; want a refusal that creates nothing", mode, err, entries)
			}
			continue
		}
		if info, statErr := os.Stat(dir); err != nil || statErr != nil || info.Mode().Perm() != want {
			t.Errorf("mode %v: errors %v, %v; want it accepted with mode %v", mode, err, statErr, want)
		}
	}
}

func TestStateDirectoryOfAnotherUserIsRefused(t *testing.T) {
	err := makePrivate(t.TempDir(), []int{os.Geteuid() + 1})
	if err == nil || !strings.Contains(err.Error(), "belongs to another user") {
		t.Errorf("got %v, want a refusal", err)
	}
}
