package terraform

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/tfstate"
)

// A destroy begins with what depends on a resource, such as its Secret, and would so cut off a database that AWS then refuses to delete.
// A deletion therefore looks for the protection first. It plans for that, because the state may be older than the protection.

// protectionAttributes are the names under which the resources of the provider aws have their protection from deletion.
var protectionAttributes = []string{
	"deletion_protection", "deletion_protection_enabled", "enable_deletion_protection", "disable_api_termination",
}

// protectionOf returns whether a resource is protected, and whether it has such a setting at all.
func protectionOf(resourceType string, attributes object) (protected, settable bool) {
	for _, name := range protectionAttributes {
		if value, has := attributes[name]; has && strings.HasPrefix(resourceType, "aws_") {
			return value == true, true
		}
	}
	return false, false
}

// mayBeProtected reports whether a state has a resource that AWS can protect.
func mayBeProtected(state []byte) bool {
	content, _ := tfstate.Parse(state) // The destroy reports an unreadable state.
	for _, r := range content.Resources {
		for _, instance := range r.Instances {
			var attributes object
			_ = json.Unmarshal(instance.Attributes, &attributes)
			if _, settable := protectionOf(r.Type, attributes); settable && r.Mode == "managed" {
				return true
			}
		}
	}
	return false
}

// protectedResources returns the addresses of what a plan would destroy, but AWS protects.
func protectedResources(plan []byte) (addresses []string) {
	for _, r := range existingResources(plan) {
		if protected, _ := protectionOf(r.Type, r.Change.Before); protected && slices.Contains(r.Change.Actions, "delete") {
			address := strings.TrimPrefix(r.Address, modulePrefix)
			if arn := core.StringAt(r.Change.Before, "arn"); arn != "" && !isFlagged(r.Change.BeforeSensitive, "/arn") {
				address += " (" + arn + ")"
			}
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// checkUnprotected refuses a destroy that could not finish.
func (w *workspace) checkUnprotected(ctx context.Context) error {
	if !mayBeProtected(w.state.State()) {
		return nil
	}
	plan, err := w.planOnce(ctx, core.CodeRecipeDeletion, "-destroy")
	if err != nil {
		return err
	}

	if protected := protectedResources(plan); len(protected) > 0 {
		return core.Errorf(core.CodeDeletionProtected, "%s: AWS protects %s from deletion, so nothing of the module was deleted. "+
			"Have an administrator turn that protection off, and then repeat the deletion", w.Recipe, w.clean(ctx, strings.Join(protected, ", ")))
	}
	return nil
}
