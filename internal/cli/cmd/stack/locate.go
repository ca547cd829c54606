package stack

import (
	"context"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/stack"
)

// listStacks lists the stacks that the flags select.
func listStacks(ctx context.Context, f *cmdutil.Factory, o stackOptions) ([]arm.Stack, error) {
	backend, err := openStacks(f, o)
	if err != nil {
		return nil, err
	}
	if remote, ok := backend.(remoteStacks); ok && o.environment != "" {
		own, _, err := remote.cp.StacksOf(ctx, o.filter())
		return own, err
	}
	return backend.list(ctx)
}

func (o stackOptions) filter() resolve.Filter {
	return resolve.Filter{Group: o.group, Environment: o.environment, ReadOnly: o.readOnly}
}

// otherGroups reports that a stack is missing from the selected group, but that other groups have one of its name.
type otherGroups struct{ error }

func (e otherGroups) Unwrap() error { return e.error }

// openExisting returns the backend that has the stack which a name means, if that exists.
func openExisting(ctx context.Context, f *cmdutil.Factory, name string, o stackOptions) (stackBackend, error) {
	backend, err := openStacks(f, o)
	if remote, ok := backend.(remoteStacks); ok && err == nil {
		remote.group, err = remote.cp.FindStackGroup(ctx, o.filter(), name)
		return remote, err
	}
	return backend, err
}

// placement decides in which group an apply or a preview finds its stack.
type placement struct {
	f    *cmdutil.Factory
	o    stackOptions
	name string
	// settled is true once the group no longer depends on the parameters.
	settled bool
	// backend is cached by open, for the group in opened.
	backend stackBackend
	opened  string
}

// open returns the backend for the group that is selected so far.
func (p *placement) open() (stackBackend, error) {
	if p.backend == nil || p.opened != p.o.group {
		backend, err := openStacks(p.f, p.o)
		if err != nil {
			return nil, err
		}
		p.backend, p.opened = backend, p.o.group
	}
	return p.backend, nil
}

// use selects the group if it is still open: the default group of an environment, or else that of the stack which the name means.
func (p *placement) use(ctx context.Context, environment string) error {
	if p.settled || p.o.group != "" || p.o.local.local {
		return nil
	}
	cp, err := p.f.Connect()
	switch {
	case err != nil:
	case environment == "":
		p.o.group, err = cp.FindStackGroup(ctx, p.o.filter(), p.name)
	default:
		p.o.group, err = cp.GroupFor(ctx, "", environment)
	}
	return err
}

// kept returns the environment and the application of the stack's last run. environment is the one that the command has
// been given, or "".
func (p *placement) kept(ctx context.Context, environment string) (map[string]string, error) {
	if err := p.use(ctx, environment); err != nil {
		return nil, err
	}
	backend, err := p.open()
	if err != nil {
		return nil, err
	}
	w, err := backend.show(ctx, p.name)
	if core.IsCode(err, core.CodeNotFound) {
		return nil, nil
	}
	p.settled = true
	return stack.PlacementOf(w.Properties.Parameters), err
}
