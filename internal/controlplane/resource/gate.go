package resource

import (
	"context"
	"maps"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// Gate decides whether a change may be committed. Every write, deletion and refresh of a [Provider] passes it. It calls commit at
// most once, and may first give the change's operation another ID. Package plan implements it.
type Gate func(ctx context.Context, c Pending, commit func() error) error

// Pending is a change that has passed all other checks. It has either a Write or a Delete.
type Pending struct {
	// Kind is that of its operation. A change that needs no operation has the kind that one would have.
	Kind core.OperationKind
	// Stored is zero for a new resource. Live is the operation in progress on it, or nil.
	Stored core.Resource
	Live   *core.Operation
	Write  *store.Write
	Delete *store.Delete
	// Nested means that a running operation makes the change.
	Nested bool
}

// Operation returns the operation that the change starts, or nil.
func (c Pending) Operation() *core.Operation {
	if c.Write != nil {
		return c.Write.Operation
	}
	return c.Delete.Operation
}

// Row returns the change as a row of a [Draft].
func (c Pending) Row() DraftRow {
	row := DraftRow{Resource: c.Stored, Deleted: true}
	if c.Write != nil {
		row = DraftRow{Resource: c.Write.Resource, Uses: targetsOf(c.Write.Edges)}
	}
	if op := c.Operation(); op != nil {
		row.Pending, row.Kind = op.Verb, op.Kind
	}
	return row
}

// commit stores a change if the gate allows it.
func (p *Provider) commit(ctx context.Context, c Pending) (r core.Resource, err error) {
	commit := func() (err error) {
		switch {
		case c.Delete != nil:
			r, err = p.opts.Store.AcceptDelete(ctx, *c.Delete)
		case c.Write.StatusOnly:
			r, err = p.opts.Store.Accept(withoutQuota(ctx), *c.Write)
		default:
			r, err = p.opts.Sealer.Accept(ctx, p.opts.Store, *c.Write)
		}
		return err
	}
	if p.opts.Gate == nil {
		err = commit()
	} else {
		err = p.opts.Gate(ctx, c, commit)
	}
	if core.IsCode(err, core.CodeConflict) && p.interrupt(ctx, c) {
		return r, core.Errorf(store.CodeChanged, "a refresh changed %s", c.Stored.ID)
	}
	return r, err
}

// Fields returns what was requested for a resource, by the names of its properties, tags and other fields. The values are in
// plaintext, because equal values differ when they are sealed. They must never be stored or shown.
func (p *Provider) Fields(ctx context.Context, r core.Resource) map[string]any {
	fields := map[string]any{"location": r.Location, "application": r.Application.Key(), "environment": r.Environment.Key()}
	opened, _ := p.withOpenParameters(ctx, r) // An unreadable value is compared as it is stored.
	tv := p.storedVersion(r, nil)
	props, _ := p.readableProperties(opened, tv)
	for name, v := range props {
		fields["properties."+name] = normalizeNumbers(v)
	}
	for name, v := range r.Tags {
		if fields["tags."+name] = v; name == radapp.TagRetained {
			fields["tags."+name] = true // Its value is the time of the request.
		}
	}
	if status, _ := ReadStatus(r); status.Existing {
		values, _ := p.secrets(r, tv)
		fields["existing"] = []any{status.ComputedValues, values}
	}
	maps.DeleteFunc(fields, func(_ string, v any) bool { return v == nil })
	return fields
}

// Shown returns a stored or a pending resource as the API shows it, without its outputs.
func (p *Provider) Shown(r core.Resource) (map[string]any, error) {
	wire, err := p.toWireWithOutputs(r, nil, p.storedVersion(r, nil), nil, storedWarning)
	if err != nil {
		return nil, err
	}
	return resourceToObject(wire)
}

// Renders reports whether Radial creates the objects of a resource itself, as for a container.
func (p *Provider) Renders(id core.ID) bool { return p.renders(id) }
