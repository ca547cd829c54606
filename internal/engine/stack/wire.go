package stack

import (
	"encoding/json"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/engine/deploy"
)

// Wire is the record as the wire has it; what it does not know is the caller's to
// add.
func (r Record) Wire() arm.Stack {
	w := arm.Stack{ID: r.ID.String(), Name: r.ID.Name(), Type: Type}
	p := &w.Properties
	p.ProvisioningState, p.Description, p.DeploymentID, p.Error = string(r.State), r.Description, r.Deployment, r.Error.Wire()
	p.Unmanage, p.Deny = OnUnmanage(r.Unmanage), arm.DenySettings(r.Deny)
	p.Resources, p.Detached, p.Deleted, p.Failed = []arm.StackResource{}, WireResources(r.Detached), WireResources(r.Deleted), WireResources(r.Failed)
	if r.Ended.After(r.Started) { // A canceled update has no end time, or that of the update before.
		p.Duration = deploy.ISODuration(r.Ended.Sub(r.Started))
	}
	seen := map[string]bool{}
	for _, m := range r.Resources {
		shown := wireResource(m.Affected)
		shown.Status, shown.DenyStatus = m.Status, m.DenyStatus
		p.Resources = append(p.Resources, shown)
		if shown.Extension == nil {
			continue
		}
		if raw, err := json.Marshal(shown.Extension); err == nil && !seen[string(raw)] {
			seen[string(raw)] = true
			p.Extensions = append(p.Extensions, *shown.Extension)
		}
	}
	if len(r.Outputs) > 0 {
		p.Outputs = map[string]arm.TypedValue{}
		for _, o := range r.Outputs {
			p.Outputs[o.Name] = arm.TypedValue{Type: o.Type, Value: o.Value}
		}
	}
	return w
}

func wireResource(a deploy.Affected) arm.StackResource {
	out := arm.StackResource{ID: a.ID, Type: a.Type, APIVersion: a.APIVersion, Unverified: a.Unverified, Note: a.Note, Error: a.Error.Wire()}
	if a.Scope == nil {
		return out
	}
	out.Scope, out.Identifiers = (*arm.Scope)(a.Scope), a.Identifiers
	out.Extension = &arm.ResourceExtension{Name: a.Extension, Version: a.Version, Config: a.Config}
	if a.Identity != nil {
		out.Extension.ConfigID = a.Identity.ConfigID
	}
	return out
}

// WireResources is a list as the wire has it.
func WireResources(list []deploy.Affected) []arm.StackResource {
	out := make([]arm.StackResource, len(list))
	for i, a := range list {
		out[i] = wireResource(a)
	}
	return out
}

// WireChanges are the changes of a what-if as the wire has them.
func WireChanges(changes []Change) []arm.StackChange {
	list := make([]arm.StackChange, len(changes))
	for i, c := range changes {
		list[i] = arm.StackChange{
			StackResource: wireResource(c.Affected), ChangeType: c.Kind, Certainty: c.Certainty, Management: c.Management, Deny: c.Deny,
			ResourceDiff: arm.ResourceDiff{SymbolicName: c.Symbol, Before: c.Before, After: c.After, Delta: c.Properties, Reason: c.Reason},
		}
	}
	return list
}

// OnUnmanage returns the API's form of an action. Groups are always detached.
func OnUnmanage(resources Action) arm.ActionOnUnmanage {
	return arm.ActionOnUnmanage{Resources: resources, ResourceGroups: Detach, ManagementGroups: Detach}
}
