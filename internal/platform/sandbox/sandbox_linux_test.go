package sandbox

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newDir(t *testing.T, parent string) *Dir {
	dir, err := NewDir(parent)
	must(t, err)
	t.Cleanup(dir.Close)
	return dir
}

func shell(t *testing.T, script string) Command {
	return Command{Path: "/bin/sh", Args: []string{"-c", script}, Env: []string{"PATH=" + SystemPath}, Dir: newDir(t, t.TempDir())}
}

func output(t *testing.T, c Command) (string, error) {
	var out strings.Builder
	c.Stdout, c.Stderr = &out, &out
	err := Sandbox{}.Run(t.Context(), c)
	return strings.TrimSpace(out.String()), err
}

func TestCommandFindsNothingOfTheServer(t *testing.T) {
	t.Setenv("SERVER_SECRET", "hunter2")
	// Every user may use this file, so only the sandbox protects it.
	token, err := os.CreateTemp("", "token")
	must(t, err)
	defer os.Remove(token.Name())
	must(t, errors.Join(token.Chmod(0o666), token.Close()))
	server := "/proc/" + strconv.Itoa(os.Getpid())
	for name, script := range map[string]string{
		"inherited variable": "printenv SERVER_SECRET",
		"environment":        "cat " + server + "/environ",
		"command line":       "cat " + server + "/cmdline",
		"read a file":        "cat " + token.Name(),
		"change a file":      "echo x >>" + token.Name(),
		"symbolic link":      "ln -s " + token.Name() + " link; cat link",
		"hard link":          "ln " + token.Name() + " link",
		"other runs":         "ls " + os.TempDir(),
		"launcher's pipe":    "echo x >&4",
		"launcher's locks":   "true <&5 || true <&6",
		"root":               `[ "$(id -u)" = 0 ]`,
	} {
		if _, err := output(t, shell(t, script)); !errors.As(err, new(*ExitError)) {
			t.Errorf("%s: got %v, want the script to fail", name, err)
		}
	}
}

func TestUnprivilegedServerIsProtectedToo(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("the other tests already run without privileges")
	}
	cmd := exec.Command("/proc/self/exe", "-test.run=FindsNothing|GrantedPaths|Descendants|TestDir|TestCache")
	cmd.Dir, cmd.Env = "/", []string{}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65532, Gid: 65532}}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

func TestCommandUsesGrantedPaths(t *testing.T) {
	read := t.TempDir()
	must(t, os.WriteFile(filepath.Join(read, "tool"), []byte("#!/bin/sh\ncat"), 0o755))
	c := shell(t, fmt.Sprintf("mkdir d; %[1]s/tool >a && mv a d && cat d/a >/dev/stderr; touch %[1]s/b 2>/dev/null || exit 7", read))
	c.Read, c.Stdin = []string{read}, strings.NewReader("hello")
	if out, err := output(t, c); out != "hello" || fmt.Sprint(err) != "exit status 7" {
		t.Fatalf("got %q, %v", out, err)
	}
	err := Sandbox{Private: []string{filepath.Join(read, "tool")}}.Run(t.Context(), c)
	if !strings.Contains(fmt.Sprint(err), "contains the server's file") {
		t.Fatalf("a directory with a private file: got %v", err)
	}
}

func TestEndlessOutputKillsTheCommand(t *testing.T) {
	c := shell(t, "yes; sleep 600")
	c.MaxOutput = 1 << 20
	if out, err := output(t, c); !errors.Is(err, ErrOutputLimit) || len(out) > 1<<20 {
		t.Fatalf("got %d bytes, %v", len(out), err)
	}
}

type cancelOnWrite func()

func (cancel cancelOnWrite) Write(p []byte) (int, error) {
	cancel()
	return len(p), nil
}

func TestCancelInterruptsAndThenKills(t *testing.T) {
	for trap, grace := range map[string]time.Duration{"echo saved >&2; exit 1": time.Hour, "": time.Millisecond} {
		ctx, cancel := context.WithCancel(t.Context())
		c, tail := shell(t, "trap '"+trap+"' INT; echo ready; while :; do sleep 0.05; done"), NewTail(100)
		c.Stdout, c.Stderr, c.Grace = cancelOnWrite(cancel), tail, grace
		if err := (Sandbox{}).Run(ctx, c); !errors.Is(err, context.Canceled) || trap != "" && tail.String() != "saved" {
			t.Errorf("trap %q: got %q, %v", trap, tail, err)
		}
	}
}

// daemonScript starts a process in a new session and prints its id.
const daemonScript = `mkfifo p; setsid sh -c 'echo $$ >p; exec sleep 600' & cat p`

func TestDescendantsEndWithTheCommand(t *testing.T) {
	pid, err := output(t, shell(t, daemonScript))
	must(t, err)
	if _, err := os.Stat("/proc/" + pid); err == nil {
		t.Fatalf("process %s is still running", pid)
	}
}

func TestCommandEndsWithAKilledServer(t *testing.T) {
	if os.Getenv("RADIAL_TEST_SERVER") != "" {
		c := shell(t, daemonScript+"; sleep 600")
		c.Stdout = os.Stdout
		t.Fatal(Sandbox{}.Run(t.Context(), c))
	}
	server := exec.CommandContext(t.Context(), "/proc/self/exe", "-test.run="+t.Name())
	server.Env = []string{"RADIAL_TEST_SERVER=1", "TMPDIR=" + t.TempDir()}
	out, err := server.StdoutPipe()
	must(t, errors.Join(err, server.Start()))
	var pid int
	_, err = fmt.Fscan(bufio.NewReader(out), &pid)
	must(t, err)
	fd, err := unix.PidfdOpen(pid, 0)
	must(t, err)
	defer unix.Close(fd)
	must(t, server.Process.Kill())
	_ = server.Wait()
	ended := 0
	for err = unix.EINTR; err == unix.EINTR; {
		ended, err = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 60_000)
	}
	if ended != 1 {
		t.Fatalf("process %d is still running: %v", pid, err)
	}
}

func TestTailRetainsWholeLines(t *testing.T) {
	for input, want := range map[string]string{"a\nb\n": "a\nb", "password\nb\n": "b", "a\n123456": "123456", "password": ""} {
		tail := NewTail(6)
		_, _ = io.WriteString(tail, input)
		if tail.String() != want {
			t.Errorf("%q: got %q, want %q", input, tail, want)
		}
	}
}
