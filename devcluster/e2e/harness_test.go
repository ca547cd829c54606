//go:build integration && slow

// Package e2e tests the built devcluster binary.
package e2e

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	apiruntime "k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/clientcmd"
	watchtools "k8s.io/client-go/tools/watch"
)

// waitTimeout limits every wait. It only stops a hung test and asserts nothing about speed.
const waitTimeout = 3 * time.Minute

// binaryPath returns the path of the built devcluster.
func binaryPath(t *testing.T) string {
	t.Helper()
	dir := os.Getenv("RADIAL_BIN")
	if dir == "" {
		dir = filepath.Join("..", "..", "bin")
	}
	path, err := filepath.Abs(filepath.Join(dir, "devcluster"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(path); err != nil {
		t.Fatalf("%s is missing: make devcluster builds it", path)
	}
	return path
}

// upProcess is a running `devcluster up` command.
type upProcess struct {
	t     *testing.T
	cmd   *exec.Cmd
	state string

	mu        sync.Mutex
	lines     []string      // output so far
	lineAdded chan struct{} // closed and replaced with every line
	exited    chan struct{} // closed when the process has exited
	err       error         // result of Wait; valid once exited is closed
}

// start runs `devcluster up` on the state directory without waiting for it to be ready.
func start(t *testing.T, state string, args ...string) *upProcess {
	t.Helper()
	r := &upProcess{t: t, state: state, lineAdded: make(chan struct{}), exited: make(chan struct{})}
	r.cmd = exec.Command(binaryPath(t), append([]string{"up", "--state", state}, args...)...)
	r.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	read, write := io.Pipe()
	r.cmd.Stdout, r.cmd.Stderr = write, write
	started := make(chan error)
	go func() {
		runtime.LockOSThread() // Pdeathsig fires when the parent thread exits, so keep it alive.
		started <- r.cmd.Start()
		r.err = r.cmd.Wait()
		write.Close()
		close(r.exited)
	}()
	go func() {
		for scan := bufio.NewScanner(read); scan.Scan(); {
			r.mu.Lock()
			r.lines = append(r.lines, scan.Text())
			close(r.lineAdded)
			r.lineAdded = make(chan struct{})
			r.mu.Unlock()
		}
	}()
	if err := <-started; err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.stop)
	return r
}

// startCluster runs `devcluster up` and waits until the cluster is ready.
func startCluster(t *testing.T, state string, args ...string) *upProcess {
	t.Helper()
	r := start(t, state, args...)
	r.waitLine("KUBECONFIG=")
	return r
}

// stop sends SIGTERM and waits for the process to exit.
func (r *upProcess) stop() {
	_ = r.cmd.Process.Signal(syscall.SIGTERM) // The process may have exited already.
	r.waitExit()
}

func (r *upProcess) waitExit() {
	select {
	case <-r.exited:
	case <-time.After(waitTimeout):
		_ = r.cmd.Process.Kill()
		r.t.Errorf("devcluster up did not exit within %s; output:\n%s", waitTimeout, r.output())
	}
}

func (r *upProcess) output() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return strings.Join(r.lines, "\n")
}

// waitLine waits for a printed line that contains the text.
func (r *upProcess) waitLine(text string) string {
	r.t.Helper()
	deadline := time.After(waitTimeout)
	for seen, final := 0, false; ; {
		r.mu.Lock()
		lines, more := r.lines, r.lineAdded
		r.mu.Unlock()
		for ; seen < len(lines); seen++ {
			if strings.Contains(lines[seen], text) {
				return lines[seen]
			}
		}
		if final {
			r.t.Fatalf("devcluster up exited (%v) without printing %q; output:\n%s", r.err, text, r.output())
		}
		select {
		case <-more:
		case <-r.exited:
			final = true // Check once more for lines printed just before the exit.
		case <-deadline:
			r.t.Fatalf("devcluster up did not print %q within %s; output:\n%s", text, waitTimeout, r.output())
		}
	}
}

func (r *upProcess) kubeconfig() string { return filepath.Join(r.state, "admin.kubeconfig") }

func (r *upProcess) client() kubernetes.Interface { return clientFor(r.t, r.kubeconfig()) }

func clientFor(t *testing.T, kubeconfig string) kubernetes.Interface {
	t.Helper()
	rc, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	rc.QPS = -1
	client, err := kubernetes.NewForConfig(rc)
	if err != nil {
		t.Fatal(err)
	}
	return client
}

// componentPID returns the pid of the supervisor's child whose first argument is name.
func (r *upProcess) componentPID(name string) int {
	r.t.Helper()
	for _, pid := range r.children() {
		line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
		if err != nil {
			continue // The process has just exited.
		}
		if args := strings.Split(string(line), "\x00"); len(args) > 1 && args[1] == name {
			return pid
		}
	}
	r.t.Fatalf("no process %s under pid %d", name, r.cmd.Process.Pid)
	return 0
}

func (r *upProcess) children() []int {
	r.t.Helper()
	files, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", r.cmd.Process.Pid))
	if err != nil {
		r.t.Fatal(err)
	}
	var pids []int
	for _, f := range files {
		b, err := os.ReadFile(f)
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err != nil {
			r.t.Fatal(err)
		}
		for _, word := range strings.Fields(string(b)) {
			pid, err := strconv.Atoi(word)
			if err != nil {
				r.t.Fatal(err)
			}
			pids = append(pids, pid)
		}
	}
	return pids
}

// isRunning reports whether a process exists and is not a zombie.
func isRunning(pid int) bool {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return false
	}
	_, rest, _ := strings.Cut(string(b), ") ")
	return !strings.HasPrefix(rest, "Z") && !strings.HasPrefix(rest, "X")
}

// wait watches objects until the condition is true.
func wait(t *testing.T, what string, lw cache.ListerWatcher, kind apiruntime.Object, done watchtools.ConditionFunc) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	if _, err := watchtools.UntilWithSync(ctx, lw, kind, nil, done); err != nil {
		t.Fatalf("%s: %v", what, err)
	}
}

// runCommand runs a devcluster command and returns its combined output.
func runCommand(t *testing.T, args ...string) (string, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	out, err := exec.CommandContext(ctx, binaryPath(t), args...).CombinedOutput()
	return string(out), err
}

// eventually polls check until it succeeds. Use it for state that cannot be watched.
func eventually(t *testing.T, what string, check func() error) {
	t.Helper()
	deadline := time.After(waitTimeout)
	ticker := time.NewTicker(50 * time.Millisecond)
	defer ticker.Stop()
	for {
		err := check()
		if err == nil {
			return
		}
		select {
		case <-deadline:
			t.Fatalf("gave up waiting for %s after %s: %v", what, waitTimeout, err)
		case <-ticker.C:
		}
	}
}
