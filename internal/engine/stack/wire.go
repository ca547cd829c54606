package stack

import (
	"cmp"
	"encoding/json"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/deploy"
)

// Wire converts the record to its API form. The caller sets the fields that a record does not have.
func (r Record) Wire() arm.Stack {
	w := arm.Stack{ID: r.ID.String(), Name: r.ID.Name(), Type: Type}
	p := &w.Properties
	p.ProvisioningState, p.Description, p.DeploymentID, p.Error = string(r.State), r.Description, r.Deployment, r.Error.Wire()
	p.Unmanage, p.Deny, p.Parameters = OnUnmanage(r.Unmanage), arm.DenySettings(r.Deny), r.Placement.parameters()
	p.Resources, p.Detached, p.Deleted, p.Failed = []arm.StackResource{}, WireResources(r.Detached), WireResources(r.Deleted),
		WireResources(r.Failed)
	if r.Ended.After(r.Started) { // A canceled update has no end time, or that of the update before.
		p.Duration = deploy.ISODuration(r.Ended.Sub(r.Started))
	}
	seen := map[string]bool{}
	for _, m := range r.Resources {
		resource := wireResource(m.Affected)
		resource.Status, resource.DenyStatus = m.Status, m.DenyStatus
		p.Resources = append(p.Resources, resource)
		if resource.Extension == nil {
			continue
		}
		if raw, err := json.Marshal(resource.Extension); err == nil && !seen[string(raw)] {
			seen[string(raw)] = true
			p.Extensions = append(p.Extensions, *resource.Extension)
		}
	}
	if len(r.Outputs) > 0 {
		p.Outputs = map[string]arm.TypedValue{}
		for _, o := range r.Outputs {
			p.Outputs[o.Name] = arm.TypedValue{Type: o.Type, Value: o.Value, IsNull: o.IsNull}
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

// WireResources converts resources to their API form.
func WireResources(list []deploy.Affected) []arm.StackResource {
	out := make([]arm.StackResource, len(list))
	for i, a := range list {
		out[i] = wireResource(a)
	}
	return out
}

// These are the change types and the certainties in the what-if of a stack.
const (
	ChangeCreate = "create"
	ChangeModify = "modify"
	ChangeNone   = "noChange"
	ChangeDelete = "delete"
	ChangeDetach = "detach"
	ChangeOther  = "unsupported"

	Definite  = "definite"
	Potential = "potential"
)

var (
	changeTypes = map[change.Action]string{
		change.Create: ChangeCreate, change.Update: ChangeModify, change.Move: ChangeModify, change.None: ChangeNone,
		change.Delete: ChangeDelete, change.Retain: ChangeDetach,
	}
	managementChanges = map[change.Management]string{change.Managed: "managed", change.Unmanaged: "unmanaged"}
)

// WireChanges converts the changes of a preview to their API form.
func WireChanges(changes []change.Change) []arm.StackChange {
	list := make([]arm.StackChange, len(changes))
	for i, c := range changes {
		list[i] = arm.StackChange{
			StackResource: wireResource(c.Affected), ChangeType: cmp.Or(changeTypes[c.Action], ChangeOther), Certainty: Definite,
			Management: managementChanges[c.Management], Deny: c.Deny, ResourceDiff: c.Diff(),
		}
		if c.Certainty == change.Potential {
			list[i].ChangeType, list[i].Certainty = ChangeOther, Potential
		}
	}
	return list
}

// OnUnmanage returns the API's form of an action, for a stack that deletes no groups.
func OnUnmanage(resources Action) arm.ActionOnUnmanage {
	return arm.ActionOnUnmanage{Resources: resources, ResourceGroups: Detach, ManagementGroups: Detach}
}
