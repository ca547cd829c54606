package recipes_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
)

func TestOnlyCompleteBackupsDisplaceOldOnes(t *testing.T) {
	rotate, err := os.ReadFile("../tools/recipegen/rotate.sh")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	backUp := func(script string) ([]string, error) {
		cmd := exec.Command("sh", "-c", string(rotate), "sh", script)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "HOSTNAME=pod", "BACKUP_KEEP=2")
		err := cmd.Run()
		dumps, _ := filepath.Glob(dir + "/2*/dump")
		return dumps, err
	}
	old := []string{dir + "/2001-01-01T00-00-00Z/dump", dir + "/2002-01-01T00-00-00Z/dump"}
	for _, path := range old {
		if err := os.MkdirAll(path, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if dumps, err := backUp("touch dump; false"); err == nil || !slices.Equal(dumps, old) {
		t.Errorf("a failed backup gave %v, %v; want the old backups and an error", dumps, err)
	}
	if dumps, err := backUp("touch dump"); err != nil || len(dumps) != 2 || dumps[0] != old[1] {
		t.Errorf("a complete backup gave %v, %v; want the two newest backups", dumps, err)
	}
}
