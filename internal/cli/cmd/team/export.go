package team

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/ui"
	teams "github.com/radial-project/radial/internal/core/team"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
)

func teamExport(f *cmdutil.Factory) *cobra.Command {
	var s selection
	c := &cobra.Command{
		Use: "export NAME", Short: "Print a team as a Bicep file for Git", Args: cobra.ExactArgs(1),
		ValidArgsFunction: f.CompleteArgs(completeTeams),
		Example: `  radial team export billing -e production > billing.bicep
  radial stack apply team -f billing.bicep -g production-billing`,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			found, err := s.find(ctx, cp, args[0])
			if err != nil {
				return err
			}
			if len(found) > 1 && s == (selection{}) {
				if s.environment, err = cp.Names.CurrentEnvironment(); err != nil {
					return err
				}
				if found, err = s.find(ctx, cp, args[0]); err != nil {
					return err
				}
			}
			if len(found) > 1 {
				return exit.Usagef("team %q is in %d groups, and each needs a file: select one with --environment or --group", args[0], len(found))
			}

			file := bicepOf(found[0])
			return f.Term.Show(ui.View{Data: map[string]string{"bicep": file}, Text: file})
		}),
	}
	s.addFlags(f, c)
	return c
}

// bicepOf returns the file that declares a team.
func bicepOf(t teams.Team) string {
	var b strings.Builder
	p := t.Properties
	fmt.Fprintf(&b, "// Apply this file to the team's group: radial stack apply team -f FILE -g %s\nextension radius\n\n", t.ID.Group())
	fmt.Fprintf(&b, "resource team '%s@%s' = {\n  name: %s\n  properties: {\n", arm.TeamType, arm.TeamAPIVersion, syntax.Quote(t.ID.Name()))
	fmt.Fprintf(&b, "    environmentId: %s\n    namespace: %s\n", syntax.Quote(p.EnvironmentID), syntax.Quote(p.Namespace))
	if p.Application != "" {
		fmt.Fprintf(&b, "    applicationName: %s\n", syntax.Quote(p.Application))
	}
	if p.OwnEnvironment {
		b.WriteString("    ownEnvironment: true\n")
	}
	if p.InheritsDeletedData {
		b.WriteString("    inheritsDeletedData: true // Remove this before the file is used for another team.\n")
	}

	fmt.Fprintf(&b, "    // Remove a former member from the RoleBindings too: see radial doctor -n %s\n", t.Namespace.Name)
	b.WriteString("    members: [\n")
	for _, member := range p.Members {
		fmt.Fprintf(&b, "      %s\n", syntax.Quote(member))
	}
	b.WriteString("    ]\n  }\n}\n")
	return b.String()
}
