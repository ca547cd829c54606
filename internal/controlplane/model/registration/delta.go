package registration

import (
	"cmp"
	"context"
	"maps"
	"reflect"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// This file describes a change of a registration with its old and its new values, for the plan of a rollout.

// ParameterPrefix begins the path of a parameter in [Proposal].Delta. Any other path is the name of a field of the registration.
const ParameterPrefix = "parameters."

// describe sets From, To and Delta, given the stored registration.
func (p *Proposal) describe(stored entry) {
	next := stored
	next.fields = jsonvalue.Clone(stored.fields)
	next.apply(*p)
	next.version.Path = cmp.Or(p.Version, stored.version.Path)
	p.From, p.To = stored.template(), next.template()

	p.Delta = nil
	registered, changed := jsonvalue.Object(stored.fields["parameters"]), jsonvalue.Object(next.fields["parameters"])
	for _, name := range slices.Sorted(maps.Keys(p.Change.Parameters)) {
		c, differs := compare(ParameterPrefix+name, registered[name], changed[name])
		if seal.IsSealed(registered[name]) || p.isSecret(name) {
			c.Before, c.After = mask(c.Before), mask(c.After)
			differs = true // A plan must not tell whether a guess is the secret.
		}
		if differs {
			p.Delta = append(p.Delta, c)
		}
	}

	fields := []string{"deletionPolicy", "lockedParameters", "outputs", "publicParameters", "rules", "secretParameters", "unlockedParameters"}
	for _, field := range fields {
		if c, differs := compare(field, stored.fields[field], next.fields[field]); differs {
			p.Delta = append(p.Delta, c)
		}
	}
}

// compare returns the change between two values, of which nil is one that is not set.
func compare(path string, before, after any) (_ arm.PropertyChange, differs bool) {
	c := arm.PropertyChange{Path: path, Kind: "Modify", Before: jsonvalue.Normalize(before), After: jsonvalue.Normalize(after)}
	switch {
	case c.Before == nil:
		c.Kind = "Create"
	case c.After == nil:
		c.Kind = "Delete"
	}
	return c, !reflect.DeepEqual(c.Before, c.After)
}

func mask(value any) any {
	if value == nil {
		return nil
	}
	return redact.Mark
}

// DescribeUndo gives the proposal that changes no registration the From, To and Delta with which the resources of its recipe's
// rollout return. It leaves them empty if that rollout cannot be read, because that must not prevent its undoing.
func (c Registrations) DescribeUndo(ctx context.Context, p *Proposal) {
	r, err := c.LoadRollout(ctx, p.RecipeSet, p.Change.RecipeRef)
	if err != nil {
		return
	}
	undone, err := c.ProposalOf(r)
	if err != nil {
		return
	}
	stored, err := c.storedRegistration(r.row.Resource, r.RecipeRef)
	if err != nil {
		return
	}

	undone.describe(stored)
	p.From, p.To = undone.To, undone.From
	for _, made := range undone.Delta {
		back, _ := compare(made.Path, made.After, made.Before)
		p.Delta = append(p.Delta, back)
	}
}
