package resolve

import (
	"context"
	"errors"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// ExplainOutline replaces the error of a lookup that has found nothing, if the user may see the outline of what the arguments name. It
// returns any other error unchanged.
func (res *Resolver) ExplainOutline(ctx context.Context, args []string, cause error) error {
	if missing, ok := errors.AsType[Missing](cause); !ok || len(missing.Elsewhere) > 0 {
		return cause
	}
	ref, err := Parse(args...)
	if err != nil {
		return cause
	}

	list, _ := res.API.ClientsByName(ctx, ref.Name) // It is empty after an error, and the cause says more.
	if !slices.ContainsFunc(list.Value, func(r arm.ResourceClients) bool { return r.Outline && ref.Matches(r.ID) }) {
		return cause
	}
	return core.Errorf(core.CodeNotFound, "you may see only the outline of %q, with radial show or in the whole of radial graph: "+
		"anything else needs the role Reader or membership of its team", ref.Name)
}
