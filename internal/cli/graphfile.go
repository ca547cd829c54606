package cli

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/appgraph"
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
func planGraph(ctx context.Context, f *factory, file, group string, o parameterOptions) (*appgraph.Plan, error) {
	o.partial = true
	text, inputs, err := readTemplate(ctx, f, file, o)
	if err != nil {
		return nil, err
	}
	t, err := template.Parse(text)
	if err != nil {
		return nil, err
	}
	plan, err := appgraph.Read(t, template.Options{
		Parameters: inputs.parameters, ExtensionConfigs: inputs.extensions, Deployment: deploymentName(file),
		Scope: groupOrDefault(group), Now: time.Now(), NewGUID: uuid.NewString,
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	for _, note := range plan.Notes {
		fmt.Fprintf(f.term.Err, "Warning: %s\n", note)
	}
	return plan, nil
}

// showFileGraph prints the graph of a template, or how it differs from the deployed one.
func showFileGraph(ctx context.Context, f *factory, file, group string, o parameterOptions, diff, exitCode bool) error {
	o.local = !diff
	plan, err := planGraph(ctx, f, file, group, o)
	if err != nil {
		return err
	}
	if !diff {
		nodes, err := plan.Graph()
		if err != nil {
			return err
		}
		return f.term.show(view{data: arm.Graph{Resources: nodes}, text: plan.Format(f.term.output, nodes)})
	}
	cp, err := f.connect()
	if err != nil {
		return err
	}
	changes, err := plan.Diff(ctx, cp.api)
	if err != nil {
		return err
	}
	v := view{data: map[string]any{"resources": changes}, text: plan.FormatDiff(f.term.output, changes), lineColor: differenceColor}
	return showPreview(f.term, v, changes, graphChanges, exitCode)
}
