package deployment

import (
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/store"
)

// inventoryPage is the number of rows that one read of all inventories asks for.
const inventoryPage = 500

// Inventories returns the search for what stacks and resources have made below a parent in Azure, which cannot list the children of a
// resource itself. It reads the IDs in all inventories once for each cache.
func Inventories(rows store.Reader) extension.Inventories {
	return func(ctx context.Context, cache *extension.RunCache, parent core.ID) (refs []extension.Ref, _ error) {
		owners, err := extension.Once(ctx, cache, struct{}{}, func() (map[string][]core.ID, error) { return ownersByParent(ctx, rows) })
		if err != nil || len(owners[parent.Key()]) == 0 {
			return nil, err
		}
		inventories, err := rows.OutputsOf(ctx, owners[parent.Key()])
		for _, outputs := range inventories {
			for _, o := range outputs {
				if !o.Managed || !strings.HasPrefix(o.ID.Key(), parent.Key()+"/") {
					continue
				}
				// An entry that is only planned shows nothing, because anybody can declare any ID.
				if h, err := applier.ReadHandle(o); err == nil && azureid.IsScope(h.Scope) && h.Ref.UID != "" {
					refs = append(refs, h.Ref)
				}
			}
		}
		return refs, err
	}
}

// ownersByParent returns the owners that manage something below each parent in Azure, by the key of its ID.
func ownersByParent(ctx context.Context, rows store.Reader) (owners map[string][]core.ID, err error) {
	owners = map[string][]core.ID{}
	visit := func(r core.Resource, outputs []core.Output) error {
		for _, o := range outputs {
			armID, _ := azureid.ARMID(o.ID)
			for _, parent := range azureid.Parents(armID) {
				if key := parent.Key(); o.Managed && !slices.ContainsFunc(owners[key], r.ID.Equal) {
					owners[key] = append(owners[key], r.ID)
				}
			}
		}
		return nil
	}
	return owners, store.VisitAll(ctx, rows, store.Query{Fields: store.ShownFields, Limit: inventoryPage}, visit)
}
