package adoption

import (
	"context"
	"fmt"
	"slices"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// A new version of Radial may accept a Recipe that the earlier one has refused, such as one with a smaller volume. The upgrade would then
// start a release that failed long ago. So such a hold lasts until somebody changes the workload or that Recipe.

// holdVersion is the value of [radapp.DeploymentStatus.HoldVersion]. Raise it in a version that accepts more Recipes than the last.
const holdVersion = 1

// upgradeHold is a hold that has begun before an upgrade.
type upgradeHold struct {
	// observedHash identifies the workload that was held.
	observedHash string
	// blockedBy is what the earlier version has reported. The first pass turns it into failed, which has versions of Recipes' specs.
	blockedBy []radapp.BlockingRecipe
	failed    []string
}

func upgradeHoldOf(status workloadStatus) upgradeHold {
	h := upgradeHold{observedHash: status.ObservedHash, failed: status.HeldBeforeUpgrade}
	if status.HoldVersion < holdVersion {
		h.blockedBy = status.BlockedBy
	}
	return h
}

// remaining returns what is left of the hold with the present workload and Recipes.
func (h upgradeHold) remaining(w *Snapshot, recipes []recipeView) upgradeHold {
	if !w.held() || w.observedHash != h.observedHash || w.Annotations[radapp.AnnotationResumeAfterUpgrade] == "true" {
		return upgradeHold{}
	}

	next := upgradeHold{observedHash: h.observedHash}
	for _, v := range recipes {
		if v.recipe == nil {
			continue
		}

		version := fmt.Sprintf("%s/%d", v.recipe.UID, v.recipe.Generation)
		blocking := radapp.BlockingRecipe{Connection: v.Name, Recipe: v.key.String(), Reason: radapp.ReasonRecipeNotReady}
		if slices.Contains(h.failed, version) || (slices.Contains(h.blockedBy, blocking) && upgradeMayMend(v.recipe)) {
			next.failed = append(next.failed, version)
		}
	}
	return next
}

// upgradeMayMend reports false for a Recipe that is merely running, or that waits for something such as an approval or an environment.
func upgradeMayMend(r *radapp.Recipe) bool {
	switch recipeReason(r) {
	case radapp.ReasonInvalidSpec, radapp.ReasonProvisioningFailed:
		return true
	case radapp.ReasonReady: // The Recipe's controller may have retried it first.
		return true
	case radapp.ReasonServerUnavailable: // The upgrade restarts the server, which hides the reason.
		p := r.Status.Pairing
		return p != nil && p.Failure != nil && core.Code(p.Failure.Code) != core.CodeRecipeNotFound
	}
	return false
}

// readUpgradeHold finds out whether the rollout is still the one that an earlier version has held.
func (p *pass) readUpgradeHold(context.Context) error {
	w, s := p.current, p.session
	s.upgrade = s.upgrade.remaining(w, p.recipes)
	if len(s.upgrade.failed) > 0 {
		p.facts.resumeCommand = fmt.Sprintf("kubectl -n %s annotate --overwrite %s/%s %s=true",
			w.Namespace, w.kind.row.Singular(), w.Name, radapp.AnnotationResumeAfterUpgrade)
	}
	return nil
}

// record adds the hold to a status, and marks any other wait for Recipes as one of this version.
func (h upgradeHold) record(status *workloadStatus) {
	if len(status.BlockedBy) > 0 {
		status.HoldVersion = holdVersion
	}
	if status.ObservedHash == h.observedHash {
		status.HeldBeforeUpgrade = h.failed
	}
}
