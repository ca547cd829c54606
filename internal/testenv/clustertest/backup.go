package clustertest

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/tier"
)

// Backup copies the etcd data of the cluster of [Start], and returns a function that restores it. Both restart the
// cluster with the same address and credentials, so no parallel test may use it.
func Backup(tb testing.TB) (restore func()) {
	tb.Helper()
	tier.RequireSlow(tb, "to restart its cluster")
	c, saved := Start(tb), tb.TempDir()
	data := filepath.Join(c.Dir, "etcd")
	var flags []string
	if olderSelected() {
		flags = olderFlags()
	}
	copyWhileStopped := func(to, from string) {
		c.process.Stop(syscall.SIGQUIT, stopTimeout)
		if err := errors.Join(os.RemoveAll(to), copyTree(to, from), os.Remove(filepath.Join(c.Dir, upLog))); err != nil {
			tb.Fatal(err)
		}
		restarted, err := launch(proctest.Program(tb, "devcluster"), c.Dir, flags...)
		if err != nil {
			tb.Fatalf("restart the cluster: %v", err)
		}
		c.process = restarted.process
	}
	copyWhileStopped(saved, data)
	return func() { copyWhileStopped(data, saved) }
}
