// Package sandbox runs programs that recipes supply, such as build scripts and Terraform providers. A program gets
// none of the server's environment, sees only the system's programs and the paths that it is granted, runs as another
// user if the server is root, and ends with the server. Its network access is not restricted.
package sandbox

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/sandbox/launcher"
)

// SystemPath is a value for PATH that lists the directories whose programs every command may run.
const SystemPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

const (
	// userID is the user and group of commands when the server runs as root.
	userID           = 65533
	defaultMaxOutput = 64 << 20
	// drainTimeout bounds the wait for the end of the output once the launcher has exited.
	drainTimeout = 30 * time.Second
)

// ErrOutputLimit means that a command was killed because it printed more than Command.MaxOutput.
var ErrOutputLimit = errors.New("the program printed too much output")

// ExitError means that a command ran and failed.
type ExitError struct {
	// Code is the exit status. As in a shell, it is 128 plus the signal's number if a signal ended the command.
	Code int
}

func (e *ExitError) Error() string { return fmt.Sprintf("exit status %d", e.Code) }

// Sandbox holds the settings that all commands share. The zero value is ready to use.
type Sandbox struct {
	// BestEffort allows commands to run on a system that cannot restrict their access to files.
	BestEffort bool
	// Private lists the server's files. A command is refused if one of its paths contains any of them.
	Private []string
	// Lock, if not nil, is a locked file that stays open until every command with a permit has ended, even if the server
	// is killed. The commands have no access to it.
	Lock *os.File
}

// Command is one run of a program.
type Command struct {
	// Path is the program's file, or a name to look up in the server's PATH. Args does not repeat it.
	Path string
	Args []string
	// Env is the complete environment. /tmp is not writable, so TMPDIR should name a directory in Dir.
	Env []string
	// Dir is the working directory, which the command may change.
	Dir string
	// Read lists other paths that the command may read and execute. Their permissions must allow that to every user.
	Read []string
	// Write lists other directories that the command may change. Its user becomes the owner of these and of Dir.
	Write []string
	Stdin io.Reader
	// Stdout and Stderr may be nil. They are never called concurrently.
	Stdout, Stderr io.Writer
	// MaxOutput limits the bytes of both streams combined. The default is 64 MiB.
	MaxOutput int64
	// Grace is the time between SIGINT and SIGKILL when the context ends. If it is zero, only SIGKILL is sent.
	Grace time.Duration
	// Permit, if not nil, limits how long the command runs, even while this process is frozen.
	Permit core.Permit
}

// Run runs a command and returns when it and all processes that it started have ended. If a command fails after the
// context has ended, the error also matches the context's error.
func (s Sandbox) Run(ctx context.Context, c Command) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	request, err := s.prepare(c)
	if err != nil {
		return fmt.Errorf("cannot start %s: %w", c.Path, err)
	}
	err = s.launch(ctx, c, request)
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("%w: %w", ctx.Err(), err)
	}
	return err
}

// prepare checks a command's paths and gives the writable ones to its user.
func (s Sandbox) prepare(c Command) (launcher.Request, error) {
	var r launcher.Request
	if c.Dir == "" {
		return r, errors.New("the command has no working directory")
	}
	program, err := exec.LookPath(c.Path)
	if err != nil {
		return r, err
	}
	write := append([]string{c.Dir}, c.Write...)
	r = launcher.Request{
		Args: append([]string{absolute(program)}, c.Args...), Env: c.Env, Dir: absolute(c.Dir), BestEffort: s.BestEffort,
		Read:  existing(outside(write, slices.Concat(systemFiles, c.Read, []string{program}))),
		Write: existing(outside(write, write)),
	}
	if err := s.checkPrivate(slices.Concat(r.Read, r.Write)); err != nil {
		return r, err
	}
	if os.Geteuid() == 0 {
		r.User = userID
		for _, dir := range r.Write {
			if err := chownTree(dir); err != nil {
				return r, err
			}
		}
	}
	r.Write = append(r.Write, os.DevNull)
	return r, nil
}

func (s Sandbox) checkPrivate(granted []string) error {
	for _, private := range existing(s.Private) {
		for _, path := range granted {
			if private == path || isBelow(path, private) {
				return fmt.Errorf("it would have access to %s, which contains the server's file %s: move one of them", path, private)
			}
		}
	}
	return nil
}
