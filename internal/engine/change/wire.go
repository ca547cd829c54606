package change

import "github.com/radial-project/radial/api/arm"

// changeTypes holds the spellings of ARM's what-if. Plans store them too, and add Detach.
var changeTypes = map[Action]string{
	None: "NoChange", Create: "Create", Update: "Modify", Delete: "Delete", Retain: "Detach", Ignore: "Ignore", Unknown: "Unsupported",
}

// deployType is the change type of a resource that is written, and may or may not change.
const deployType = "Deploy"

// ChangeType returns the change's action and certainty as ARM's what-if spells them.
func (c Change) ChangeType() string {
	switch {
	case c.Action == Update && c.Certainty == Potential:
		return deployType
	case c.Action == Fail, c.Certainty == Potential:
		return changeTypes[Unknown]
	case c.Action == Move:
		return changeTypes[Update]
	}
	return changeTypes[c.Action]
}

// ParseChangeType returns the action that one of ARM's change types stands for. It is Unknown for any other text.
func ParseChangeType(text string) Action {
	if text == deployType {
		return Update
	}
	for action, spelling := range changeTypes {
		if spelling == text {
			return action
		}
	}
	return Unknown
}

// Diff returns the part of the change that the what-ifs of deployments and of stacks have in common.
func (c Change) Diff() arm.ResourceDiff {
	return arm.ResourceDiff{SymbolicName: c.Affected.Symbol, Before: c.Before, After: c.After, Delta: c.Delta, Reason: c.Detail, Undo: c.Undo}
}

// Wire returns the resource as the API of deployments lists it.
func (a Affected) Wire() arm.DeploymentResource {
	out := arm.DeploymentResource{ID: a.ID, Unverified: a.Unverified, Note: a.Note, Error: a.Error.Wire()}
	if a.Scope == nil {
		return out
	}
	out.Scope, out.ResourceType, out.APIVersion, out.Identifiers = (*arm.Scope)(a.Scope), a.Type, a.APIVersion, a.Identifiers
	out.Extension = &arm.ResourceExtension{Name: a.Extension, Version: a.Version}
	if a.Identity != nil {
		out.Extension.ConfigID = a.Identity.ConfigID
	}
	return out
}
