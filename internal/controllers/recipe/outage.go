package recipe

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client/recipespec"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
)

// An outage of the server does not affect a provisioned resource. So a Recipe is Ready without the server if it asks for what it, or the
// hook before it, already had. The controller also passes on a new password of an existing resource, for which no recipe has to run.

// finishWithoutServer is [pass.finish] for a reconcile that the server has not answered.
func (p *pass) finishWithoutServer(ctx context.Context, outage error) (reconcile.Result, error) {
	if p.wasReady() {
		p.recipe.Status = *p.before.Status.DeepCopy()
		p.reportPause(outage)
	}

	err := p.reconcileWithoutServer(ctx, outage)
	if err != nil && !errors.As(err, new(*waitingError)) && !errors.As(err, new(*stalledError)) {
		return reconcile.Result{}, err
	}
	p.setConditions(err)

	// The Waker logs an outage once and requeues when it is over. The timer covers outages that do not break the change stream.
	return reconcile.Result{RequeueAfter: p.r.nextOutageDelay(p.recipe.UID)}, p.writeStatus(ctx)
}

// reconcileWithoutServer returns nil if the Recipe is Ready.
func (p *pass) reconcileWithoutServer(ctx context.Context, outage error) error {
	unavailable := core.IsCode(outage, core.CodeUnavailable) // Otherwise the server has rejected the controller's credential.
	readyByStatus := p.wasReady() || (unavailable && p.hasReturnedToReadySpec())
	wait := &waitingError{reason: radapp.ReasonServerUnavailable, message: core.AsError(outage).Message, failed: !unavailable}

	c := p.checkpoint
	applies := c != nil && c.Spec == specHash(p.recipe.Spec) && (readyByStatus || !c.Stale)
	if applies && unavailable && p.recipe.DeletionTimestamp.IsZero() {
		owner, err := p.checkpointOwner(ctx)
		if err != nil {
			return err
		}
		if owner.UID == c.Owner.UID {
			return p.continueFromCheckpoint(ctx, wait)
		}
	}

	if readyByStatus {
		return nil
	}

	// An outage lifts no wait for an approval or a consent, on which rollbacks and CronJobs depend.
	last := meta.FindStatusCondition(p.before.Status.Conditions, radapp.ConditionReady)
	lasting := []string{radapp.ReasonWaitingForApproval, radapp.ReasonPlanRejected, radapp.ReasonDataLossRefused}
	if last != nil && last.ObservedGeneration == p.recipe.Generation && slices.Contains(lasting, last.Reason) {
		return &waitingError{reason: last.Reason, message: last.Message}
	}
	return wait
}

// continueFromCheckpoint returns wait if the Recipe's Secrets have a change that needs the server.
func (p *pass) continueFromCheckpoint(ctx context.Context, wait *waitingError) error {
	if _, err := p.readSources(ctx); err != nil {
		return err
	}
	if !p.matchesCheckpoint() {
		return p.waitWithChangedSources(wait)
	}

	meta.RemoveStatusCondition(&p.recipe.Status.Conditions, radapp.ConditionValuesPending)
	if p.recipe.Spec.ValuesFrom == nil {
		return nil
	}
	return p.deliverPasswords(ctx)
}

// waitWithChangedSources reports that a change in the Recipe's Secrets waits for the server.
func (p *pass) waitWithChangedSources(wait *waitingError) error {
	var names []string
	_, sources := sourcesOf(p.recipe.Spec)
	for _, from := range sources {
		names = append(names, from.SecretName)
	}
	change := "a change in Secret " + strings.Join(slices.Compact(names), " or ")

	if p.recipe.Spec.ValuesFrom != nil {
		p.putCondition(metav1.Condition{
			Type: radapp.ConditionValuesPending, Status: metav1.ConditionTrue, Reason: radapp.ConditionValuesPending,
			Message: change + " may name another database, so rollouts wait until it is applied or undone",
		})
	}
	wait.message = change + " waits for the server, so workloads keep the last known good connection data: " + wait.message
	return wait
}

// deliverPasswords writes new passwords to the checkpoint and to the Recipe's Secret. Connected workloads read the checkpoint whenever
// the message of the condition changes.
func (p *pass) deliverPasswords(ctx context.Context) error {
	c := *p.checkpoint
	if !reflect.DeepEqual(c.Source, p.sourceValues) {
		c.Source = p.sourceValues
		c.Unconfirmed++
	}
	if c.Unconfirmed == 0 {
		return nil
	}
	if err := p.writeCheckpoint(ctx, c); err != nil {
		return &waitingError{reason: radapp.ReasonSecretFailed, message: "a new password waits for the server: " + err.Error(), failed: true}
	}

	p.setWarning(ctx, radapp.ConditionPasswordUnconfirmed, radapp.ReasonServerUnavailable, fmt.Sprintf(
		"workloads get the new password in Secret %s, which the Radial server has yet to accept (change %d without it)",
		p.recipe.Spec.ValuesFrom.SecretName, c.Unconfirmed))
	if p.recipe.Spec.SecretName == "" {
		return nil
	}

	chosen, err := recipespec.ParseSecretKeys(p.recipe.Spec)
	if err != nil {
		return invalidSecretKeys(err)
	}
	data, err := composeSecret(chosen, connection.Values(nil, c.Values, c.Source))
	if err != nil {
		return err
	}
	return p.writeSecret(ctx, p.recipe.Spec.SecretName, data)
}

// mayGoWithoutServer reports whether a deleted Recipe is a hook that leaves nothing urgent to the server. Its resource, if it has one,
// has the policy Retain, and no consent that must end with the Recipe.
func (p *pass) mayGoWithoutServer() bool {
	if p.recipe.DeletionTimestamp.IsZero() || !isRetainedHook(p.recipe) || len(p.record.Previous) > 0 {
		return false
	}
	c := p.checkpoint
	wasReadyAsHook := c != nil && !c.Stale && c.Owner.Kind != Kind && c.Spec == specHash(p.recipe.Spec)
	return p.record.Resource == "" || (wasReadyAsHook && len(p.recipe.Spec.AllowedNamespaces) == 0)
}

// releaseHook lets a deleted hook go, because its tool creates the next one only then. The server hears of it when it is back.
func (p *pass) releaseHook(ctx context.Context) error {
	if err := p.removeSecrets(ctx); err != nil {
		return err
	}
	if p.record.Resource != "" {
		p.r.deletedHooks.add(kube.ObjectKeyFromObject(p.recipe), p.recipe.DeepCopy())
	}
	return p.removeFinalizer(ctx)
}
