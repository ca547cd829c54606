package graph

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/appgraph"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/preview"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/templatefile"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/controlplane/graph"
	"github.com/radial-project/radial/internal/engine/template"
)

// isTemplateFile reports whether the argument of radial app graph names a file and not an application.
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

// planGraph evaluates a template for its graph, and warns about the parts that it cannot show.
func planGraph(ctx context.Context, f *cmdutil.Factory, file, group string, o templatefile.ParameterOptions) (*appgraph.Declared, error) {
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
func showFileGraph(
	ctx context.Context, f *cmdutil.Factory, file, group string, o templatefile.ParameterOptions, diff, exitCode bool,
) error {
	if o.Local = !diff; diff {
		if _, err := f.Connect(); err != nil {
			return err
		}
	}
	declared, err := planGraph(ctx, f, file, group, o)
	if err != nil {
		return err
	}
	if !diff {
		nodes, err := declared.Graph()
		if err != nil {
			return err
		}
		return f.Term.Show(ui.View{Data: arm.Graph{Resources: nodes}, Text: declared.Format(f.Term.Output, nodes)})
	}
	changes, err := declared.Diff(ctx, f.Connection.API)
	if err != nil {
		return err
	}
	v := ui.View{Data: map[string]any{"resources": changes}, Text: declared.FormatDiff(f.Term.Output, changes), LineColor: ui.DifferenceColor}
	return preview.Show(f.Term, v, changes, graphChanges, exitCode)
}

func graphChanges(c appgraph.Change) (string, bool) {
	return c.ID, c.Change != graph.Unchanged ||
		slices.ContainsFunc(c.Connections, func(c appgraph.ConnectionChange) bool { return c.Change != graph.Unchanged })
}
