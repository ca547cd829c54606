package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// controlPlane is a connection to a control plane. Its methods change resources and show the progress of that.
type controlPlane struct {
	api   *client.Client
	names *resolver
	term  *terminal
}

// write puts a resource, waits for its end, and returns it as it then is.
func (cp *controlPlane) write(ctx context.Context, id core.ID, version string, body any, what string) (*arm.Resource, error) {
	a, err := cp.api.Put(ctx, id, version, body)
	if err != nil {
		return nil, err
	}
	if a.Token == "" {
		return a.Resource, nil
	}
	if err := cp.wait(ctx, what, a.Token); err != nil {
		return nil, err
	}
	if a.Resource != nil && a.Resource.ID != "" {
		if own, err := core.ParseID(a.Resource.ID); err == nil {
			id = own // as the server spells it
		}
	}
	r, _, err := cp.api.Get(ctx, id, version)
	return r, err
}

// wait waits for the end of an operation; without a token there is nothing to wait for.
func (cp *controlPlane) wait(ctx context.Context, what, token string) error {
	if token == "" {
		return nil
	}
	cp.term.waitingFor = pending{client.OperationName(token), what}
	defer cp.term.working(what)()
	return cp.api.Wait(ctx, token)
}

// awaitOperation waits for the end of an operation and returns it as it is then.
func (cp *controlPlane) awaitOperation(ctx context.Context, what, name string) (arm.Operation, error) {
	cp.term.waitingFor = pending{name, what}
	defer cp.term.working(what)()
	return cp.api.AwaitOperation(ctx, name)
}

type deleted struct {
	ID      string `json:"id"`
	Deleted bool   `json:"deleted"`
	// With counts what a cascade took along.
	With int `json:"with,omitempty"`
}

// remove deletes a resource after asking, waits for its end, and says so.
func (cp *controlPlane) remove(ctx context.Context, id core.ID, version, what string, yes bool) error {
	if err := cp.term.confirm(yes, fmt.Sprintf("Delete %s?", what)); err != nil {
		return err
	}
	a, err := cp.api.Delete(ctx, id, version, "")
	if err != nil {
		return err
	}
	if a.Missing {
		return cp.term.done(deleted{ID: id.String()}, "%s was not there.", capital(what))
	}
	if err := cp.wait(ctx, "deleting "+what, a.Token); err != nil {
		return err
	}
	return cp.term.done(deleted{ID: id.String(), Deleted: true}, "%s deleted.", capital(what))
}

// removal is a deletion that may take with it what uses its target.
type removal struct {
	id      core.ID
	version string
	// what names the target in a sentence.
	what    string
	cascade bool
	yes     bool
	// users counts what uses the target, for the question; it is asked only where the cascade is.
	users func(context.Context) (int, error)
}

// removeWith asks, deletes, waits for the end, and says so.
func (cp *controlPlane) removeWith(ctx context.Context, r removal) error {
	whole, n := r.what, 0
	if r.cascade {
		var err error
		if n, err = r.users(ctx); err != nil {
			return err
		}
		if n > 0 {
			whole += " with " + count(n, "resource")
		}
	}
	if err := cp.term.confirm(r.yes, "Delete "+whole+"?"); err != nil {
		return err
	}
	a, err := cp.api.Remove(ctx, r.id, r.version, client.Removal{Cascade: r.cascade})
	if err == nil {
		err = cp.wait(ctx, "deleting "+whole, a.Token)
	}
	switch {
	case core.IsCode(err, core.CodeConflict) && !r.cascade && !strings.Contains(err.Error(), "in progress state"):
		return fmt.Errorf("%w (--cascade does it)", err)
	case core.IsCode(err, core.CodeNotFound) && a != nil: // the operation took its own record along
	case err != nil:
		return err
	case a.Missing:
		return cp.term.done(deleted{ID: r.id.String()}, "%s was not there.", capital(r.what))
	}
	return cp.term.done(deleted{ID: r.id.String(), Deleted: true, With: n}, "%s deleted.", capital(whole))
}

// countMembers counts what stands in a scope and belongs to an application or an environment.
func countMembers(res *resolver, scope, application, environment core.ID) func(context.Context) (int, error) {
	return func(ctx context.Context) (int, error) {
		all, err := res.api.Members(ctx, scope, application, environment)
		n := 0
		for _, m := range all {
			id, err := core.ParseID(m.ID)
			if err == nil && !id.Equal(application) && !id.Equal(environment) {
				n++
			}
		}
		return n, err
	}
}

// countOfTypes counts the resources of types.
func countOfTypes(res *resolver, types ...resourceType) func(context.Context) (int, error) {
	return func(ctx context.Context) (int, error) {
		all, err := res.list(ctx, anyGroup, types...)
		return len(all), err
	}
}

func confirmFlag(c *cobra.Command, yes *bool) {
	c.Flags().BoolVarP(yes, "yes", "y", false, "delete without asking")
}

// cascadeFlag adds --cascade. The control plane refuses to delete a resource that is in use; a cascade is one
// operation there that deletes its users first.
func cascadeFlag(c *cobra.Command, cascade *bool, what string) {
	c.Flags().BoolVar(cascade, "cascade", false, what)
}
