package recovery

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

func abandoned(f *cmdutil.Factory) *cobra.Command {
	var in filter
	c := &cobra.Command{
		Use: "abandoned", Short: "List the switches from existing data to an empty database", Args: cobra.NoArgs,
		Long: `List the resources and the connections that have switched from existing data to an empty database.
A switch stays in the list until it is undone or acknowledged. The switches that are held, and so have
abandoned nothing, are named below the list.`,
		Annotations: cmdutil.Formats("name"),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, _ []string) error {
			all, err := cp.API.Abandoned(ctx)
			if err != nil {
				return err
			}
			inNamespace, err := cp.Names.Concerns(ctx, resolve.Filter{Namespace: in.Namespace})
			if err != nil {
				return err
			}
			isElsewhere := func(a arm.Abandonment) bool {
				// The resource of a held switch need not exist, so the switch itself names its namespace.
				isInNamespace := inNamespace(a.ResourceID) || (a.Namespace != "" && a.Namespace == in.Namespace)
				return !isInNamespace || !in.Allows(locate(arm.DeletedResource{ResourceID: a.ResourceID, Environment: a.Environment}))
			}
			held, err := cp.API.HeldSwitches(ctx)
			if err != nil {
				return err
			}
			return showSwitches(f.Term, slices.DeleteFunc(all, isElsewhere), slices.DeleteFunc(held, isElsewhere))
		}),
	}
	in.addFlags(f, c)
	return c
}

func showSwitches(term *ui.Terminal, all, held []arm.Abandonment) error {
	t := ui.NewTable("MOVE", "RESOURCE", "ENVIRONMENT", "SINCE", "WHAT HAPPENED")
	t.Empty = "No data is abandoned."
	names := []string{}
	for _, a := range all {
		summary := a.Summary
		if a.Held {
			summary += "; its clients wait"
		}
		t.Add(a.Name, ui.NameAndType(a.ResourceID), environmentName(a.Environment), ui.FormatTime(a.Time), summary)
		names = append(names, a.Name)
	}
	if err := term.Show(ui.View{Data: ui.OrEmpty(all), Table: t, Names: names}); err != nil {
		return err
	}

	if hold := client.HoldAmong(all); hold.Held && !term.PrintsData() {
		term.PrintLine("Clients wait until you run radial backup restore --all -e " + ui.NameFromID(hold.Environment) + ".")
	}
	if len(all) > 0 && !term.PrintsData() {
		term.PrintLine("radial why RESOURCE names the way back. Accept a switch with radial recovery acknowledge MOVE.")
	}
	for _, a := range held {
		if !term.PrintsData() {
			term.PrintLine(ui.Printable("Held: " + a.Message + "."))
		}
	}
	return nil
}

// allSwitches returns the switches that are held, and then those that were made.
func allSwitches(ctx context.Context, api *client.Client) ([]arm.Abandonment, error) {
	held, err := api.HeldSwitches(ctx)
	if err != nil {
		return nil, err
	}
	made, err := api.Abandoned(ctx)
	return append(held, made...), err
}

func completeSwitches(ctx context.Context, r cmdutil.CompletionRequest) ([]string, error) {
	return cmdutil.FromServer(r, func(cp *cmdutil.ControlPlane) ([]arm.Abandonment, error) { return allSwitches(ctx, cp.API) },
		func(a arm.Abandonment) string { return a.Name + "\t" + ui.NameAndType(a.ResourceID) })
}

func acknowledge(f *cmdutil.Factory) *cobra.Command {
	return &cobra.Command{
		Use: "acknowledge TOKEN", Short: "Consent to a switch from existing data to an empty database", Args: cobra.ExactArgs(1),
		Long: `Let a held switch happen, or end the condition DataAbandoned and the alert for one that was made.
This deletes nothing, and never permits a change that would destroy data. You need permission to
change the resource that switches. TOKEN is in the message of the hold, or in the column MOVE of
radial recovery abandoned.`,
		Example:     "  radial recovery acknowledge 5d41402abc4b",
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(completeSwitches),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			all, err := allSwitches(ctx, cp.API)
			if err != nil {
				return err
			}
			named := slices.DeleteFunc(all, func(a arm.Abandonment) bool { return !strings.EqualFold(a.Name, args[0]) })
			if len(named) == 0 {
				return core.Errorf(core.CodeNotFound, "no switch is named %q, or you may not see it: take the token from the "+
					"message of the hold, or from `radial recovery abandoned`. Only allowDataLoss takes the token of a change that would destroy data",
					args[0])
			}

			for _, a := range named { // Several workloads may wait with the same switch.
				if err := cp.API.Acknowledge(ctx, a); err != nil && !core.IsCode(err, core.CodeNotFound) { // It may just have ended.
					return err
				}
			}
			return f.Term.ShowNamed(named[0].Name, named[0], "Acknowledged that %s.", named[0].Summary)
		}),
	}
}
