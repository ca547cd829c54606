// Package launcher is the process between the server and a sandboxed command. It restricts the command, and kills
// the command's descendants when the command or the server ends.
//
// A program that imports this package becomes the launcher when it is started under the name [Name]. The package
// must have few imports, and not os/exec or os/signal, so that it is initialized before the program's large packages.
package launcher

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"runtime"
	"syscall"
)

// Name is the launcher's only argument.
const Name = "radial-sandbox"

const (
	// controlFD carries a Request and then signal numbers, in JSON. Closing it kills the command.
	controlFD = 3
	// failureFD receives the reason why a command could not start.
	failureFD = 4
)

// Request describes a command. All paths are absolute and exist.
type Request struct {
	// Args starts with the program's path.
	Args, Env   []string
	Dir         string
	Read, Write []string
	// User is the command's user and group id. Zero leaves them unchanged.
	User int
	// BestEffort allows the command to run even if Read and Write cannot be enforced.
	BestEffort bool
}

var errUnsupported = errors.New("this system cannot hide the server's files from it: use Linux 5.19 or later with Landlock " +
	"enabled, or start the server with --require-sandbox=false if you trust every recipe")

func init() {
	if len(os.Args) != 1 || os.Args[0] != Name {
		return
	}
	syscall.CloseOnExec(controlFD)
	syscall.CloseOnExec(failureFD)
	code, err := run(json.NewDecoder(os.NewFile(controlFD, "control")))
	if err != nil {
		fmt.Fprint(os.NewFile(failureFD, "failure"), err)
	}
	syscall.Exit(code)
}

func run(control *json.Decoder) (int, error) {
	var r Request
	if err := control.Decode(&r); err != nil {
		return 1, err
	}
	var command *os.Process
	started := make(chan error)
	go func() {
		// The restrictions apply to this thread alone, which ends with the goroutine because it stays locked.
		runtime.LockOSThread()
		var err error
		command, err = start(r)
		started <- err
	}()
	if err := <-started; err != nil {
		return 1, err
	}
	go func() {
		for signal := syscall.Signal(0); control.Decode(&signal) == nil; {
			_ = command.Signal(signal) // The command may have exited already.
		}
		_ = command.Kill()
	}()
	state, err := command.Wait()
	_ = syscall.Kill(-command.Pid, syscall.SIGKILL) // The process group is usually empty.
	killOrphans()
	if err != nil {
		return 1, err
	}
	if status := state.Sys().(syscall.WaitStatus); status.Signaled() {
		return 128 + int(status.Signal()), nil
	}
	return state.ExitCode(), nil
}

func start(r Request) (*os.Process, error) {
	attributes := &syscall.SysProcAttr{Setsid: true}
	if r.User != 0 {
		attributes.Credential = &syscall.Credential{Uid: uint32(r.User), Gid: uint32(r.User)}
		// Only the owner of these pipes can open them as /dev/stdout and /dev/stderr. Most programs do not need to.
		_ = os.Stdout.Chown(r.User, r.User)
		_ = os.Stderr.Chown(r.User, r.User)
	}
	if err := restrict(r); err != nil && !(r.BestEffort && errors.Is(err, errUnsupported)) {
		return nil, err
	}
	return os.StartProcess(r.Args[0], r.Args, &os.ProcAttr{
		Dir: r.Dir, Env: r.Env, Files: []*os.File{os.Stdin, os.Stdout, os.Stderr}, Sys: attributes,
	})
}
