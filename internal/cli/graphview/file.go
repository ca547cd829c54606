package graphview

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/appgraph"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/preview"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/templatefile"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/controlplane/view/graph"
	"github.com/radial-project/radial/internal/engine/template"
)

// fileOptions are the flags that apply to a template.
type fileOptions struct {
	templatefile.ParameterOptions
	diff, exitCode bool
	// radius is as in [ui.GraphOptions].
	radius bool
}

// AcceptFile lets a command take a template in place of a name, and adds the flags for both. With radius, the command has Radius' text,
// and takes --application only for a template, like the flags of parameters and comparisons.
func AcceptFile(f *cmdutil.Factory, c *cobra.Command, group *string, radius bool) {
	o, onlyForFile := fileOptions{radius: radius}, []string{"diff", "parameters", "parameters-file"}
	if radius {
		onlyForFile = append([]string{"application"}, onlyForFile...)
	}
	f.NamespaceFlag(c, new(string), "namespace of the application")
	o.AddFlags(c)
	f.LockedFlag(c)
	o.AddMembershipFlags(f, c)
	c.Flags().BoolVar(&o.diff, "diff", false, "show how the graph of FILE differs from the deployed one")
	preview.ExitCodeFlag(c, &o.exitCode)
	c.Long += `

With a .bicep, .bicepparam or .json file, show the graph that deploying it to the group (by default,
"default") would produce. This needs no server. With --diff, compare it with the deployed graph.`
	isFile, runNamed := func(args []string) bool { return len(args) == 1 && isTemplateFile(args[0]) }, c.RunE
	c.PreRunE = func(c *cobra.Command, args []string) error {
		if watching, _ := c.Flags().GetBool("watch"); watching && isFile(args) {
			return exit.Usagef("--watch needs the name of an application instead of the file %q", args[0])
		}
		if c.Flags().Changed("namespace") && isFile(args) {
			return exit.Usagef("--namespace needs the name of an application instead of the file %q", args[0])
		}
		if o.exitCode && !o.diff {
			return exit.Usagef("--exit-code requires --diff")
		}
		for _, flag := range onlyForFile {
			if c.Flags().Changed(flag) && !isFile(args) && (flag != "parameters" || ProjectShorthand(c) == "") {
				return exit.Usagef("--%s needs a .bicep, .bicepparam or .json file instead of the name %q", flag, strings.Join(args, " "))
			}
		}
		return nil
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		if isFile(args) {
			return showFileGraph(c.Context(), f, args[0], *group, o)
		}
		return runNamed(c, args)
	}
}

// ProjectShorthand returns the project that -p selects in a command with --project, or "". A parameter is never a plain name.
func ProjectShorthand(c *cobra.Command) string {
	values, _ := c.Flags().GetStringArray("parameters")
	if c.Flag("project") == nil || len(values) != 1 || strings.ContainsAny(values[0], "=@") {
		return ""
	}
	return values[0]
}

// isTemplateFile reports whether an argument names a file and not an application.
func isTemplateFile(arg string) bool {
	switch strings.ToLower(filepath.Ext(arg)) {
	case ".bicep", ".bicepparam":
		return true
	case ".json":
		_, err := os.Stat(arg)
		return err == nil
	}
	return false
}

// graphOfFile evaluates a template for its graph, and warns about the parts that it cannot show.
func graphOfFile(
	ctx context.Context, f *cmdutil.Factory, file, group string, o templatefile.ParameterOptions,
) (*appgraph.Declared, error) {
	o.Partial, o.Group = true, group
	text, inputs, err := templatefile.Read(ctx, f, file, o)
	if err != nil {
		return nil, err
	}
	if cp := f.Connection; cp != nil { // The environment was looked up.
		if group, err = cp.Names.GroupFor(ctx, group, inputs.Environment()); err != nil {
			return nil, err
		}
	}
	t, err := template.Parse(text)
	if err != nil {
		return nil, err
	}
	declared, err := appgraph.Read(t, template.Options{
		Parameters: inputs.Parameters, ExtensionConfigs: inputs.Extensions, Deployment: templatefile.DeploymentName(file),
		Scope: resolve.GroupOrDefault(group), Now: time.Now(), NewGUID: uuid.NewString,
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	for _, note := range declared.Notes {
		fmt.Fprintf(f.Term.Err, "Warning: %s\n", note)
	}
	return declared, nil
}

// showFileGraph prints the graph of a template, or how it differs from the deployed one.
func showFileGraph(ctx context.Context, f *cmdutil.Factory, file, group string, o fileOptions) error {
	o.Local = !o.diff
	if o.diff {
		if _, err := f.Connect(); err != nil {
			return err
		}
	}
	declared, err := graphOfFile(ctx, f, file, group, o.ParameterOptions)
	if err != nil {
		return err
	}
	if !o.diff {
		nodes, err := declared.Graph()
		if err != nil {
			return err
		}
		return f.Term.Show(ui.View{Data: arm.Graph{Resources: nodes}, Text: declared.Format(f.Term.Output, o.radius, nodes)})
	}
	changes, err := declared.Diff(ctx, f.Connection.API)
	if err != nil {
		return err
	}
	v := ui.View{Data: map[string]any{"resources": changes}, Text: declared.FormatDiff(f.Term.Output, changes), LineColor: ui.DifferenceColor}
	return preview.Show(f.Term, v, changes, graphChanges, o.exitCode)
}

func graphChanges(c appgraph.Change) (string, bool) {
	return c.ID, c.Change != graph.Unchanged ||
		slices.ContainsFunc(c.Connections, func(c appgraph.ConnectionChange) bool { return c.Change != graph.Unchanged })
}
