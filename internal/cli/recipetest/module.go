package recipetest

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/terraform"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/tfstate"
)

// moduleDriver applies a module if there is a cluster, and otherwise only plans it.
type moduleDriver struct {
	*terraform.Driver
	options terraform.Options
	lastRun recipe.Run
	plan    terraform.Plan
}

func newModuleDriver(o Options) *moduleDriver {
	t := o.Terraform
	if o.Cluster != nil {
		t.Resolver = o.Cluster.resolver
	}
	t.AllowFiles, t.OCI, t.State = true, o.Fetcher, tfstate.New(tfstate.Options{Resolver: t.Resolver})
	t.Sandbox.BestEffort = true // Users run their own modules here, also on systems that have no sandbox.
	t.Sandbox.Getenv = os.Getenv
	return &moduleDriver{Driver: terraform.New(t), options: t}
}

// Execute implements [recipe.Driver].
func (d *moduleDriver) Execute(ctx context.Context, run recipe.Run) (_ recipe.Result, err error) {
	if d.lastRun = run; d.options.Resolver != nil {
		return d.Driver.Execute(ctx, run)
	}
	d.plan, err = d.Plan(ctx, run)
	return recipe.Result{}, err
}

// Delete implements [recipe.Driver]. After a failure it saves the state, which is the only record of the remaining
// resources outside the cluster.
func (d *moduleDriver) Delete(ctx context.Context, q recipe.Deletion) error {
	failure := d.Driver.Delete(ctx, q)
	if failure == nil {
		return nil
	}
	session, err := d.options.State.OpenReadOnly(context.WithoutCancel(ctx), d.lastRun)
	if err != nil || session.State() == nil {
		return failure
	}
	file, err := os.CreateTemp("", "recipe-test-*.tfstate")
	if err == nil {
		_, err = file.Write(session.State())
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		return fmt.Errorf("%w\ncannot save the state: %w", failure, err)
	}
	return fmt.Errorf("%w\ndelete the remaining resources manually; their state, with its secrets, is in %s", failure, file.Name())
}
