package resource

import (
	"context"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/budget"
)

// DecodedBytes estimates the memory of a resource whose properties and status are decoded.
func DecodedBytes(r core.Resource) int { return budget.OfJSON(r.Properties) + budget.OfJSON(r.Status) }

// NeedToDecode asks the budget of ctx for the memory with which a stored resource is decoded.
func NeedToDecode(ctx context.Context, r core.Resource) error {
	if n := DecodedBytes(r); n > budget.SmallAnswer {
		return budget.From(ctx).Need(n)
	}
	return nil
}

// ReadToDecode reads a resource that the caller is going to decode.
func (p *Provider) ReadToDecode(ctx context.Context, id core.ID) (core.Resource, *core.Operation, error) {
	r, live, err := p.Store.Get(ctx, id)
	if err == nil {
		err = NeedToDecode(ctx, r)
	}
	return r, live, err
}
