package resource

import (
	"context"
	"slices"

	"github.com/radial-project/radial/internal/controlplane/worker"
	"github.com/radial-project/radial/internal/core"
)

// stalePolicy decides the fate of stale outputs, which an earlier run created and the current recipe does not.
type stalePolicy struct {
	retention
}

// stalePolicyOf returns the policy for one run.
func (c *Controller) stalePolicyOf(ctx context.Context, job *worker.Job) (policy stalePolicy, err error) {
	r := job.Resource
	if !slices.ContainsFunc(job.Outputs, isManaged) || c.provider.opts.Kinds[lower(r.ID.Type())].Renders {
		return policy, nil
	}
	policy.retention, err = c.provider.retentionOf(ctx, r)
	return policy, err
}

// preserves reports whether a stale output must not be deleted by this run.
func (s stalePolicy) preserves(o core.Output) bool {
	return o.Managed && s.reason != ""
}

// record lists in the status the preserved outputs of the inventory that are not current.
func (s stalePolicy) record(status *Status, inventory, current []core.Output) {
	status.Stale = Stale{}
	isCurrent := make(map[string]bool, len(current))
	for _, o := range current {
		isCurrent[o.ID.Key()] = true
	}
	for _, o := range inventory {
		switch {
		case isCurrent[o.ID.Key()] || !s.preserves(o):
		default:
			status.RetainedOutputs, status.RetainedBy = append(status.RetainedOutputs, o.ID.String()), s.recipe
		}
	}
}

// Stale is the part of a [Status] that lists the stale outputs that are still in the inventory.
type Stale struct {
	// RetainedOutputs are preserved by a deletion policy.
	RetainedOutputs []string `json:"retainedOutputs,omitempty"`
	// RetainedBy names the registered recipe with that policy, which still applies after a change of recipe.
	RetainedBy string `json:"retainedBy,omitempty"`
}
