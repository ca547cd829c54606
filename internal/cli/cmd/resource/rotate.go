package resource

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/kube"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/rotate"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

// rotationResult is the output of radial resource rotate-password.
type rotationResult struct {
	ID      string `json:"id"`
	Rotated bool   `json:"rotated"`
	// Overlap means that the server accepts two passwords.
	Overlap bool            `json:"overlap"`
	Clients []rotate.Client `json:"clients"`
}

type rotateOptions struct {
	factory            *cmdutil.Factory
	filter             resolve.Filter
	kubernetes         cmdutil.KubernetesFlags
	yes, force, dryRun bool
}

func resourceRotatePassword(f *cmdutil.Factory) *cobra.Command {
	o := &rotateOptions{factory: f, kubernetes: cmdutil.KubernetesFlags{Development: true}}
	c := &cobra.Command{
		Use: "rotate-password " + resolve.Usage, Aliases: []string{"rotate"}, Short: "Give a resource and its clients a new password",
		Long: `Give a resource a new password, and wait until its clients have it.

The command first lists the clients and waits for any approval. It refuses if a client cannot follow.
A server that accepts two passwords keeps the old one until the clients have moved. With any other,
a client cannot open new connections until its rollout has replaced it.

It runs Jobs and restarts clients with your own Kubernetes credentials. If it is interrupted, run it again.`,
		Example: `  radial resource rotate-password orders --dry-run
  radial resource rotate-password orders -n shop --yes`,
		Args:              cobra.RangeArgs(1, 2),
		ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypesOrIDs, cmdutil.CompleteResources),
		PreRunE:           resolve.CheckArgs,
		RunE:              f.Connected(o.run),
	}
	o.kubernetes.Add(f, c)
	o.kubernetes.AddNamespace(f, c, "namespace in which to look up the name")
	f.FilterFlags(c, &o.filter)
	cmdutil.ConfirmFlag(c, &o.yes)
	c.Flags().BoolVar(&o.force, "force", false, "rotate although clients cannot follow, and lock those out")
	c.Flags().BoolVar(&o.dryRun, "dry-run", false, "only list the clients, and fail if the rotation would be refused")
	return c
}

func (o *rotateOptions) connect() (*kube.Clients, error) {
	o.kubernetes.PreferDevelopmentCluster(o.factory)
	return o.kubernetes.Clients("rotate the password in")
}

func (o *rotateOptions) run(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
	o.filter.Namespace = o.kubernetes.Namespace
	found, err := cp.Names.Lookup(ctx, o.filter, args, resolve.Member)
	if err != nil {
		return err
	}
	what := fmt.Sprintf("%s %q in environment %s", found.Type, found.Name, found.EnvironmentName())

	r, err := rotate.Open(ctx, cp, o.connect, found)
	if err != nil {
		return err
	}
	clients, err := r.Clients(ctx)
	if err != nil {
		return err
	}
	describeRotation(cp.Term, r, clients)

	abandoned, err := o.abandoned(r, clients)
	if err != nil {
		return err
	}
	result := rotationResult{ID: found.ID, Overlap: r.Overlap, Clients: ui.OrEmpty(clients)}
	if o.dryRun {
		return cp.Term.ShowResult(result, "Nothing was changed.")
	}

	if !r.Changed() {
		if err := cp.Term.Confirm(o.yes, "Rotate the password of "+what+"?"); err != nil {
			return err
		}
		if err := r.Approve(ctx); err != nil {
			return err
		}
		if r, abandoned, err = o.recheck(ctx, cp, found, abandoned); err != nil {
			return err
		}
	}
	if err := r.Run(ctx, abandoned); err != nil {
		return explainUnfinished(cp.Term, r, err)
	}

	if len(abandoned) > 0 {
		cp.Term.PrintLine(ui.Printable("Warning: these clients may be locked out: " + strings.Join(abandoned, ", ")))
	}
	result.Rotated = true
	return cp.Term.ShowResult(result, "Rotated the password of %s.", what)
}

// recheck reads the resource and its clients again, because an approval can take hours.
func (o *rotateOptions) recheck(
	ctx context.Context, cp *cmdutil.ControlPlane, found resolve.Resource, before []string,
) (*rotate.Rotation, []string, error) {
	r, err := rotate.Open(ctx, cp, o.connect, found)
	if err != nil {
		return nil, nil, err
	}
	if !o.force {
		if err := r.CheckController(ctx); err != nil {
			return nil, nil, err
		}
	}

	clients, err := r.SettledClients(ctx, before)
	if err != nil {
		return nil, nil, err
	}
	abandoned, err := o.abandoned(r, clients)
	return r, abandoned, err
}

// abandoned returns the clients that --force leaves behind. Without that flag, they keep a rotation from beginning.
func (o *rotateOptions) abandoned(r *rotate.Rotation, clients []rotate.Client) (names []string, _ error) {
	var causes []string
	for _, c := range clients {
		if c.Obstacle != "" {
			names = append(names, c.Name)
			causes = append(causes, c.Name+" ("+c.Obstacle+")")
		}
	}

	switch {
	case o.force:
		return names, nil
	case len(names) == 0 || r.Changed():
		return nil, nil
	}
	return nil, core.Errorf(core.CodeConflict, "the password was not changed, because a new one would lock out %s: "+
		"remove the cause, or use --force", strings.Join(causes, ", "))
}

func describeRotation(term *ui.Terminal, r *rotate.Rotation, clients []rotate.Client) {
	t := ui.NewTable("CLIENT", "NEW PASSWORD")
	for _, c := range clients {
		if c.Obstacle != "" {
			c.Follows = "cannot follow: " + c.Obstacle
		}
		t.Add(c.Name, c.Follows)
	}
	if len(clients) == 0 {
		term.PrintLine("No clients were found.")
	} else {
		term.PrintLine(strings.TrimSpace(t.String()))
	}

	switch {
	case r.Changed():
		term.PrintLine("An earlier rotation has changed the password, and is not finished.")
	case r.Overlap:
		term.PrintLine("The server accepts both passwords until the clients have moved.")
	default:
		term.PrintLine("The server accepts one password: a client cannot open new connections until its rollout has replaced it.")
	}
}

// explainUnfinished says in which state a failure or an interruption leaves a rotation.
func explainUnfinished(term *ui.Terminal, r *rotate.Rotation, err error) error {
	term.Progress = "the clients keep their password; to rotate it, run the command again"
	if r.Changed() {
		term.Progress = "the rotation is not finished; to continue it, run the command again"
	}
	return fmt.Errorf("%w\n%s", err, ui.Capitalize(term.Progress))
}
