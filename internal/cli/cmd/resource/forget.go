package resource

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/client"
)

// forgetResult is the output of radial resource forget.
type forgetResult struct {
	ID        string `json:"id"`
	Forgotten bool   `json:"forgotten"`
}

func resourceForget(f *cmdutil.Factory) *cobra.Command {
	var filter resolve.Filter
	var yes bool
	c := &cobra.Command{
		Use: "forget " + resolve.Usage, Short: "Remove a resource from Radial, and leave its objects running",
		Long: `Remove a resource from Radial, and leave its objects, Secrets and cloud resources as they are.

Radial discards its own copy of the resource's secrets and any Terraform state in its database.
For a resource that a Recipe still requests, set spec.deletionPolicy to Forget and delete the Recipe.`,
		Args:              cobra.RangeArgs(1, 2),
		ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypesOrIDs, cmdutil.CompleteResources),
		PreRunE:           resolve.CheckArgs,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			r, err := cp.Names.Lookup(ctx, filter, args, resolve.Member)
			if err != nil {
				return err
			}

			what := fmt.Sprintf("%s %q%s", r.Type, r.Name, cmdutil.FromEnvironment(r.EnvironmentName()))
			if err := f.Term.Confirm(yes, "Forget "+what+", with Radial's copy of its secrets and its state?"); err != nil {
				return err
			}

			if _, err := cp.API.Remove(ctx, r.ParsedID, r.APIVersion, client.RemoveOptions{Forget: true}); err != nil {
				return err
			}
			return f.Term.ShowResult(forgetResult{ID: r.ID, Forgotten: true}, "Forgot %s. Its objects remain.", what)
		}),
	}
	f.NarrowingFlags(c, &filter)
	cmdutil.ConfirmFlag(c, &yes)
	return c
}
