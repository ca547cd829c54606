package proctest

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestEarlyExitReportsStatusAndLog(t *testing.T) {
	log := filepath.Join(t.TempDir(), "log")
	p, err := Start(exec.Command("/bin/sh", "-c", "echo unknown flag; exit 2"), log)
	if err != nil {
		t.Fatal(err)
	}
	_, err = p.WaitFor(log, "listening")
	if err == nil || !strings.Contains(err.Error(), "exit status 2") || !strings.Contains(err.Error(), "unknown flag") {
		t.Errorf("got %v, want the exit status and the output", err)
	}
}
