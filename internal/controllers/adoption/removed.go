package adoption

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/pairing"
)

// While the resource of a deleted Recipe waits for approval, the Recipe's record replaces it, so its workloads restart and roll out.

// findRemoved returns the record of the last Recipe with a name, or nil. A later namespace of the same name has none.
func (r *Reconciler) findRemoved(ctx context.Context, key types.NamespacedName) (*radapp.Recipe, error) {
	all, err := r.Removed.Named(ctx, key)
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, nil
	}

	last := all[len(all)-1]
	uid, err := pairing.NamespaceUID(ctx, r.Reader, key.Namespace)
	if err != nil {
		return nil, err
	}
	if uid != "" && uid != last.NamespaceUID {
		return nil, nil
	}
	return last.Recipe.DeepCopy(), nil
}

func (p *pass) warnIfRemoved(v recipeView) {
	if v.removed {
		p.report.warn(radapp.ReasonDeletionPending, fmt.Sprintf("connection %s: Recipe %s was deleted, and its resource stays only "+
			"until that is approved; create the Recipe again, or remove the connection", v.Name, v.Recipe))
	}
}

// endsOfRemoved requeues the workloads that connect to a deleted Recipe when its resource is deleted or taken back.
func (r *Reconciler) endsOfRemoved() source.Source {
	return source.Func(func(ctx context.Context, q pairing.Queue) error {
		r.Removed.OnRemove(func(recipe *radapp.Recipe) {
			r.deliveries().evict(recipe.UID)
			for _, request := range r.connectedTo(ctx, recipe) {
				q.Add(request)
			}
		})
		return nil
	})
}
