package plan

// This file tells an approver which workloads read the Secret of a plan's Recipe. No resource connects them to it, so no preview has them.
// They are looked up whenever the plan is shown, and neither make it destructive nor stale.

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// recipeTimeout is short, because a plan is valid without its readers.
const recipeTimeout = 3 * time.Second

// recipeSecret names the Secret of a Recipe, and its keys if they are known.
type recipeSecret struct {
	Recipe core.Owner `json:"recipe"`
	radapp.SecretStatus
}

// noteSecret gives a new plan that waits for approval the Secret of its Recipe, because a deleted Recipe may go before the decision.
func (s *Service) noteSecret(ctx context.Context, r *record, owner core.Owner) {
	if r.State != arm.PlanWaiting || r.content.DuringOutage {
		return
	}

	var err error
	if r.content.Secret, err = s.secretOf(ctx, r.target(), owner); err != nil {
		s.o.Log.Debug("a plan will not name the readers of a Recipe's Secret", "target", r.Target, "error", err.Error())
	}
}

// secretOf returns the Secret of a resource's Recipe, or nil if it has none. If owner is zero, the stored one counts.
func (s *Service) secretOf(ctx context.Context, id core.ID, owner core.Owner) (*recipeSecret, error) {
	if owner.IsZero() {
		stored, _, err := s.o.Store.Get(ctx, id)
		if err != nil {
			return nil, err
		}
		owner = stored.Owner
	}
	if owner.Kind != "Recipe" {
		return nil, nil
	}

	ctx, cancel := context.WithTimeout(ctx, recipeTimeout)
	defer cancel()
	target, err := s.o.Connect(ctx, owner.Cluster)
	if err != nil {
		return nil, err
	}
	recipe, err := target.Inspect(ctx, schema.GroupKind{Group: radapp.GroupVersion.Group, Kind: owner.Kind}, owner.Namespace, owner.Name)
	if err != nil {
		return nil, err
	}

	name := cmp.Or(core.StringAt(recipe.Object, "status", "secret", "name"), core.StringAt(recipe.Object, "spec", "secretName"))
	if name == "" {
		return nil, nil
	}
	keys, _, _ := unstructured.NestedStringSlice(recipe.Object, "status", "secret", "keys") // The cluster has validated them.
	return &recipeSecret{owner, radapp.SecretStatus{Name: name, Keys: keys}}, nil
}

// readerEffects returns what [arm.Plan].Effects says about the readers, for a plan whose content is open.
func (s *Service) readerEffects(ctx context.Context, r *record) []string {
	if r.State != arm.PlanWaiting || r.content.Secret == nil {
		return nil
	}

	readers := "the workloads that read the Secret of " + titleOf(r.target())
	names, err := s.o.Readers(ctx, r.target(), r.content.Secret.Recipe, r.content.Secret.SecretStatus)
	if err != nil {
		return []string{fmt.Sprintf("may affect %s, which are unknown: %s", readers, core.AsError(err).Message)}
	}
	if len(names) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("affects %s: %s", readers, firstNames(names))}
}
