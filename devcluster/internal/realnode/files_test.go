package realnode

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestMirrorsLastForOneStart(t *testing.T) {
	c, run := Config{Data: t.TempDir()}, t.TempDir()
	has := func(dir, file, text string) bool {
		content, err := os.ReadFile(filepath.Join(dir, file))
		must(t, err)
		return strings.Contains(string(content), text)
	}
	must(t, c.SetMirrors([]string{"registry.test=http://127.0.0.1:5000"}))
	must(t, c.render(run, "runc"))
	if !has(run, "containerd.toml", `config_path = "`+c.hostsDir()+`"`) ||
		!has(c.hostsDir(), "registry.test/hosts.toml", `server = "http://127.0.0.1:5000"`) {
		t.Error("containerd is not configured with the mirror")
	}
	must(t, c.SetMirrors(nil))
	must(t, c.render(run, "runc"))
	if has(run, "containerd.toml", "config_path") {
		t.Error("the mirror of the earlier start is still configured")
	}
}

func TestInvalidMirrorsAreRefused(t *testing.T) {
	for _, values := range []string{"a.test", "a.test=m.test", "../a=http://m.test", "a.test=http://u:p@m.test", "a=http://m a=http://n"} {
		if _, err := ParseMirrors(strings.Fields(values)); err == nil {
			t.Errorf("ParseMirrors(%s) succeeded, want an error", values)
		}
	}
}

func TestOnlyTheNodesLeftoversAreRemoved(t *testing.T) {
	root := t.TempDir()
	r := restoreRecord{Data: "/state", MissingDirs: missingDirs(root)}
	for _, dir := range []string{"var/lib/kubelet/device-plugins", "run/containerd/containerd.sock", containerLogs} {
		must(t, os.MkdirAll(filepath.Join(root, dir), 0o700))
	}
	must(t, os.Symlink("/state/0.log", filepath.Join(root, containerLogs, "own.log")))
	must(t, os.Symlink("/state2/0.log", filepath.Join(root, containerLogs, "other.log")))

	must(t, restoreRecord{MissingDirs: missingDirs(root)}.removeLeftovers(root))
	if gone := missingDirs(root); len(gone) > 0 {
		t.Errorf("%v existed before the node and were removed", gone)
	}
	must(t, r.removeLeftovers(root))
	for path, want := range map[string]bool{
		"var/lib/kubelet": true, "run/containerd": false, containerLogs + "/own.log": true, containerLogs + "/other.log": false,
	} {
		if got := isMissing(filepath.Join(root, path)); got != want {
			t.Errorf("%s removed: %t, want %t", path, got, want)
		}
	}
}
