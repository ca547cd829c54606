// Package sandbox runs programs that recipes supply, such as build scripts and Terraform providers. A program gets
// only the proxies and certificates of the server's environment, sees only the system's programs and the paths that it is
// granted, writes only to its [Dir], has a user of its own if the server is root, and ends with the server. Its network access
// is not restricted.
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
	// Getenv, if not nil, reads the server's environment. Commands then get its proxies and its trusted certificates.
	Getenv func(name string) string
}

// Check returns an error if this system cannot restrict the access of commands to files.
func Check() error { return launcher.Check() }

// Command is one run of a program.
type Command struct {
	// Path is the program's file, or a name to look up in the server's PATH. Args does not repeat it.
	Path string
	Args []string
	// Env is the environment, apart from what Sandbox.Getenv adds. /tmp is not writable, so TMPDIR should name a directory in Dir.
	Env []string
	// Dir is the working directory, which the command may change. Only one command at a time may run in it.
	Dir *Dir
	// Read lists other paths that the command may read and execute. Their permissions must allow that to every user.
	Read []string
	// Direct lists hosts that the command must reach without the server's proxy.
	Direct []string
	Stdin  io.Reader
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

// prepare completes a command's environment and checks its paths.
func (s Sandbox) prepare(c Command) (r launcher.Request, err error) {
	if c.Dir == nil {
		return r, errors.New("the command has no working directory")
	}
	program, err := exec.LookPath(c.Path)
	if err != nil {
		return r, err
	}
	if s.Getenv != nil {
		c.Env, c.Read = slices.Clip(c.Env), slices.Clip(c.Read)
		s.shareProxies(&c)
		if err := s.shareCertificates(&c); err != nil {
			return r, err
		}
	}
	r = launcher.Request{
		Args: append([]string{absolute(program)}, c.Args...), Env: append([]string{}, c.Env...), Dir: c.Dir.Path("."),
		Read:  existing(slices.Concat(systemFiles, c.Read, []string{program})),
		Write: append(existing([]string{c.Dir.Path(".")}), os.DevNull), User: c.Dir.user.id, BestEffort: s.BestEffort,
	}
	return r, s.checkPrivate(slices.Concat(r.Read, r.Write))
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
