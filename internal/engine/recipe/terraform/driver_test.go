package terraform

import (
	"os"
	"path/filepath"
	"testing"
)

func TestRunRemovesTheDirectoryOfAKilledProcess(t *testing.T) {
	d := New(Options{Dir: t.TempDir()})
	running, remove, err := d.tempDir()
	check(t, err)
	defer remove()
	check(t, os.Mkdir(filepath.Join(d.o.Dir, "run-killed"), 0o700))
	_, remove, err = d.tempDir()
	check(t, err)
	remove()
	left, _ := filepath.Glob(filepath.Join(d.o.Dir, "*"))
	wantJSON(t, left, []string{running})
}
