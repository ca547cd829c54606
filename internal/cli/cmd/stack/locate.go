package stack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/stack"
)

// listStacks lists the stacks that the flags select, by name.
func listStacks(ctx context.Context, f *cmdutil.Factory, o stackOptions) ([]arm.Stack, error) {
	backend, err := openStacks(f, o)
	if err != nil {
		return nil, err
	}
	remote, isRemote := backend.(remoteStacks)
	if isRemote {
		if o.Filter, err = remote.cp.Names.ForList(ctx, o.Filter); err != nil {
			return nil, err
		}
	}
	all, err := backend.list(ctx)
	all = slices.DeleteFunc(all, func(w arm.Stack) bool { return !o.Allows(resolve.LocateStack(w)) })
	slices.SortFunc(all, func(a, b arm.Stack) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID)) })
	if isRemote && err == nil && len(all) == 0 {
		err = remote.cp.Names.CheckEnvironment(ctx, o.Filter)
	}
	return all, err
}

// acceptSpellings lets the first argument of a command also be stack/NAME, or an id as -o name prints it.
func (o *stackOptions) acceptSpellings(c *cobra.Command) {
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		ref, err := resolve.Parse(args...)
		if err == nil {
			err = ref.Check(o.Filter, resolve.Stack)
		}
		if err != nil {
			return err
		}
		o.Group = cmp.Or(ref.ID.Group(), o.Group)
		return run(c, []string{ref.Name})
	}
}

// openExisting returns the backend that has the stack which a name means. Only a local stack may not exist.
func openExisting(ctx context.Context, f *cmdutil.Factory, name string, o stackOptions) (stackBackend, error) {
	backend, err := openStacks(f, o)
	if remote, ok := backend.(remoteStacks); ok && err == nil {
		found, err := remote.cp.Names.FindSubject(ctx, o.Filter, resolve.Ref{Name: name}, resolve.Stack)
		remote.group = found.ParsedID.Group()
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
	// searched is true once the stack has been looked for by its name.
	searched bool
	// backend is cached by open, for the group in opened.
	backend stackBackend
	opened  string
}

// open returns the backend for the group that is selected so far.
func (p *placement) open() (stackBackend, error) {
	if p.backend == nil || p.opened != p.o.Group {
		backend, err := openStacks(p.f, p.o)
		if err != nil {
			return nil, err
		}
		p.backend, p.opened = backend, p.o.Group
	}
	return p.backend, nil
}

// use selects the group unless that is already decided: the default group of the environment, or else the group of the existing stack with
// this name.
func (p *placement) use(ctx context.Context, environment string) error {
	if p.settled || p.o.Group != "" || p.o.local.local {
		return nil
	}
	cp, err := p.f.Connect()
	if err != nil {
		return err
	}
	if environment != "" {
		p.o.Group, err = cp.Names.GroupFor(ctx, "", environment)
		return err
	}
	if current, err := cp.Names.CurrentEnvironment(); err != nil || current == "" || p.searched {
		return err // The name means the stack of the group "default".
	}
	p.searched = true
	found, err := cp.Names.Find(ctx, resolve.Filter{}, resolve.Ref{Name: p.name}, resolve.Stack)
	if p.o.Group = found.ParsedID.Group(); errors.As(err, new(resolve.Missing)) {
		return nil
	}
	return err
}

// warnOfNamesake warns if the only stack of a name in an environment is in another group than the one that an apply uses. The
// other commands find that stack without --group, but an apply must not replace what may be the stack of another team.
func (p remoteStacks) warnOfNamesake(ctx context.Context, name, environment string) {
	if environment == "" {
		return
	}
	other, err := p.cp.Names.Find(ctx, resolve.Filter{Environment: environment}, resolve.Ref{Name: name}, resolve.Stack)
	if own := p.id(name); err == nil && !other.ParsedID.Equal(own) {
		p.cp.Term.PrintLine(ui.Printable(fmt.Sprintf("Warning: environment %s has a stack %s in group %s, but this is another one, in group %s. "+
			"For the existing one, add -g %[3]s.", other.EnvironmentName(), name, other.ParsedID.Group(), own.Group())))
	}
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
