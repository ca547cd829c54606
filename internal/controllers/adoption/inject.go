package adoption

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/connection"
)

var errAltered = errors.New("a mutating admission policy or webhook changes or removes them; " +
	"configure it to leave the CONNECTION_ variables and the annotation " + connection.HashAnnotation + " unchanged")

// missedHoldMessage explains why a workload was running without its connection data.
func (k *workloadKind) missedHoldMessage() string {
	return "This " + k.Kind + "'s rollout was not held (is the admission policy holding.radapp.io installed?), so " +
		"pods may have started without their connection variables."
}

// holdMissedRollout pauses a workload that admission should have paused, if its data cannot be injected yet.
func (p *pass) holdMissedRollout(ctx context.Context) error {
	if !p.plan.missedHold || p.plan.inject || p.current.cannotHold {
		return nil
	}
	if err := p.hold(ctx); err != nil {
		return p.reportFailure(ctx, "cannot hold the rollout", err)
	}
	p.event(corev1.EventTypeWarning, reasonHeldLate, p.r.kind.missedHoldMessage()+" It is now held until they are injected")
	return nil
}

// hold pauses the workload as admission does.
func (p *pass) hold(ctx context.Context) error {
	if err := p.refresh(ctx); err != nil {
		return err
	}
	if p.current.pause != notPaused {
		return errStale
	}
	return p.patchPause(ctx, holdOps(nil, p.current)...)
}

// applyTemplate makes the pod template refer to the connection Secret.
func (p *pass) applyTemplate(ctx context.Context) error {
	if !p.plan.inject {
		return nil
	}
	var err error
	switch {
	case p.plan.outdated:
		p.session.secretsRetired = false
		err = p.writeVariables(ctx)
	case len(p.injection.Overridden) > 0:
		err = p.dropFieldOwnership(ctx) // While the controller co-owns an overridden entry, its user cannot remove it.
	}
	if err == nil && p.current.held() {
		err = p.matchOrphans(ctx)
	}
	replacesNoPod := p.current.held() || p.current.pause == pausedByUser
	if err == nil && replacesNoPod { // Reordering alone must never restart pods.
		err = p.jsonPatch(ctx, p.injection.reorder(p.current))
	}
	if err != nil {
		return p.reportFailure(ctx, "cannot set the connection variables", err)
	}
	if p.plan.outdated && p.plan.missedHold {
		p.event(corev1.EventTypeWarning, reasonHeldLate, p.r.kind.missedHoldMessage()+" The variables have now been injected")
	}
	if names := p.injection.misordered(p.current); len(names) > 0 {
		p.report.warn(radapp.ConditionVariablesNotExpanded, "variables of container "+strings.Join(names, ", ")+
			" refer to connection variables that are listed after them, "+
			"which Kubernetes does not expand; the next rollout corrects the order (kubectl rollout restart)")
	}
	return nil
}

// writeVariables gives the pod template exactly the variables of the injection.
func (p *pass) writeVariables(ctx context.Context) error {
	inj := p.injection
	if w := p.current; w.pause == notPaused && !w.held() && !w.cannotHold && !w.bypassesHold() && len(inj.misordered(w)) > 0 {
		// Adding and ordering are two writes, and must be one rollout.
		if err := p.hold(ctx); err != nil {
			return err
		}
	}
	// Copied variables are recognised by the hash that the apply replaces, so first remove those that it does
	// not overwrite. A copy without connections retains them.
	copied := removeEnv(p.current, func(container string, e corev1.EnvVar) bool {
		return inj.Hash != "" && isCopied(p.key.Name, p.current.template, e) && !slices.Contains(inj.Variables[container], e.Name)
	})
	if err := p.jsonPatch(ctx, copied); err != nil {
		return err
	}
	env := containerEnv{}
	for container, names := range inj.Variables {
		for _, name := range names {
			env.add(container, name, inj.source(name))
		}
	}
	if err := p.writeSpec(func() error { return p.apply(ctx, inj.Hash, env, inj.Label) }); err != nil {
		return err
	}
	if err := p.jsonPatch(ctx, removeLeftovers(p.current, inj)); err != nil {
		return err
	}
	if !inj.appliedTo(p.key.Name, p.current.template) {
		return errAltered
	}
	return nil
}

// apply writes an [applySet]. It forces ownership, because other tools come to own injected variables by copying a
// template. The set never contains the user's variables.
func (p *pass) apply(ctx context.Context, hash string, env containerEnv, label bool) error {
	p.skipStatusUpdates(ctx)
	if err := p.dropFieldOwnership(ctx); err != nil {
		return err
	}
	return p.patch(ctx, types.ApplyPatchType, applySet(p.current, hash, env, label), client.ForceOwnership)
}

// dropFieldOwnership removes variables that the user has overridden from the controller's managedFields. Otherwise
// the next apply, which omits them, would delete the user's values.
func (p *pass) dropFieldOwnership(ctx context.Context) error {
	if len(p.current.userVariables) == 0 {
		return nil
	}
	if err := p.refresh(ctx); err != nil {
		return err
	}
	var ops []op
	for i, m := range p.current.ManagedFields {
		if m.Manager != FieldManager {
			continue
		}
		owned := appliedFields(m)
		if rest := withoutUserVariables(p.current, owned); !rest.Equals(owned) {
			raw, err := rest.ToJSON()
			if err != nil {
				return err
			}
			ops = append(ops, op{Op: "replace", Path: metadataPath.pointer("managedFields", i, "fieldsV1"), Value: json.RawMessage(raw)})
		}
	}
	return p.jsonPatch(ctx, ops)
}
