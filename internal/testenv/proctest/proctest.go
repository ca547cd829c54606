// Package proctest starts the servers that tests and benchmarks need, and waits until they are ready.
package proctest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"syscall"
	"time"

	"github.com/radial-project/radial/internal/platform/process"
)

// startTimeout is generous because tests share their machine with builds.
const startTimeout = 3 * time.Minute

// QuickCompile is a flag of the go command for tests that build another copy of Radial. It leaves out optimization and
// debug information for Radial's packages only, so that the dependencies still come from the build cache.
const QuickCompile = "-gcflags=github.com/radial-project/radial/...=-N -l -dwarf=false"

// Process is a child process whose output goes to a file.
type Process struct {
	*process.Child
	name, log string
}

// Start runs cmd with its output in a new file at log. If this process exits first, the child receives SIGQUIT,
// which makes devcluster and PostgreSQL stop their own children immediately.
func Start(cmd *exec.Cmd, log string) (*Process, error) {
	f, err := os.OpenFile(log, os.O_CREATE|os.O_TRUNC|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	cmd.Stdout, cmd.Stderr = f, f
	child, err := process.Start(cmd, syscall.SIGQUIT)
	if err != nil {
		return nil, err
	}
	return &Process{Child: child, name: filepath.Base(cmd.Path), log: log}, nil
}

// WaitFor waits until a file, such as the log, matches a regular expression, and returns the last submatch.
// If it fails, the process is no longer running and the error includes the end of its log.
func (p *Process) WaitFor(path, pattern string) (string, error) {
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	go func() {
		select {
		case <-p.Done():
			cancel(errors.New(p.Wait().String()))
		case <-time.After(startTimeout):
			cancel(fmt.Errorf("timed out after %s", startTimeout))
		case <-ctx.Done():
		}
	}()
	re := regexp.MustCompile(pattern)
	content, err := process.WaitFile(ctx, path, re.Match)
	if err != nil {
		p.Kill()
		return "", fmt.Errorf("%s did not become ready: %w; %s", p.name, err, process.LogTail(p.log))
	}
	return string(re.FindSubmatch(content)[re.NumSubexp()]), nil
}

// Terminate sends SIGTERM and waits for the process to exit. After a minute it kills the process.
func (p *Process) Terminate() { p.Stop(syscall.SIGTERM, time.Minute) }
