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
	exitCode                 bool
}

func deployCommand(f *factory) *cobra.Command {
	var o deployOptions
	c := &cobra.Command{
		Use: "deploy FILE", Short: "Deploy a template", Args: cobra.ExactArgs(1),
		Long: `Deploy a .bicep file, a .bicepparam file or an ARM JSON template to a resource group. Radial
resources, Kubernetes objects and resources of other extensions are deployed in dependency order.
Use - as FILE to read JSON from standard input.

Each step is printed when it finishes. On success, the template's outputs are written to standard
output. On failure, the error names the resource and the cause. Resources that are not in the
template, or are already up to date, are left unchanged, so it is safe to deploy again.

Set parameters with -p. Later values override earlier ones.
  -p name=value   a string, or JSON if the parameter has another type
  -p name=@file   the contents of a file
  -p @file        all values in a parameters file (JSON or .bicepparam)`,
		Example: `  radial deploy app.bicep -g default -p replicas=3 -p password=@secret.txt
  radial deploy app.json -p @app.parameters.json --what-if
  radial deploy production.bicepparam --name app`,
		RunE: func(c *cobra.Command, args []string) error { return runDeploy(c.Context(), f, args[0], o) },
	}
	flags := c.Flags()
	o.addTargetFlags(c)
	flags.BoolVar(&o.whatIf, "what-if", false, "preview the changes without applying them")
	exitCodeFlag(c, &o.exitCode)
	flags.BoolVar(&o.validate, "validate-only", false, "validate the deployment without running it")
	flags.BoolVar(&o.noWait, "no-wait", false, "start the deployment without waiting for it to finish")
	return c
}

// addTargetFlags adds the flags that deploy and validate share.
func (o *deployOptions) addTargetFlags(c *cobra.Command) {
	flags := c.Flags()
	o.addFlags(c)
	flags.StringVarP(&o.group, "group", "g", "", "resource group (default \"default\")")
	flags.StringVar(&o.name, "name", "", "name of the deployment (default: the file name without its extension)")
	o.addMembershipFlags(c)
}

func validateCommand(f *factory) *cobra.Command {
	o := deployOptions{validate: true}
	c := &cobra.Command{
		Use: "validate FILE", Short: "Check a template without deploying it", Args: cobra.ExactArgs(1),
		Long: `Have the control plane check a .bicep file, a .bicepparam file or an ARM JSON template, and list the
resources that it would deploy. This is the same as radial deploy --validate-only. To check Bicep
without a server, use radial bicep lint.`,
		Example: "  radial validate app.bicep -p replicas=3",
		RunE:    func(c *cobra.Command, args []string) error { return runDeploy(c.Context(), f, args[0], o) },
	}
	o.addTargetFlags(c)
	return c
}

func runDeploy(ctx context.Context, f *factory, file string, o deployOptions) error {
	if o.whatIf && o.validate {
		return usagef("--what-if and --validate-only cannot be used together")
	}
	if o.exitCode && !o.whatIf {
		return usagef("--exit-code requires --what-if")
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
		return whatIfDeployment(ctx, cp, id, body, o.exitCode)
	}
	started, err := cp.api.Deploy(ctx, id, body)
	if core.IsCode(err, core.CodeNotFound) {
		return fmt.Errorf("%w (run radial group create %s)", err, id.Group())
	}
	if err != nil {
		return err
	}
	if o.noWait {
		return f.term.showResult(started, "Deployment %s started. To follow it, run: radial operation logs --follow %s",
			id.Name(), started.Properties.Operation)
	}
	if _, err := cp.followSteps(ctx, started.Properties.Operation, "deploying "+id.Name(), id.Name()); err != nil {
		return err
	}
	d, err := cp.api.Deployment(ctx, id)
	if err != nil {
		return err
	}
	return showDeployment(f.term, d)
}

// deploymentName derives the default deployment name from a file name.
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

// showDeployment prints the result of a deployment. It returns an error unless the deployment succeeded.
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
			e = core.Errorf(core.CodeInternal, "it finished as %s without an error message", p.ProvisioningState)
		}
		c := *e
		c.Message = fmt.Sprintf("deployment %s is %s: %s", d.Name, p.ProvisioningState, e.Message)
		return &c
	}
	if term.output == "table" {
		fmt.Fprintf(term.Err, "Deployment %s succeeded: %s.\n", d.Name, pluralize(len(p.OutputResources), "resource"))
	}
	if len(p.Outputs) == 0 && term.output == "table" {
		return nil
	}
	t := newTable("OUTPUT", "TYPE", "VALUE")
	for _, name := range sortedKeys(p.Outputs) {
		o := p.Outputs[name]
		value, isText := o.Value.(string)
		if o.Value == nil && !o.IsNull {
			value = "(secure)"
		} else if !isText {
			value = jsonText(o.Value)
		}
		t.add(name, o.Type, value)
	}
	return term.show(view{data: d, table: t})
}

func validateDeployment(ctx context.Context, cp *controlPlane, id core.ID, body json.RawMessage) error {
	stop := cp.term.startSpinner("checking " + id.Name())
	d, err := cp.api.ValidateDeployment(ctx, id, body)
	stop()
	if err != nil {
		return err
	}
	t := table{columns: []string{"RESOURCE", "SCOPE"}, empty: "The deployment is valid and creates no resources."}
	for _, r := range d.Properties.ValidatedResources {
		t.add(r.ID, scopeText(r.Scope))
	}
	verdict := "The deployment is valid."
	for _, n := range d.Properties.Diagnostics {
		t.footer += n.Message + "\n"
		if n.Level == "Warning" {
			verdict = "This deployment would fail."
		}
	}
	t.footer += verdict
	return cp.term.show(view{data: d, table: t})
}

// scopeText describes a scope. It returns "" for the control plane and for an extension that has no scope.
func scopeText(s *arm.Scope) string {
	if s == nil || s.Type == "Cluster" && s.ID == "" && s.Fingerprint == "" {
		return ""
	}
	return strings.TrimSpace(s.Type + " " + cmp.Or(s.ID, s.Fingerprint))
}

var changeSigns = map[string]string{
	"Create": "+", "Delete": "-", "Modify": "~", "NoChange": "=", "Ignore": "*", "Deploy": "!", "Unsupported": "?",
}

func whatIfDeployment(ctx context.Context, cp *controlPlane, id core.ID, body json.RawMessage, exitCode bool) error {
	stop := cp.term.startSpinner("comparing")
	changes, err := cp.api.WhatIf(ctx, id, body)
	stop()
	if err != nil {
		return err
	}
	v := view{data: orEmpty(changes), text: changesText(changes), lineColor: differenceColor}
	return showPreview(cp.term, v, changes, deploymentChanges, exitCode)
}

// changesText formats a what-if result for display.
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
	return withChangeCounts(b.String(), counts, kinds, "The template creates no resources.")
}

// withChangeCounts appends the number of changes of each kind to the text of a what-if. If there are none, it
// returns the message in empty.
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
	return text + "\nNothing was changed. Planned changes: " + strings.Join(sums, ", ") + "."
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

// compact returns a value as JSON, truncated to about 200 characters.
func compact(v any) string {
	text := jsonText(v)
	if len(text) <= 200 {
		return text
	}
	return fmt.Sprintf("%.197s…", text)
}
