package run

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/ui"
)

// signalExitBase plus the number of a signal is the exit code with which shells report that it has ended a program.
const signalExitBase = 128

// program is a local program with the changes to its environment.
type program struct {
	command   []string
	variables map[string]string
	unset     []string
	// temporaryDir has its certificates, if it needs any.
	temporaryDir string
}

func (p *program) removeFiles() {
	if p.temporaryDir != "" {
		_ = os.RemoveAll(p.temporaryDir) // Nothing in it is secret.
	}
}

func (p *program) environment() ([]string, error) {
	environment := slices.DeleteFunc(os.Environ(), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return slices.Contains(p.unset, name)
	})
	for _, name := range slices.Sorted(maps.Keys(p.variables)) {
		if strings.ContainsRune(p.variables[name], 0) {
			return nil, fmt.Errorf("variable %s has a NUL character, which no program can receive", name)
		}
		environment = append(environment, name+"="+p.variables[name])
	}
	return environment, nil
}

// execute runs the program on the command's own streams, and returns its exit code as an [exit.Status].
func (p *program) execute(ctx context.Context, term *ui.Terminal) (err error) {
	cmd := exec.Command(p.command[0], p.command[1:]...)
	if cmd.Env, err = p.environment(); err != nil {
		return err
	}
	cmd.Stdin, cmd.Stdout, cmd.Stderr = term.Raw.In, term.Raw.Out, term.Raw.Err
	signals := make(chan os.Signal, 4)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTERM, syscall.SIGHUP)
	defer signal.Stop(signals)
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("cannot run %.200q: %w", p.command[0], err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	for done := ctx.Done(); ; {
		select {
		case s := <-signals:
			// A terminal sends the signals of its keys to the program too, and a second one often means "stop at once".
			if fromKeys := s == syscall.SIGINT || s == syscall.SIGQUIT; !fromKeys || !term.Raw.Terminal && !term.Raw.OutTerminal {
				_ = cmd.Process.Signal(s) // It fails only if the program has ended.
			}
		case <-done:
			if done = nil; errors.Is(ctx.Err(), context.DeadlineExceeded) {
				term.PrintLine("Warning: --timeout has passed, so the program is asked to stop.")
				_ = cmd.Process.Signal(syscall.SIGTERM)
			}
		case err := <-ended:
			return statusOf(err)
		}
	}
}

func statusOf(err error) error {
	ended, ok := errors.AsType[*exec.ExitError](err)
	if !ok {
		return err
	}
	if status, ok := ended.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return exit.Status(signalExitBase + int(status.Signal()))
	}
	return exit.Status(ended.ExitCode())
}
