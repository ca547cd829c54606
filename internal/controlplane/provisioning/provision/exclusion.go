package provision

import (
	"context"
	"iter"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// reportPageSize and idPageSize limit the pages of whole resources and of ids that a report reads.
const reportPageSize, idPageSize = 200, 2000

// Exclusion reports whether a report leaves a resource out. If it is nil, the report has all.
type Exclusion func(core.ID) bool

// Remaining iterates over the resources that a query selects. It reads only the ids of the excluded ones.
func (isExcluded Exclusion) Remaining(ctx context.Context, from store.Reader, q store.Query) iter.Seq2[core.Resource, error] {
	if isExcluded == nil {
		q.Limit = reportPageSize
		return store.All(ctx, from, q)
	}

	q.Limit, q.Fields = idPageSize, store.OnlyID
	return func(yield func(core.Resource, error) bool) {
		for listed, err := range store.All(ctx, from, q) {
			if err != nil {
				yield(core.Resource{}, err)
				return
			}
			if isExcluded(listed.ID) {
				continue
			}

			r, _, err := from.Get(ctx, listed.ID)
			if core.IsCode(err, core.CodeNotFound) { // It has just been deleted.
				continue
			}
			if !yield(r, err) {
				return
			}
		}
	}
}
