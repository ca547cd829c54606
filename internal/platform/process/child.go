// Package process runs child processes that never outlive their parent. A [Supervisor] restarts them when they
// exit, [Lock] reserves a state directory for them, and [StablePort] gives them the same port on every start.
//
// The devcluster module imports this package, so it should have few dependencies.
package process

import (
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"
)

// Child is one run of a program.
type Child struct {
	cmd  *exec.Cmd
	done chan struct{}
}

// Start starts cmd, which receives deathSignal if this process exits first. The child has its own process group,
// so Ctrl-C in a terminal reaches only the parent, which can then stop its children in order.
func Start(cmd *exec.Cmd, deathSignal syscall.Signal) (*Child, error) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Setpgid = true
	setDeathSignal(cmd.SysProcAttr, deathSignal)
	c := &Child{cmd: cmd, done: make(chan struct{})}
	started := make(chan error)
	go func() {
		// The kernel sends the signal when the thread that forked exits, so that thread must outlive the child.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		defer close(c.done)
		started <- cmd.Start()
		_ = cmd.Wait() // The result is in cmd.ProcessState.
	}()
	if err := <-started; err != nil {
		return nil, err
	}
	return c, nil
}

// PID returns the child's process id.
func (c *Child) PID() int { return c.cmd.Process.Pid }

// Done is closed when the child has exited.
func (c *Child) Done() <-chan struct{} { return c.done }

// Wait returns the child's exit state once it has exited.
func (c *Child) Wait() *os.ProcessState {
	<-c.done
	return c.cmd.ProcessState
}

// Kill sends SIGKILL and waits for the child to exit.
func (c *Child) Kill() {
	_ = c.cmd.Process.Kill() // It may have exited already.
	<-c.done
}

// Stop sends a signal and reports whether the child exited within grace. If it did not, Stop kills it.
func (c *Child) Stop(signal syscall.Signal, grace time.Duration) bool {
	_ = c.cmd.Process.Signal(signal) // It may have exited already.
	timer := time.AfterFunc(grace, c.Kill)
	<-c.done
	return timer.Stop()
}
