package diagnose

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

// addRollout adds the unfinished rollout that has changed the resource nearest to the root cause of a chain, if one has.
func (q *inquiry) addRollout(ctx context.Context, e *arm.Explanation, first *link) {
	var r *arm.Resource
	for l := first; l.failing(); l = l.cause {
		if l.resource != nil && mayHaveRecipe(l.resource) {
			r = l.resource
		}
	}
	if r == nil {
		return
	}

	var err error
	if e.Rollout, err = q.askForRollout(ctx, r.ID); err != nil {
		q.skip("the rollout of its recipe: " + err.Error())
	}
	if e.Rollout != nil && first.root().rollout == nil { // Otherwise the delegate has reported it.
		strands := core.State(core.StringAt(r.Properties, "provisioningState")) != core.StateSucceeded
		next := withUndo(advice{e.NextStep, e.Commands}, *e.Rollout, r.Name, strands)
		e.NextStep, e.Commands = next.text, next.commands
	}
}

// mayHaveRecipe reports whether a resource is in an environment and is no adopted workload. It shows its recipe only after its first run.
func mayHaveRecipe(r *arm.Resource) bool {
	return core.StringAt(r.Properties, "environment") != "" && (r.Owner == nil || workload.KindNamed(r.Owner.Kind) == nil)
}

func (q *inquiry) askForRollout(ctx context.Context, resource string) (*arm.RolloutRef, error) {
	id, err := core.ParseID(resource)
	switch {
	case err != nil:
		return nil, err
	case q.Rollout != nil:
		return read(ctx, q, "rollout "+id.Key(), func(ctx context.Context) (*arm.RolloutRef, error) { return q.Rollout(ctx, id) })
	case q.Delegate == nil:
		return nil, nil
	}

	e, err := q.askDelegate(ctx, id)
	return e.Rollout, err
}

// withUndo returns a next step that also names the rollout of a resource and its undo. The undo comes first if the rollout has stranded the
// resource, because it is then the shortest way back.
func withUndo(next advice, r arm.RolloutRef, resource string, strands bool) advice {
	recipeSet, _ := core.ParseID(r.RecipeSet) // The server has written it.
	kind, flag := "environment", "--environment"
	if !core.IsEnvironment(recipeSet.Type()) {
		kind, flag = "recipe pack", "--pack"
	}
	undo := fmt.Sprintf("radial recipe rollout undo %s --resource-type %s %s %s", r.Name, r.ResourceType, flag, recipeSet.Name())
	step := fmt.Sprintf("the unfinished rollout of recipe %q in %s %s has changed %s, and an Owner of that %[2]s undoes it with `%[5]s`.",
		r.Name, kind, recipeSet.Name(), resource, undo)

	switch other := strings.TrimSuffix(next.text, "."); {
	case other == "":
		return advice{step, []string{undo}}
	case strands:
		return advice{step + " To keep the change, " + other + ".", slices.Concat([]string{undo}, next.commands)}
	default:
		return advice{other + ". Note that " + step, slices.Concat(next.commands, []string{undo})}
	}
}
