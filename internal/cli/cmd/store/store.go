// Package store implements radial store.
package store

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

// NewCommand returns radial store.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{Use: "store", Short: "Compare Radial's restored database with the clusters, and resume"}
	c.AddCommand(diffCommand(f), resumeCommand(f))
	return c
}

func diffCommand(f *cmdutil.Factory) *cobra.Command {
	return &cobra.Command{
		Use: "diff", Short: "Show whether Radial is paused, and where its database and the clusters differ", Args: cobra.NoArgs,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, _ []string) error {
			diff, err := cp.API.StoreDiff(ctx)
			if err != nil {
				return err
			}
			return f.Term.Show(ui.View{Data: diff, Text: diffText(diff)})
		}),
	}
}

func diffText(diff arm.StoreDiff) string {
	t := ui.Table{Columns: []string{"CLUSTER", "OBJECT", "RESOURCE", "DIFFERENCE", "MESSAGE"}, Empty: "No differences were found."}
	for _, d := range diff.Differences {
		reason := d.Reason
		if d.DataAtRisk {
			reason += " (data at risk)"
		}
		t.Add(d.Cluster, d.Object, ui.NameFromID(d.ResourceID), reason, d.Message)
	}

	text := t.String()
	for _, unchecked := range diff.Unchecked {
		text += fmt.Sprintf("Not compared: %s\n", ui.Printable(unchecked))
	}
	if !diff.Paused {
		return text + "Radial is not paused.\n"
	}
	return text + "\n" + ui.Printable(diff.Message) + `.
If the up-to-date database still exists, switch back to it. Otherwise repeat the changes to environments, recipes
and roles that are missing from this one, and then run radial store resume.
`
}

func resumeCommand(f *cmdutil.Factory) *cobra.Command {
	var request arm.Resume
	c := &cobra.Command{
		Use: "resume", Short: "Resume after Radial has started with an outdated or different database", Args: cobra.NoArgs,
		Long: `Radial pauses when it starts with an outdated or different database. This command ends the pause.
Recipes then run as they are registered in this database, so read radial store diff first.
The command does nothing if Radial is not paused.`,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, _ []string) error {
			status, err := cp.API.Resume(ctx, request)
			if err != nil {
				return err
			}
			if status.Paused {
				return core.Errorf(core.CodePaused, "Radial has paused again: stop the other control plane that changes this cluster")
			}
			return f.Term.Show(ui.View{Data: status, Text: "Radial is running, and is not paused.\n"})
		}),
	}
	c.Flags().BoolVar(&request.Force, "force", false, "resume although data is at risk, or a cluster could not be compared")
	return c
}
