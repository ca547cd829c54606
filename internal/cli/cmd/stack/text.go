package stack

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/preview"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// statePhrase returns a verb phrase for a state, such as "was canceled".
func statePhrase(state string) string {
	switch stack.State(state) {
	case stack.StateSucceeded, stack.StateFailed:
		return state
	case stack.StateCanceled:
		return "was canceled"
	}
	return "is " + state
}

// appliedText summarizes a stack update.
func appliedText(w arm.Stack) string {
	var b strings.Builder
	p, group := w.Properties, ui.GroupFromID(w.ID)
	sum := func(what string, list []arm.StackResource) {
		for _, r := range list {
			ui.Layoutf(&b, "%s %s%s\n", what, ui.Describe(r.ID, group), scopeSuffix(r, group))
			if r.Note != "" {
				ui.Layoutf(&b, "    %s\n", ui.OneLine(ui.WithNames(r.Note, group)))
			}
			if r.Unverified {
				b.WriteString("    matched by name only: its identity could not be verified\n")
			}
			if r.Error != nil {
				ui.Layoutf(&b, "    %s\n", ui.OneLine(ui.WithNames(r.Error.Message, group)))
			}
		}
	}
	sum("- deleted ", p.Deleted)
	sum("> detached", p.Detached)
	sum("! failed  ", p.Failed)
	b.WriteString(ui.EnvironmentLine(resolve.LocateStack(w).Environments...))
	ui.Layoutf(&b, "Stack %s %s: %s managed, %d deleted, %d detached", w.Name, statePhrase(p.ProvisioningState),
		ui.Pluralize(len(p.Resources), "resource"), len(p.Deleted), len(p.Detached))
	if len(p.Failed) > 0 || stack.State(p.ProvisioningState) == stack.StateSucceeded { // The list has only failed deletions.
		fmt.Fprintf(&b, ", %d failed", len(p.Failed))
	}
	b.WriteString(".")
	for _, name := range slices.Sorted(maps.Keys(p.Outputs)) {
		o := p.Outputs[name]
		value := "(secure)"
		if o.Value != nil || o.IsNull {
			value = preview.Compact(o.Value)
		}
		fmt.Fprintf(&b, "\n%s = %s", ui.Field(name), value)
	}
	return b.String()
}

// listsAKSCredentials matches a call of a function that returns the kubeconfig of an AKS cluster.
var listsAKSCredentials = lazyregexp.New(`(?i)\blist(Cluster(Admin|User|MonitoringUser))?Credentials?\s*\(`)

// aksCredentialWarning returns the warning for a stack that has reached a cluster with a kubeconfig from Azure, or "". Such a stack
// has not recorded where that kubeconfig comes from.
func aksCredentialWarning(template []byte, w arm.Stack) string {
	hasKubeConfig := slices.ContainsFunc(w.Properties.Resources, func(r arm.StackResource) bool {
		return r.Scope != nil && r.Scope.Type == extension.ScopeUserOwned
	})
	if !hasKubeConfig || !listsAKSCredentials().Match(template) {
		return ""
	}
	return "Warning: the template passes the credentials of an AKS cluster as a kubeConfig, which a stack does not store. " +
		"radial stack delete will need that kubeconfig, and previews cannot compare the objects. " +
		"Replace kubeConfig with scope: toDeploymentScope(CLUSTER), and apply again (docs/reference/scopes.md#from-kubeconfig-to-scope)."
}

// scopeOf returns the scope of a resource, or its extension if it has no scope. It returns "" for the control plane
// resources of the stack's group.
func scopeOf(r arm.StackResource, group string) string {
	at := preview.ScopeText(r.Scope)
	switch {
	case r.Scope == nil, at != "", r.Extension == nil:
		return at
	case !strings.EqualFold(r.Extension.Name, "Radius"):
		return "Extension " + r.Extension.Name
	}
	if own := ui.GroupFromID(r.Extension.ConfigID); own != "" && !strings.EqualFold(own, group) {
		return "group " + own
	}
	return ""
}

// scopeSuffix formats a resource's scope for display after its name. It omits the control plane and the local
// cluster.
func scopeSuffix(r arm.StackResource, group string) string {
	at := scopeOf(r, group)
	if at == "" || at == "Cluster "+core.LocalCluster {
		return ""
	}
	return "  (in " + at + ")"
}

// stackFailure returns why the last update of a stack failed, or "".
func stackFailure(w arm.Stack) string {
	if w.Properties.Error == nil {
		return ""
	}
	return ui.WithoutExtensionIDs(w.Properties.Error.Message)
}

func stackText(w arm.Stack) string {
	p, group := w.Properties, ui.GroupFromID(w.ID)
	deny := string(p.Deny.Mode)
	if len(p.Deny.Principals) > 0 {
		deny += ", except for " + strings.Join(p.Deny.Principals, ", ")
	}
	out := ui.Fields("Name", w.Name, "Group", group, "Environment", resolve.LocateStack(w).EnvironmentName(),
		"State", p.ProvisioningState, "Error", stackFailure(w),
		"Description", p.Description, "Action on unmanage", string(p.Unmanage.Resources), "Deny settings", deny,
		"Deployment", ui.NameFromID(p.DeploymentID), "Duration", ui.FormatISODuration(p.Duration))
	t := ui.Table{Columns: []string{"MANAGED RESOURCE", "SCOPE", "STATUS", "DENIED"}, Empty: "The stack manages no resources."}
	for _, r := range p.Resources {
		t.Add(ui.Describe(r.ID, group), scopeOf(r, group), r.Status, r.DenyStatus)
	}
	return out + t.String()
}

// deletionSummary lists the resources that deleting a stack will delete or detach.
func deletionSummary(w arm.Stack, action stack.Action) string {
	const limit = 20
	list, group := w.Properties.Resources, ui.GroupFromID(w.ID)
	var b strings.Builder
	for i, r := range list {
		if i == 0 && action == stack.Detach {
			b.WriteString("To be detached:\n")
		} else if i == 0 {
			b.WriteString("To be deleted:\n")
		}
		if i == limit {
			ui.Layoutf(&b, "  and %d more (radial stack show %s)\n", len(list)-limit, w.Name)
			break
		}
		ui.Layoutf(&b, "  %s%s\n", ui.Describe(r.ID, group), scopeSuffix(r, group))
	}
	// After an unfinished update, the record may be incomplete.
	if state := stack.State(w.Properties.ProvisioningState); state != stack.StateSucceeded && state != stack.StateFailed {
		b.WriteString("The last update did not finish; any resources that it created also belong to the stack.\n")
	}
	return b.String()
}

func deletionQuestion(w arm.Stack) string {
	what := "Delete stack " + w.Name
	if environment := resolve.LocateStack(w).EnvironmentName(); environment != "" {
		what += " of environment " + environment
	}
	switch n := len(w.Properties.Resources); {
	case n > 0:
		return what + " with " + ui.Pluralize(n, "resource") + "?"
	case w.Properties.ProvisioningState == string(stack.StateSucceeded):
		return what + ", which manages nothing?"
	}
	return what + "?"
}

var stackSigns = map[string]string{
	stack.ChangeCreate: "+", stack.ChangeDelete: "-", stack.ChangeDetach: ">", stack.ChangeModify: "~", stack.ChangeNone: "=",
	stack.ChangeOther: "?",
}

func stackChangesText(changes []arm.StackChange, group string) string {
	var b strings.Builder
	counts := map[string]int{}
	var effects preview.Effects
	for _, c := range changes {
		kind := c.ChangeType
		if c.Certainty == stack.Potential {
			kind = "unknown"
		}
		counts[kind]++
		ui.Layoutf(&b, "%s %s  %s%s\n", cmp.Or(stackSigns[kind], "?"), kind, preview.Name(c.ID, group, c.Type, c.ResourceDiff),
			scopeSuffix(c.StackResource, group))
		if c.ChangeType == stack.ChangeNone && c.Management != "" {
			ui.Layoutf(&b, "    ~ it becomes %s\n", c.Management)
		}
		if c.ChangeType == stack.ChangeNone && c.Deny != "" {
			ui.Layoutf(&b, "    ~ its deny status becomes %s\n", c.Deny)
		}
		if c.Reason != "" {
			ui.Layoutf(&b, "    %s\n", ui.OneLine(ui.WithNames(c.Reason, group)))
		}
		preview.WriteUndo(&b, c.Undo)
		preview.PropertiesText(&b, c.Delta, "    ")
		effects.Write(&b, c.Effects)
	}
	kinds := []string{
		stack.ChangeCreate, stack.ChangeModify, stack.ChangeDelete, stack.ChangeDetach, stack.ChangeNone, stack.ChangeOther, "unknown",
	}
	return preview.WithChangeCounts(b.String(), counts, kinds, "No resources would be created or removed.") + effects.Total()
}

// stackChanges also counts a resource that only becomes managed or gets other deny settings.
func stackChanges(c arm.StackChange) (string, bool) {
	return c.ID, c.ChangeType != stack.ChangeNone || c.Management != "" || c.Deny != ""
}
