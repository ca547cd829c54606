package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// deployOptions are the flags of radial deploy.
type deployOptions struct {
	parameterOptions
	group, name              string
	whatIf, validate, noWait bool
}

func deployCommand(f *factory) *cobra.Command {
	var o deployOptions
	c := &cobra.Command{
		Use: "deploy FILE", Short: "Deploy a template, and show how it goes", Args: cobra.ExactArgs(1),
		Long: `Deploys an ARM JSON template (what Bicep compiles to) to a resource group: resources of the control plane,
objects of Kubernetes and those of other extensions, in the order of their dependencies. FILE is - for
standard input.

Each step is shown as it ends. At the end the outputs stand on standard output; or the error, with the
resource and the cause. What the template does not name is left as it is. Deploying again is safe: what is as
it should be stays.

A parameter is given by -p: -p name=value (text, or JSON where the template wants more than text),
-p name=@file for what a file holds, or -p @file for a file of parameters; the later one wins.`,
		Example: `  radial deploy app.json -g default -p replicas=3 -p password=@secret.txt
  radial deploy app.json -p @app.parameters.json --what-if
  bicep build app.bicep --stdout | radial deploy - --name app`,
		RunE: func(c *cobra.Command, args []string) error { return runDeploy(c.Context(), f, args[0], o) },
	}
	flags := c.Flags()
	o.addFlags(c)
	flags.StringVarP(&o.group, "group", "g", "", "resource group (default unless set)")
	flags.StringVar(&o.name, "name", "", "name of the deployment (the file's unless set)")
	flags.StringVarP(&o.environment, "environment", "e", "", "environment for the template's parameter of that name")
	flags.StringVarP(&o.application, "application", "a", "", "application for the template's parameter of that name")
	flags.BoolVar(&o.whatIf, "what-if", false, "show what would change, and change nothing")
	flags.BoolVar(&o.validate, "validate-only", false, "only check whether it can be deployed")
	flags.BoolVar(&o.noWait, "no-wait", false, "begin it, and do not wait for its end")
	return c
}

func runDeploy(ctx context.Context, f *factory, file string, o deployOptions) error {
	if o.whatIf && o.validate {
		return usagef("--what-if and --validate-only are two questions: ask one")
	}
	text, p, err := readTemplate(ctx, f, file, o.parameterOptions)
	if err != nil {
		return err
	}
	name := cmp.Or(o.name, deploymentName(file))
	id := groupOrDefault(o.group).Resource("Microsoft.Resources/deployments", name)
	properties := templateProperties(text, p)
	properties["mode"] = "Incremental"
	body, err := json.Marshal(map[string]any{"properties": properties})
	if err != nil {
		return err
	}
	cp, err := f.connect()
	if err != nil {
		return err
	}
	switch {
	case o.validate:
		return validateDeployment(ctx, cp, id, body)
	case o.whatIf:
		return whatIfDeployment(ctx, cp, id, body)
	}
	begun, err := cp.api.Deploy(ctx, id, body)
	if core.IsCode(err, core.CodeNotFound) {
		return fmt.Errorf("%w (radial group create %s)", err, id.Group())
	}
	if err != nil {
		return err
	}
	if o.noWait {
		return f.term.done(begun, "Deployment %s has begun: radial operation logs --follow %s shows how it goes.",
			id.Name(), begun.Properties.Operation)
	}
	if _, err := cp.followSteps(ctx, begun.Properties.Operation, "deploying "+id.Name(), id.Name()); err != nil {
		return err
	}
	d, err := cp.api.Deployment(ctx, id)
	if err != nil {
		return err
	}
	return showDeployment(f.term, d)
}

// deploymentName is a name for the deployment of a file.
func deploymentName(file string) string {
	if file == "-" {
		return "deployment"
	}
	base := filepath.Base(file)
	base = strings.TrimSuffix(base, filepath.Ext(base))
	name := strings.Map(func(r rune) rune {
		if r < 128 && (r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("-_.()", r)) {
			return r
		}
		return '-'
	}, base)
	return cmp.Or(name[:min(len(name), 64)], "deployment")
}

// showDeployment shows what came of a deployment.
func showDeployment(term *terminal, d *arm.Deployment) error {
	p := d.Properties
	for _, n := range p.Diagnostics {
		fmt.Fprintf(term.Err, "%s: %s\n", n.Level, n.Message)
	}
	if p.ProvisioningState != string(core.StateSucceeded) {
		if term.output != "table" {
			if err := term.show(view{data: d}); err != nil {
				return err
			}
		}
		e := core.ErrorFromWire(p.Error)
		if e == nil {
			e = core.Errorf(core.CodeInternal, "it ended as %s, without a reason", p.ProvisioningState)
		}
		c := *e
		c.Message = fmt.Sprintf("deployment %s is %s: %s", d.Name, p.ProvisioningState, e.Message)
		return &c
	}
	if term.output == "table" {
		fmt.Fprintf(term.Err, "Deployment %s succeeded: %s.\n", d.Name, count(len(p.OutputResources), "resource"))
	}
	if len(p.Outputs) == 0 && term.output == "table" {
		return nil
	}
	t := newTable("OUTPUT", "TYPE", "VALUE")
	for _, name := range sortedKeys(p.Outputs) {
		o := p.Outputs[name]
		value, isText := o.Value.(string)
		if o.Value == nil {
			value = "(secure)"
		} else if !isText {
			value = jsonText(o.Value)
		}
		t.add(name, o.Type, value)
	}
	return term.show(view{data: d, table: t})
}

func validateDeployment(ctx context.Context, cp *controlPlane, id core.ID, body json.RawMessage) error {
	stop := cp.term.working("checking " + id.Name())
	d, err := cp.api.ValidateDeployment(ctx, id, body)
	stop()
	if err != nil {
		return err
	}
	t := table{columns: []string{"RESOURCE", "SCOPE"}, empty: "It can be deployed, and makes nothing."}
	for _, r := range d.Properties.ValidatedResources {
		t.add(r.ID, scopeText(r.Scope))
	}
	verdict := "It can be deployed."
	for _, n := range d.Properties.Diagnostics {
		t.footer += n.Message + "\n"
		if n.Level == "Warning" {
			verdict = "As it is, it would fail."
		}
	}
	t.footer += verdict
	return cp.term.show(view{data: d, table: t})
}

// scopeText names a scope, "" for the control plane and for an extension that is in no scope of its own.
func scopeText(s *arm.Scope) string {
	if s == nil || s.Type == "Cluster" && s.ID == "" && s.Fingerprint == "" {
		return ""
	}
	return strings.TrimSpace(s.Type + " " + cmp.Or(s.ID, s.Fingerprint))
}

var changeSigns = map[string]string{
	"Create": "+", "Delete": "-", "Modify": "~", "NoChange": "=", "Ignore": "*", "Deploy": "!", "Unsupported": "?",
}

func whatIfDeployment(ctx context.Context, cp *controlPlane, id core.ID, body json.RawMessage) error {
	stop := cp.term.working("comparing")
	changes, err := cp.api.WhatIf(ctx, id, body)
	stop()
	if err != nil {
		return err
	}
	return cp.term.show(view{data: orEmpty(changes), text: changesText(changes)})
}

// changesText is a what-if for people.
func changesText(changes []arm.WhatIfChange) string {
	var b strings.Builder
	counts := map[string]int{}
	for _, c := range changes {
		counts[c.ChangeType]++
		fmt.Fprintf(&b, "%s %s  %s", changeSigns[c.ChangeType], c.ChangeType, c.ResourceID)
		if at := scopeText(c.Scope); at != "" {
			fmt.Fprintf(&b, "  (in %s)", at)
		}
		b.WriteByte('\n')
		if c.Reason != "" {
			fmt.Fprintf(&b, "    %s\n", c.Reason)
		}
		propertiesText(&b, c.Delta, "    ")
	}
	kinds := []string{"Create", "Modify", "Delete", "Deploy", "NoChange", "Ignore", "Unsupported"}
	return withChangeCounts(b.String(), counts, kinds, "The template makes nothing.")
}

// withChangeCounts ends the text of a what-if with the number of changes of each kind. Without any, it returns empty.
func withChangeCounts(text string, counts map[string]int, kinds []string, empty string) string {
	var sums []string
	for _, kind := range kinds {
		if n := counts[kind]; n > 0 {
			sums = append(sums, fmt.Sprintf("%d %s", n, kind))
		}
	}
	if len(sums) == 0 {
		return empty
	}
	return text + "\nNothing was changed. It would be: " + strings.Join(sums, ", ") + "."
}

func propertiesText(b *strings.Builder, changes []arm.PropertyChange, indent string) {
	for _, p := range changes {
		switch {
		case p.Kind == "Create":
			fmt.Fprintf(b, "%s+ %s: %s\n", indent, p.Path, compact(p.After))
		case p.Kind == "Delete":
			fmt.Fprintf(b, "%s- %s: %s\n", indent, p.Path, compact(p.Before))
		case p.Kind == "Array", len(p.Children) > 0:
			fmt.Fprintf(b, "%s~ %s:\n", indent, p.Path)
			propertiesText(b, p.Children, indent+"  ")
		default:
			fmt.Fprintf(b, "%s~ %s: %s -> %s\n", indent, p.Path, compact(p.Before), compact(p.After))
		}
	}
}

func jsonText(v any) string {
	raw, err := json.Marshal(v)
	if err != nil {
		return fmt.Sprint(v)
	}
	return string(raw)
}

// compact returns a value as JSON, cut to about 200 characters.
func compact(v any) string {
	text := jsonText(v)
	if len(text) <= 200 {
		return text
	}
	return fmt.Sprintf("%.197s…", text)
}
