package sandbox

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
	"time"

	"github.com/radial-project/radial/internal/platform/sandbox/launcher"
	"github.com/radial-project/radial/internal/runtime/task"
)

// launch runs the launcher, which kills the command when the control pipe is closed.
func (s Sandbox) launch(ctx context.Context, c Command, request launcher.Request) error {
	controlReader, control, err := os.Pipe()
	if err != nil {
		return err
	}
	kill := func() { _ = control.Close() }
	defer kill()
	reports, reportWriter, err := os.Pipe()
	if err != nil {
		return errors.Join(err, controlReader.Close())
	}
	defer reports.Close()

	output := &outputLimit{limit: cmp.Or(c.MaxOutput, defaultMaxOutput), kill: kill}
	cmd := &exec.Cmd{
		Path: launcher.Executable(), Args: []string{launcher.Name}, Env: []string{}, Dir: "/",
		Stdin: c.Stdin, Stdout: limitedWriter{output, c.Stdout}, Stderr: limitedWriter{output, c.Stderr},
		ExtraFiles: []*os.File{controlReader, reportWriter}, WaitDelay: drainTimeout,
		// The launcher must survive a signal to the server's process group, so that it can end the command.
		SysProcAttr: &syscall.SysProcAttr{Setsid: true},
	}
	// The locks outlast a killed server until the command has ended. A nil file is not passed.
	if cmd.ExtraFiles = append(cmd.ExtraFiles, c.Dir.lock, c.Dir.user.lock); c.Permit != nil {
		cmd.ExtraFiles = append(cmd.ExtraFiles, s.Lock)
	}
	if err := errors.Join(cmd.Start(), controlReader.Close(), reportWriter.Close()); err != nil {
		return fmt.Errorf("cannot start the sandbox for %s: %w", c.Path, err)
	}
	// A write fails only if the launcher has exited, which Wait reports.
	send := func(message any) { _ = json.NewEncoder(control).Encode(message) }
	var extended <-chan struct{}
	request.Deadline, extended = c.deadline()
	send(request)
	ended := make(chan struct{})
	defer close(ended)
	task.Essential(func() { c.extendDeadline(extended, ended, send) })
	defer context.AfterFunc(ctx, func() {
		if c.Grace > 0 {
			send(launcher.Order{Interrupt: true})
		}
		time.AfterFunc(c.Grace, kill)
	})()

	failure := c.readReports(reports)
	err = cmd.Wait()
	switch code := cmd.ProcessState.ExitCode(); {
	case failure != "":
		return fmt.Errorf("cannot start %s: %s", c.Path, failure)
	case output.err != nil:
		return output.err
	case code > 0:
		return &ExitError{Code: code}
	}
	return err
}

// deadline converts the permit's current deadline to the launcher's clock.
func (c Command) deadline() (_ launcher.Deadline, extended <-chan struct{}) {
	if c.Permit == nil {
		return launcher.Deadline{}, nil
	}
	interrupt, kill, extended := c.Permit.Deadline()
	if c.Grace == 0 {
		kill = interrupt
	}
	now := launcher.Now() // This clock is read first, so that a pause between the readings only makes the deadline earlier.
	return launcher.Deadline{Interrupt: now + time.Until(interrupt), Kill: now + time.Until(kill)}, extended
}

// extendDeadline passes each new deadline of the permit to the launcher, until ended is closed.
func (c Command) extendDeadline(extended, ended <-chan struct{}, send func(any)) {
	for {
		select {
		case <-ended:
			return
		case <-extended:
		}
		var order launcher.Order
		order.Deadline, extended = c.deadline()
		send(order)
	}
}

// readReports follows the launcher until it exits, and returns the reason why the command could not run, if there is one.
func (c Command) readReports(from io.Reader) (failure string) {
	group := 0
	for reports := json.NewDecoder(from); ; {
		var r launcher.Report
		switch err := reports.Decode(&r); {
		case err != nil:
			if group > 0 { // The launcher was killed, so nothing else would end the command.
				_ = syscall.Kill(-group, syscall.SIGKILL)
			}
			return ""
		case r.Ended:
			return r.Failure
		case r.Expired:
			c.Permit.Expired()
		default:
			group = r.Group
		}
	}
}
