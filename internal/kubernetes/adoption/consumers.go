package adoption

import (
	"cmp"
	"context"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/radial-project/radial/api/radapp"
	radial "github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/kubernetes/pairing"
)

// OutdatedWorkload names a workload that connects to a Recipe and may still have pods with earlier connection data.
// It returns "" if there is none. Namespaces that the Recipe does not allow cannot delay it and are ignored.
// A delayed Recipe is requeued when one of its workloads changes.
func (r *Reconciler) OutdatedWorkload(ctx context.Context, recipe *radapp.Recipe) (string, error) {
	key, err := r.hashKey(ctx)
	if err != nil {
		return "", err
	}
	r.waitingRecipes.Store(client.ObjectKeyFromObject(recipe), true) // It precedes the check, so that no change is missed.
	for _, kind := range kinds {
		workloads, err := r.consumers(ctx, kind, recipe)
		if err != nil {
			return "", err
		}
		reader := &Reconciler{Client: r.Client, API: r.API, Waker: r.Waker, Cluster: r.Cluster, kind: kind, key: key}
		// Rollouts are checked first, because that needs no request.
		i := slices.IndexFunc(workloads, func(w *Snapshot) bool { return !w.rolledOut() })
		if i < 0 && kind != jobKind {
			i = slices.IndexFunc(workloads, func(w *Snapshot) bool { return !reader.hasCurrentData(ctx, w, recipe) })
		}
		if i >= 0 {
			return kind.Kind + " " + workloads[i].Namespace + "/" + workloads[i].Name, nil
		}
	}
	r.waitingRecipes.Delete(client.ObjectKeyFromObject(recipe))
	return "", nil
}

// notifyRecipes requeues the Recipes that wait for the rollout of a changed workload. It requeues no workloads.
func (r *Reconciler) notifyRecipes(_ context.Context, o client.Object) []reconcile.Request {
	for _, c := range workload.ParseIntent(o.GetAnnotations()).Connections {
		r.notifyRecipe(c.Key(o.GetNamespace()))
	}
	return nil
}

// notifyRecipe requeues a Recipe if it waits for a rollout.
func (r *Reconciler) notifyRecipe(key client.ObjectKey) {
	if _, waiting := cmp.Or(r.parent, r).waitingRecipes.LoadAndDelete(key); waiting {
		r.requeueRecipe(key)
	}
}

func (r *Reconciler) requeueRecipe(key client.ObjectKey) {
	r.Waker.Wake(pairing.Object{Kind: "Recipe", Namespace: key.Namespace, Name: key.Name})
}

// consumers returns the workloads of a kind that may have received a Recipe's data, in a stable order.
func (r *Reconciler) consumers(ctx context.Context, kind *workloadKind, recipe *radapp.Recipe) (all []*Snapshot, err error) {
	// The cache would block on a kind that the controller may not list, and therefore has not adopted.
	if _, cached := r.cachedKinds.Load(kind); !cached {
		if err := r.Reader.List(ctx, kind.newList(), client.Limit(1)); apierrors.IsForbidden(err) {
			return nil, nil
		} else if err != nil {
			return nil, err
		}
	}
	list := kind.newList()
	if err := r.Client.List(ctx, list, client.MatchingFields{indexRecipes: client.ObjectKeyFromObject(recipe).String()}); err != nil {
		return nil, err
	}
	err = meta.EachListItem(list, func(o runtime.Object) error {
		w := observe(o.(client.Object))
		injected := slices.ContainsFunc(workload.ParseIntent(w.Annotations).Connections, func(c workload.Connection) bool {
			return c.Key(w.Namespace) == client.ObjectKeyFromObject(recipe)
		})
		if injected && allows(recipe, w.Namespace) && (w.dataHash != "" || kind == jobKind) {
			all = append(all, w)
		}
		return nil
	})
	slices.SortFunc(all, func(a, b *Snapshot) int { return strings.Compare(string(a.UID), string(b.UID)) })
	return all, err
}

// hasCurrentData reports whether the pod template has the current data of all its connections. It reports false if
// that data cannot be read.
func (r *Reconciler) hasCurrentData(ctx context.Context, w *Snapshot, recipe *radapp.Recipe) bool {
	var cached radapp.Recipe
	if r.Client.Get(ctx, client.ObjectKeyFromObject(recipe), &cached) != nil || cached.Generation != recipe.Generation {
		return false
	}
	ctx = radial.WithNamespace(ctx, core.Namespace{Cluster: r.Cluster, Name: w.Namespace})
	p := &pass{r: r, key: client.ObjectKeyFromObject(w.object), session: &session{}, intent: workload.ParseIntent(w.Annotations), current: w}
	for _, c := range p.intent.Connections {
		v, err := r.findRecipe(ctx, w.Namespace, c)
		if err != nil {
			return false
		}
		p.recipes = append(p.recipes, v)
	}
	return p.planInjection(ctx) == nil && p.injection.Hash == w.dataHash
}

// rolledOut reports whether all pods of a workload have its current template and are available. The pods of a Job
// are never replaced, so a Job must have finished, or not have been released yet.
func (w *Snapshot) rolledOut() bool {
	r := w.kind.row.FromTyped(w.object).Rollout
	return r.AllUpdated && r.AllAvailable() || w.kind == jobKind && w.pause == pausedByHold
}
