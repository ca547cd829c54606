package recipes

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// claim is a directory that the steps of JobScript use as the claim of the server db.
type claim struct {
	t    *testing.T
	root string
	name string
}

func newClaim(t *testing.T, name string, folders ...string) claim {
	c := claim{t: t, root: t.TempDir(), name: name}
	for _, folder := range append(folders, ".") {
		if err := os.MkdirAll(filepath.Join(c.root, "db", folder), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// step runs a step in a folder of the claim, as the pod with a suffix, for the resource with a key.
func (c claim) step(folder, pod, key string, args ...string) (string, error) {
	cmd := exec.Command("sh", append([]string{"-c", JobScript, "job"}, args...)...)
	cmd.Dir = filepath.Join(c.root, folder)
	cmd.Env = append(os.Environ(), "HOSTNAME=db-backup-"+pod, "NAME=db", "INTERNAL_KEY="+key,
		"BACKUP_KEEP=1", "BACKUP_CLAIM="+c.name, "BACKUP_IMAGE=image", "BACKUP_RESOURCE=/id")
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (c claim) mustStep(folder, pod, key string, args ...string) string {
	c.t.Helper()
	out, err := c.step(folder, pod, key, args...)
	if err != nil {
		c.t.Fatalf("the step %s failed: %v: %s", args[0], err, out)
	}
	return out
}

// backUp writes a backup and returns its path.
func (c claim) backUp(pod, key string) string {
	c.t.Helper()
	c.mustStep("db", pod, key, "dump", "sh", "echo data >dump")
	return strings.Fields(c.mustStep("db", pod, key, "store"))[1]
}

func (c claim) mustList(want ...string) {
	c.t.Helper()
	var got []string
	for line := range strings.Lines(c.mustStep(".", "list", "", "list", "db")) {
		got = append(got, strings.Fields(line)[1])
	}
	if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
		c.t.Errorf("got the backups %v, want %v", got, want)
	}
}

const released = "2001-01-01T00-00-00Z"

func TestOnlyCompleteBackupsAreListedAndDisplaceOldOnes(t *testing.T) {
	c := newClaim(t, "db-backup", released)
	if out, err := c.step("db", "a", "key", "dump", "sh", "touch dump; false"); err == nil {
		t.Errorf("a failed dump succeeded: %s", out)
	}
	c.mustStep("db", "b", "key", "dump", "sh", "touch dump") // Its pod is killed before it stores the dump.
	c.mustList("db/" + released)
	c.mustList(c.backUp("c", "key"))
}

func TestPruningLeavesTheBackupsOfOtherResources(t *testing.T) {
	c := newClaim(t, "shared", released)
	deleted := c.backUp("a", "key of the deleted resource")
	c.backUp("b", "key")
	c.mustList("db/"+released, deleted, c.backUp("c", "key"))
}

func TestConcurrentBackupsDoNotCollide(t *testing.T) {
	c := newClaim(t, "shared", ".partial-abandoned")
	abandoned, yesterday := filepath.Join(c.root, "db", ".partial-abandoned"), time.Now().Add(-24*time.Hour)
	if err := os.Chtimes(abandoned, yesterday, yesterday); err != nil {
		t.Fatal(err)
	}
	c.mustStep("db", "a", "key", "dump", "sh", "echo data >dump")
	newer := c.backUp("b", "key")
	c.mustList(newer, strings.Fields(c.mustStep("db", "a", "key", "store"))[1])
	if _, err := os.Stat(abandoned); err == nil {
		t.Error("the dump that a killed pod abandoned is still there")
	}
}

func TestFetchRefusesADamagedBackup(t *testing.T) {
	for name, damage := range map[string]func(dir string) error{
		"none":           func(string) error { return nil },
		"a changed file": func(dir string) error { return os.WriteFile(dir+"/dump", []byte("date\n"), 0o600) },
		"a missing file": func(dir string) error { return os.Remove(dir + "/dump") },
		"no manifest":    func(dir string) error { return os.Remove(dir + "/MANIFEST") },
	} {
		c := newClaim(t, "shared")
		path := c.backUp("a", "key")
		if err := damage(filepath.Join(c.root, path)); err != nil {
			t.Fatal(err)
		}
		if out, err := c.step(".", "b", "", "fetch", path, t.TempDir()+"/copy"); (err == nil) != (name == "none") {
			t.Errorf("with the damage %q, fetch gave %v: %s", name, err, out)
		}
	}
}
