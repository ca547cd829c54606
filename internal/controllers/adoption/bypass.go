package adoption

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/api/radapp"
)

// The label radapp.io/bypass-hold is the way around holding in an emergency. The controller may be running while the API server cannot
// reach its webhook, so it leaves the label in place for one change.

// maxBypass is how long an unused label stays.
const maxBypass = 10 * time.Minute

// bypassState is what a session knows about the label.
type bypassState struct {
	// template identifies the user's pod template in the last pass.
	template string
	// since is when the label was set. It is zero without the label.
	since time.Time
	// unchecked means that the template has passed with the label, and that no skipped approval has been reported for it.
	unchecked bool
}

// bypassesHold mirrors the match condition of the policy bypass-hold.radapp.io. A pod template without its variables is held regardless.
func (w *Snapshot) bypassesHold() bool {
	return w.Labels[radapp.LabelBypassHold] == "true" && len(w.secrets) > 0
}

// followBypass reports the label, and removes it after the next change of the pod template or after [maxBypass].
func (p *pass) followBypass(ctx context.Context) error {
	w, b := p.current, &p.session.bypass
	template := radapp.ObservedHash(nil, usersTemplate(w.Name, w.template))
	changed := template != b.template
	if b.template == "" { // After a start, only the status knows the earlier template.
		changed = parseStatus(w).ObservedHash != w.observedHash
	}

	if w.bypassesHold() {
		if err := p.honourBypass(ctx); err != nil {
			return p.reportFailure(ctx, "cannot end the hold", err)
		}
		if remaining := maxBypass - p.r.now().Sub(b.since); remaining > 0 && !changed {
			b.template = template
			p.report.requeueWithin(remaining)
			return nil
		}
	}

	if _, labeled := p.current.Labels[radapp.LabelBypassHold]; labeled {
		if err := p.jsonPatch(ctx, []op{{Op: "remove", Path: metadataPath.pointer("labels", radapp.LabelBypassHold)}}); err != nil {
			return p.reportFailure(ctx, "cannot remove the label "+radapp.LabelBypassHold, err)
		}
		p.event(corev1.EventTypeNormal, reasonBypassEnded, "the label "+radapp.LabelBypassHold+" was removed, so rollouts are held again")
	}

	if changed {
		b.unchecked = w.bypassesHold()
	}
	b.template, b.since = template, time.Time{}
	return nil
}

// honourBypass reports a new label. It also ends a hold as the policy does, because the webhook never sees a workload with the label.
func (p *pass) honourBypass(ctx context.Context) error {
	if err := p.refresh(ctx); err != nil {
		return err
	}
	if !p.current.bypassesHold() {
		return errStale
	}

	if b := &p.session.bypass; b.since.IsZero() {
		b.since, b.unchecked = p.r.now(), !p.current.reportedReady()
		if set := lastWrite(writersOf(p.current, fieldPath{"metadata", "labels", radapp.LabelBypassHold})); !set.IsZero() && set.Before(b.since) {
			b.since = set
		}
		p.event(corev1.EventTypeWarning, radapp.EventHoldBypassed, "the label "+radapp.LabelBypassHold+" was set, which ends a hold and "+
			"lets the next change within ten minutes roll out with the connection data that the pod template has")
	}
	if !p.current.held() {
		return nil
	}
	return p.endHold(ctx)
}

// reportSkippedApproval sends an event if a template that has passed with the label would have waited for an approval.
func (p *pass) reportSkippedApproval(context.Context) error {
	b, reason := &p.session.bypass, p.decision.reason
	unapproved := reason == radapp.ReasonWaitingForApproval || reason == radapp.ReasonPlanRejected ||
		slices.ContainsFunc(p.recipes, recipeView.lacksApproval)

	switch {
	case !b.unchecked, p.current.held():
	case unapproved:
		p.event(corev1.EventTypeWarning, radapp.EventApprovalSkipped,
			"the label "+radapp.LabelBypassHold+" has let the pod template roll out without approval of its change or its Recipe's")
		b.unchecked = false
	case p.decision.action == actionRelease && p.report.ready() && !p.report.withoutServer:
		b.unchecked = false
	}
	return nil
}
