// Package deploy implements radial deploy and radial validate.
package deploy

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/preview"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/templatefile"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/template"
)

// deployOptions are the flags of radial deploy.
type deployOptions struct {
	templatefile.ParameterOptions
	name                      string
	preview, validate, noWait bool
	exitCode, savePlan        bool
	write                     client.Precondition
}

// NewCommand returns radial deploy.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	var o deployOptions
	c := &cobra.Command{
		Use: "deploy FILE", Short: "Deploy a template without a stack", Args: cobra.ExactArgs(1), Annotations: cmdutil.Formats("name"),
		Long: `Deploy a .bicep file, a .bicepparam file or an ARM JSON template to a resource group. Radial
resources, Kubernetes objects and resources of other extensions are deployed in dependency order.
Use - as FILE to read JSON from standard input.

Nothing remembers what the template has created. For an application that you will change or delete,
use radial stack apply and radial stack what-if.

Each step is printed when it finishes. On success, the template's outputs are written to standard
output. On failure, the error names the resource and the cause. Resources that are not in the
template, or are already up to date, are left unchanged, so it is safe to deploy again.

Names are unique within a resource group, so each environment needs a group of its own. One that
radial env create --from has made has a default group; for others, use -g. A deployment that would
move a resource to another environment or application needs --move.

Set parameters with -p. Later values override earlier ones.
  -p name=value   a string, or JSON if the parameter has another type
  -p name=@file   the contents of a file
  -p @file        all values in a parameters file (JSON or .bicepparam)`,
		Example: `  radial deploy app.bicep -e staging -p replicas=3 -p password=@secret.txt
  radial deploy app.json -p @app.parameters.json --what-if
  radial deploy production.bicepparam --name app`,
		RunE: func(c *cobra.Command, args []string) error { return runDeploy(c.Context(), f, args[0], o) },
	}
	flags := c.Flags()
	o.addTargetFlags(f, c)
	flags.BoolVar(&o.preview, "what-if", false, "preview the changes without applying them, as radial stack what-if does for a stack")
	preview.ExitCodeFlag(c, &o.exitCode)
	cmdutil.SavePlanFlag(c, &o.savePlan)
	f.PlanFlag(c, &o.write.Plan)
	flags.BoolVar(&o.validate, "validate-only", false, "validate the deployment without running it")
	flags.BoolVar(&o.noWait, "no-wait", false, "start the deployment without waiting for it to finish")
	return c
}

// addTargetFlags adds the flags that deploy and validate share.
func (o *deployOptions) addTargetFlags(f *cmdutil.Factory, c *cobra.Command) {
	flags := c.Flags()
	o.AddFlags(c)
	f.LockedFlag(c)
	f.GroupFlag(c, &o.Group, cmdutil.EnvironmentGroupUsage)
	flags.StringVar(&o.name, "name", "", "name of the deployment (default: the file name without its extension)")
	o.AddMembershipFlags(f, c)
	cmdutil.MoveFlag(c, &o.write.Move)
	cmdutil.ForceConflictsFlag(c, &o.write.ForceConflicts)
}

// check rejects flags that contradict each other.
func (o deployOptions) check(format string) error {
	switch {
	case format == "name" && !o.preview:
		return exit.Usagef("--output name requires --what-if or --save-plan")
	case o.preview && o.validate:
		return exit.Usagef("--what-if and --validate-only cannot be used together")
	case o.exitCode && !o.preview:
		return exit.Usagef("--exit-code requires --what-if")
	case o.write.Plan != "" && (o.preview || o.validate):
		return exit.Usagef("--plan cannot be used with --what-if, --save-plan or --validate-only")
	}
	return nil
}

func runDeploy(ctx context.Context, f *cmdutil.Factory, file string, o deployOptions) error {
	o.preview, f.NoWait = o.preview || o.savePlan, o.noWait
	if err := o.check(f.Term.Output); err != nil {
		return err
	}
	text, p, err := templatefile.Read(ctx, f, file, o.ParameterOptions)
	if err != nil {
		return err
	}
	properties := templatefile.Properties(text, p)
	properties["mode"] = "Incremental"
	body, err := json.Marshal(map[string]any{"properties": properties})
	if err != nil {
		return err
	}
	cp, err := f.Connect()
	if err != nil {
		return err
	}
	group, err := cp.Names.GroupFor(ctx, o.Group, p.Environment())
	if err != nil {
		return err
	}
	id := resolve.GroupOrDefault(group).Resource("Microsoft.Resources/deployments", cmp.Or(o.name, templatefile.DeploymentName(file)))
	switch {
	case o.validate:
		return validateDeployment(ctx, cp, id, text, body, o)
	case o.preview:
		return previewDeployment(ctx, cp, id, body, o)
	}
	if err := p.CreateApplication(ctx, f); err != nil {
		return err
	}
	started, err := cp.API.Deploy(ctx, id, body, o.write)
	if core.IsCode(err, core.CodeNotFound) {
		return fmt.Errorf("%w (run radial group create %s)", err, id.Group())
	}
	if err != nil {
		return err
	}
	if o.noWait {
		return f.Term.ShowResult(started, "Deployment %s started. To follow it, run: radial operation logs --follow %s",
			id.Name(), started.Properties.Operation)
	}
	steps := &ui.StepPrinter{Term: cp.Term, Name: id.Name()}
	if _, err := cp.FollowSteps(ctx, started.Properties.Operation, "deploying "+id.Name(), steps); err != nil {
		return err
	}
	d, err := cp.API.Deployment(ctx, id)
	if err != nil {
		return err
	}
	if f.Term.Output == "table" {
		fmt.Fprint(f.Term.Err, ui.EnvironmentLine(p.Environment()))
	}
	return showDeployment(f.Term, d)
}

// showDeployment prints the result of a deployment. It returns an error unless the deployment succeeded.
func showDeployment(term *ui.Terminal, d *arm.Deployment) error {
	p := d.Properties
	for _, n := range p.Diagnostics {
		fmt.Fprintf(term.Err, "%s: %s\n", n.Level, ui.WithoutExtensionIDs(n.Message))
	}
	if p.ProvisioningState != string(core.StateSucceeded) {
		if term.Output != "table" {
			if err := term.Show(ui.View{Data: d}); err != nil {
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
	if term.Output == "table" {
		fmt.Fprintf(term.Err, "Deployment %s succeeded: %s.\n", d.Name, ui.Pluralize(len(p.OutputResources), "resource"))
	}
	if len(p.Outputs) == 0 && term.Output == "table" {
		return nil
	}
	t := ui.NewTable("OUTPUT", "TYPE", "VALUE")
	for _, name := range slices.Sorted(maps.Keys(p.Outputs)) {
		o := p.Outputs[name]
		value, isText := o.Value.(string)
		if o.Value == nil && !o.IsNull {
			value = "(secure)"
		} else if !isText {
			value = preview.JSONText(o.Value)
		}
		t.Add(name, o.Type, value)
	}
	return term.Show(ui.View{Data: d, Table: t})
}

// validateDeployment has the server check a request. text is its template with the original lines, which the request lacks.
func validateDeployment(
	ctx context.Context, cp *cmdutil.ControlPlane, id core.ID, text []byte, body json.RawMessage, o deployOptions,
) error {
	stop := cp.Term.StartSpinner("checking " + id.Name())
	d, err := cp.API.ValidateDeployment(ctx, id, body, o.write)
	stop()
	if err != nil {
		return err
	}

	parsed, err := template.Parse(text)
	if err != nil {
		return err
	}
	for _, message := range parsed.AzureRefusals() {
		d.Properties.Diagnostics = append(d.Properties.Diagnostics, arm.Diagnostic{Level: "Info", Code: "RefusedByAzure", Message: message})
	}

	t := ui.Table{Columns: []string{"RESOURCE", "SCOPE"}, Empty: "The deployment is valid and creates no resources."}
	for _, r := range d.Properties.ValidatedResources {
		t.Add(ui.Describe(r.ID, id.Group()), preview.ScopeText(r.Scope))
	}
	verdict := "The deployment is valid."
	for _, n := range d.Properties.Diagnostics {
		t.Footer += n.Message + "\n"
		if n.Level == "Warning" {
			verdict = "This deployment would fail."
		}
	}
	t.Empty = t.Footer + t.Empty // A table without rows has no footer.
	t.Footer += verdict
	return cp.Term.Show(ui.View{Data: d, Table: t})
}

func previewDeployment(ctx context.Context, cp *cmdutil.ControlPlane, id core.ID, body json.RawMessage, o deployOptions) error {
	stop := cp.Term.StartSpinner("comparing")
	if o.savePlan {
		plan, err := cp.API.SavePlan(ctx, id, body, o.write)
		if stop(); err != nil {
			return err
		}
		return preview.ShowPlan(cp.Term, plan, o.exitCode)
	}
	changes, err := cp.API.Preview(ctx, id, body, o.write)
	stop()
	if err != nil {
		return err
	}
	v := ui.View{Data: ui.OrEmpty(changes), Text: changesText(changes, id.Group()), LineColor: preview.LineColor}
	return preview.Show(cp.Term, v, changes, preview.Changed, o.exitCode)
}

// changesText formats a preview for display.
func changesText(changes []arm.WhatIfChange, group string) string {
	var b strings.Builder
	counts, effects := preview.WriteChanges(&b, changes, group)
	kinds := []string{"Create", "Modify", "Delete", preview.MayModify, "NoChange", "Ignore", "Unsupported", "Unknown"}
	return preview.WithChangeCounts(b.String(), counts, kinds, "The template creates no resources.") + effects.Total()
}
