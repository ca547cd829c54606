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

// controlPlane is a connection to a control plane. Its methods change resources and show their progress.
type controlPlane struct {
	api   *client.Client
	names *resolver
	term  *terminal
}

// write creates or updates a resource, waits for the operation to finish, and returns the result.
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
			id = own // Use the server's spelling of the id.
		}
	}
	r, _, err := cp.api.Get(ctx, id, version)
	return r, err
}

// wait waits for an operation to finish. It returns immediately if token is empty.
func (cp *controlPlane) wait(ctx context.Context, what, token string) error {
	if token == "" {
		return nil
	}
	defer cp.term.waitFor(ctx, client.OperationName(token), what)()
	defer cp.term.startSpinner(what)()
	return cp.api.Wait(ctx, token)
}

// awaitOperation waits for an operation to finish and returns its final state.
func (cp *controlPlane) awaitOperation(ctx context.Context, what, name string) (arm.Operation, error) {
	defer cp.term.waitFor(ctx, name, what)()
	defer cp.term.startSpinner(what)()
	return cp.api.AwaitOperation(ctx, name)
}

// cancelOperation cancels an operation and waits for it to stop. It fails if the operation finishes in another way.
func (cp *controlPlane) cancelOperation(ctx context.Context, name string) (op arm.Operation, err error) {
	cp.term.waitingFor = pendingOperation{name, canceling}
	if err := cp.api.Cancel(ctx, name); err != nil {
		return op, err
	}
	if op, err = cp.awaitOperation(ctx, canceling, name); err == nil && core.State(op.Status) != core.StateCanceled {
		err = core.Errorf(core.CodeConflict, "operation %s finished as %s before it could be canceled", op.Name, op.Status)
	}
	return op, err
}

type deleteResult struct {
	ID      string `json:"id"`
	Deleted bool   `json:"deleted"`
	// With is the number of dependent resources that a cascade deleted.
	With int `json:"with,omitempty"`
}

// remove asks for confirmation, deletes a resource, waits for the deletion, and prints the result.
func (cp *controlPlane) remove(ctx context.Context, id core.ID, version, what string, yes, force bool) error {
	if err := cp.term.confirm(yes, fmt.Sprintf("Delete %s?", what)); err != nil {
		return err
	}
	a, err := cp.api.Remove(ctx, id, version, client.RemoveOptions{Force: force})
	if err != nil {
		return err
	}
	if a.Missing {
		return cp.term.showResult(deleteResult{ID: id.String()}, "%s does not exist; nothing to delete.", capitalize(what))
	}
	if err := cp.wait(ctx, "deleting "+what, a.Token); err != nil {
		return err
	}
	return cp.term.showResult(deleteResult{ID: id.String(), Deleted: true}, "%s deleted.", capitalize(what))
}

// removal describes a deletion that may cascade to the resources that depend on its target.
type removal struct {
	id      core.ID
	version string
	// what describes the target in messages.
	what    string
	cascade bool
	yes     bool
	// countDependents counts the resources that depend on the target, for the prompt. It is called only if
	// cascade is set.
	countDependents func(context.Context) (int, error)
}

// removeWith is like remove, but supports cascading deletion.
func (cp *controlPlane) removeWith(ctx context.Context, r removal) error {
	whole, n := r.what, 0
	if r.cascade {
		var err error
		if n, err = r.countDependents(ctx); err != nil {
			return err
		}
		if n > 0 {
			whole += " with " + pluralize(n, "resource")
		}
	}
	if err := cp.term.confirm(r.yes, "Delete "+whole+"?"); err != nil {
		return err
	}
	a, err := cp.api.Remove(ctx, r.id, r.version, client.RemoveOptions{Cascade: r.cascade})
	if err == nil {
		err = cp.wait(ctx, "deleting "+whole, a.Token)
	}
	switch {
	case core.IsCode(err, core.CodeConflict) && !r.cascade && !strings.Contains(err.Error(), "in progress state"):
		return fmt.Errorf("%w (use --cascade to do this)", err)
	case core.IsCode(err, core.CodeNotFound) && a != nil: // The deletion also removed its own operation record.
	case err != nil:
		return err
	case a.Missing:
		return cp.term.showResult(deleteResult{ID: r.id.String()}, "%s does not exist; nothing to delete.", capitalize(r.what))
	}
	return cp.term.showResult(deleteResult{ID: r.id.String(), Deleted: true, With: n}, "%s deleted.", capitalize(whole))
}

// countMembers returns a function that counts the resources in a scope that belong to an application or an
// environment.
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

// countOfTypes returns a function that counts the resources of the given types.
func countOfTypes(res *resolver, types ...resourceType) func(context.Context) (int, error) {
	return func(ctx context.Context) (int, error) {
		all, err := res.list(ctx, anyGroup, types...)
		return len(all), err
	}
}

func confirmFlag(c *cobra.Command, yes *bool) {
	c.Flags().BoolVarP(yes, "yes", "y", false, "skip the confirmation prompt")
}

// cascadeFlag adds --cascade. The control plane refuses to delete a resource that is in use; a cascade is a
// single server-side operation that deletes the dependents first.
func cascadeFlag(c *cobra.Command, cascade *bool, what string) {
	c.Flags().BoolVar(cascade, "cascade", false, what)
}

func deletionPolicyFlag(c *cobra.Command, policy *string) {
	c.Flags().StringVar(policy, "deletion-policy", "", "Retain to preserve provisioned resources when they are removed or replaced, or Delete")
}
