package cli_test

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// session runs the CLI as processes against its own real control plane, which has a group and an environment named
// default.
type session struct {
	t          *testing.T
	dir, url   string
	stopServer func()
	// configure changes the command of the server.
	configure []func(*exec.Cmd)
}

func newSession(t *testing.T) *session {
	t.Parallel()
	s := &session{t: t, dir: t.TempDir()}
	s.startServer()
	t.Cleanup(func() { s.stopServer() })
	s.run("group create default")
	s.run("env create default")
	return s
}

// startServer starts the server, at its previous address if it has run before.
func (s *session) startServer() {
	s.t.Helper()
	configure := append(slices.Clip(s.configure), func(cmd *exec.Cmd) {
		if s.url != "" {
			cmd.Args = append(cmd.Args, "--listen", strings.TrimPrefix(s.url, "http://"))
		}
	})
	url, stop, err := startServer(proctest.Program(s.t, "radial-server"), filepath.Join(s.dir, "server"), configure...)
	if err != nil {
		s.t.Fatal(err)
	}
	s.url, s.stopServer = url, sync.OnceFunc(stop)
}

func (s *session) write(name, content string) {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, name), []byte(content), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

// command returns the CLI with the words of line as its arguments.
func (s *session) command(line string, env ...string) *exec.Cmd {
	cmd := exec.Command("radial", strings.Fields(line)...)
	cmd.Dir = s.dir
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + s.dir, "TERM=xterm", "RADIAL_SERVER=" + s.url}, env...)
	return cmd
}

// run runs a command that must succeed, and returns its standard output.
func (s *session) run(line string) string {
	s.t.Helper()
	p := s.start(line)
	p.exits(0)
	return p.out.String()
}

// process is a running command. On a terminal, out has both of its streams.
type process struct {
	t        *testing.T
	cmd      *exec.Cmd
	out, err *transcript
}

func (s *session) start(line string) *process {
	s.t.Helper()
	p := &process{t: s.t, cmd: s.command(line), out: newTranscript(s.t), err: newTranscript(s.t)}
	p.cmd.Stdout, p.cmd.Stderr = p.out, p.err
	p.start()
	return p
}

func (p *process) start() {
	p.t.Helper()
	if err := p.cmd.Start(); err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { _ = p.cmd.Process.Kill() })
}

func (p *process) signal(signal os.Signal) {
	p.t.Helper()
	if err := p.cmd.Process.Signal(signal); err != nil {
		p.t.Fatal(err)
	}
}

// exits waits for the process and checks its exit code.
func (p *process) exits(want int) {
	p.t.Helper()
	defer time.AfterFunc(time.Minute, func() { _ = p.cmd.Process.Kill() }).Stop()
	if err := p.cmd.Wait(); err != nil && !errors.As(err, new(*exec.ExitError)) {
		p.t.Fatal(err)
	}
	if got := p.cmd.ProcessState.ExitCode(); got != want {
		p.t.Fatalf("%v exited with %d, want %d; output:\n%s\n%s", p.cmd.Args, got, want, p.out, p.err)
	}
}

// transcript collects output, and lets a test wait for parts of it in order.
type transcript struct {
	t       *testing.T
	mu      sync.Mutex
	text    bytes.Buffer
	matched int
	grown   chan struct{}
}

func newTranscript(t *testing.T) *transcript { return &transcript{t: t, grown: make(chan struct{}, 1)} }

func (o *transcript) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	select {
	case o.grown <- struct{}{}:
	default:
	}
	return o.text.Write(p)
}

func (o *transcript) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}

// await waits for a match of pattern after the previous match.
func (o *transcript) await(pattern string) {
	o.t.Helper()
	for re, limit := regexp.MustCompile("(?m)"+pattern), time.After(wait.Timeout); ; {
		if at := re.FindStringIndex(o.String()[o.matched:]); at != nil {
			o.matched += at[1]
			return
		}
		select {
		case <-o.grown:
		case <-limit:
			o.t.Fatalf("no output matches %q after offset %d:\n%q", pattern, o.matched, o)
		}
	}
}

const extenders = "Applications.Core/extenders"

// createExtender creates or updates a resource that needs no recipe.
func (s *session) createExtender(name, flags string) {
	s.t.Helper()
	s.run("resource create " + extenders + " " + name + " -e default --set resourceProvisioning=manual " + flags)
}
