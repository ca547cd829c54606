// Package launcher is the process between the server and a sandboxed command. It restricts the command, and kills
// the command's descendants when the command or the server ends. It also stops the command at a deadline that the
// server must keep extending, so that a command does not run on while the server is frozen.
//
// A program that imports this package becomes the launcher when it is started under the name [Name]. The package
// must have few imports, and not os/exec or os/signal, so that it is initialized before the program's large packages.
package launcher

import (
	"encoding/json"
	"errors"
	"os"
	"runtime"
	"syscall"
)

// Name is the launcher's only argument.
const Name = "radial-sandbox"

const (
	// controlFD carries a Request and then Orders, in JSON. Closing it kills the command.
	controlFD = 3
	// reportFD receives Reports, in JSON.
	reportFD = 4
	// The descriptors up to lastLockFD are locks. Those that are open stay so until the command and its descendants have ended.
	lastLockFD = 7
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
	Deadline   Deadline
}

// Order is a message to the launcher of a running command. It has one field set.
type Order struct {
	// Interrupt sends SIGINT, unless the command has received it already. A second one would make OpenTofu exit without
	// saving its state.
	Interrupt bool
	Deadline  Deadline
}

// Report is a message from the launcher. The last one has Ended set, unless the launcher is killed.
type Report struct {
	// Group is the process group of the command that has started.
	Group int
	// Expired means that the deadline has passed, so the command is being stopped or was not started.
	Expired bool
	// Ended means that no process is left. Failure is the reason why the command could not run.
	Ended   bool
	Failure string
}

var errUnsupported = errors.New("this system cannot hide the server's files from programs: use Linux 5.19 or later with Landlock " +
	"enabled, or, if you trust every recipe, start the server with --require-sandbox=false (the chart's workers.sandbox.required)")

func init() {
	if len(os.Args) != 1 || os.Args[0] != Name {
		return
	}
	for fd := controlFD; fd <= lastLockFD; fd++ {
		syscall.CloseOnExec(fd)
	}
	reports := os.NewFile(reportFD, "reports")
	report := func(r Report) { _ = json.NewEncoder(reports).Encode(r) } // A write fails only if the server has ended.
	code, err := run(json.NewDecoder(os.NewFile(controlFD, "control")), report)
	last := Report{Ended: true}
	if err != nil {
		last.Failure = err.Error()
	}
	report(last)
	syscall.Exit(code)
}

func run(control *json.Decoder, report func(Report)) (int, error) {
	var r Request
	if err := control.Decode(&r); err != nil {
		return 1, err
	}
	if !r.Deadline.isZero() && r.Deadline.Interrupt <= Now() {
		report(Report{Expired: true})
		return 1, errors.New("its deadline has passed")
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
	report(Report{Group: command.Pid})
	orders := make(chan Order)
	go func() {
		defer close(orders)
		for order := (Order{}); control.Decode(&order) == nil; order = (Order{}) {
			orders <- order
		}
	}()
	go supervise(command, r.Deadline, orders, func() { report(Report{Expired: true}) })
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
