package state

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/platform/process"
)

func TestPortIsReusedAcrossRuns(t *testing.T) {
	path := t.TempDir()
	open := func() *Dir {
		d, err := Open(path)
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	d := open()
	first, err := d.Port(0)
	if err != nil {
		t.Fatal(err)
	}
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
	d = open()
	defer d.Close()
	if got, err := d.Port(0); err != nil || got != first {
		t.Errorf("Port(0) = %d, %v; want the saved port %d", got, err, first)
	}

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	taken := l.Addr().(*net.TCPAddr).Port
	var portErr *process.PortTakenError
	if _, err := d.Port(taken); !errors.As(err, &portErr) || portErr.Port != taken || !strings.Contains(err.Error(), "another --port") {
		t.Errorf("Port with a port in use = %v, want an error that names it and suggests --port", err)
	}
	if got, err := d.Port(0); err != nil || got != first {
		t.Errorf("Port(0) after a rejected port = %d, %v; want the saved port", got, err)
	}

	if err := os.WriteFile(d.portPath(), []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := d.Port(0); err == nil || !strings.Contains(err.Error(), d.portPath()) {
		t.Errorf("Port with a corrupt port file = %v, want an error that names the file", err)
	}
}

func TestLockNamesItsHolder(t *testing.T) {
	path := t.TempDir()
	d, err := Open(path)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Open(path); err == nil || !strings.Contains(err.Error(), fmt.Sprintf("in use by pid %d:", os.Getpid())) {
		t.Fatalf("second Open = %v, want an error that names pid %d", err, os.Getpid())
	}
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
	if d, err = Open(path); err != nil {
		t.Fatalf("Open after Close: %v", err)
	}
	defer d.Close()
}

// The components of a killed supervisor hold the lock until they exit. The next start waits for them instead of
// failing.
func TestLockWaitsForDyingComponents(t *testing.T) {
	path := t.TempDir()
	d, err := Open(path)
	if err != nil {
		t.Fatal(err)
	}
	component := exec.Command("/bin/cat")
	component.ExtraFiles = []*os.File{d.LockFile()}
	alive, err := component.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := component.Start(); err != nil {
		t.Fatal(err)
	}
	// Simulate a dead supervisor: record the pid of an exited process and close the descriptor.
	gone := exec.Command("/bin/true")
	if err := gone.Run(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(d.lockPath(), []byte(strconv.Itoa(gone.Process.Pid)), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
	opened := make(chan error, 1)
	go func() {
		d, err := Open(path)
		if err == nil {
			err = d.Close()
		}
		opened <- err
	}()
	alive.Close()
	if err := component.Wait(); err != nil {
		t.Fatal(err)
	}
	if err := <-opened; err != nil {
		t.Error(err)
	}
}

func TestStopWithoutClusterReturnsErrNotRunning(t *testing.T) {
	path := t.TempDir()
	if err := Stop(path, time.Minute); !errors.Is(err, ErrNotRunning) {
		t.Errorf("Stop on an unused directory = %v, want ErrNotRunning", err)
	}
	d, err := Open(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
	if err := Stop(path, time.Minute); !errors.Is(err, ErrNotRunning) {
		t.Errorf("Stop on a stopped cluster = %v, want ErrNotRunning", err)
	}
}
