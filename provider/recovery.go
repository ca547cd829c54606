package provider

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/services/rotation"
)

// offerTimeout is how long another provider process may need to write a
// credential that it has journalled into the Secret.
const offerTimeout = time.Minute

// inUse reports whether, according to the operator, instances may still use e.
func (n *session) inUse(e entry) bool {
	oldest := rotation.InUse(n.obj)
	return oldest > 0 && e.Generation >= oldest
}

// revokeTime returns when e may be revoked, or false if its revocation is not scheduled.
func (n *session) revokeTime(e entry) (time.Time, bool) {
	switch {
	case e.State == v1alpha1.CredentialRetiring && !n.inUse(e):
		return e.Since.Add(n.Settings.RotationGrace), true
	case isOffer(e):
		return e.Since.Add(min(offerTimeout, n.Settings.RotationGrace)), true
	}
	return time.Time{}, false
}

// untilNextRevocation limits wait to the time until the next credential is due. Credentials that were already
// due at since are retried with the normal backoff.
func (n *session) untilNextRevocation(wait time.Duration, since time.Time) time.Duration {
	for _, e := range n.obj.Status.Credentials {
		if at, ok := n.revokeTime(e); ok && at.After(since) {
			wait = min(wait, max(at.Sub(n.Now()), time.Millisecond))
		}
	}
	return wait
}

// abandonOffers marks this request's offered credentials as unused, except keep.
// The caller has checked that the Secret holds none of them. Unless the Secret
// is unwritable, a recent offer stays: another process may be about to write it.
func (n *session) abandonOffers(j journal, keep string, unwritable bool) {
	for i, e := range j {
		at, ok := n.revokeTime(e)
		if ok && e.State == v1alpha1.CredentialOffered && e.ID != keep && (unwritable || !n.Now().Before(at)) {
			j[i].State, j[i].Since = v1alpha1.CredentialUnused, v1alpha1.ReportTime(n.Now())
		}
	}
}

// writeFailed gives up earlier offers after the credential with this id could not
// be written to the Secret, so that restarts do not accumulate live keys.
func (n *session) writeFailed(ctx context.Context, j journal, id string, cause error) error {
	if errors.Is(cause, errStale) {
		return cause
	}
	n.abandonOffers(j, id, isRejected(cause))
	return errors.Join(cause, n.writeJournal(ctx, j))
}

// issueFailed handles a failure to issue a credential. The cause may be the cloud's key limit, so leftover keys
// are retired without waiting for a successor, and the request is Waiting while any key awaits revocation.
func (n *session) issueFailed(ctx context.Context, ask v1alpha1.CredentialAsk, at secretRef, j journal, cause error) error {
	var refusal *statusError
	if len(j) == 0 || errors.Is(cause, errStale) || !errors.As(cause, &refusal) {
		return cause
	}
	currentID, secret, err := n.inspect(ctx, at, j)
	if err != nil {
		return errors.Join(cause, err)
	}
	if secret != secretAbsent && n.obj.Status.CredentialGeneration == 0 && j.inPlace() == nil {
		// A first credential would not have replaced the Secret's content anyway.
		return n.reportExisting(ctx, ask, j, currentID)
	}
	if secret != secretDiffers {
		n.retireLeftovers(j, currentID)
	}
	answer := n.explainRefusal(j, refusal, at.name, secret)
	n.abandonOffers(j, currentID, false)
	if err := n.writeJournal(ctx, j); err != nil {
		return err
	}
	if err := n.revokeDue(ctx, ask); err != nil {
		return err
	}
	if n.superseded {
		return errStale
	}
	return answer
}

// retireLeftovers starts the grace period of older requests' credentials, except currentID, which is in the
// Secret.
func (n *session) retireLeftovers(j journal, currentID string) {
	for i, e := range j {
		if e.State != v1alpha1.CredentialOffered || e.Generation > 0 || e.ID == currentID {
			continue
		}
		j[i].State, j[i].Since = v1alpha1.CredentialRetiring, v1alpha1.ReportTime(n.Now())
		if j.inPlace() == nil {
			// Running instances may have started with any of them.
			j[i].Generation = n.obj.Status.CredentialGeneration
		}
	}
}

// explainRefusal turns the cloud's refusal into Waiting if a journalled credential will be revoked, and adds
// when. If none can be revoked because the named Secret has unknown content, it adds the remedy to the refusal.
func (n *session) explainRefusal(j journal, refusal *statusError, name string, secret secretState) error {
	want := n.obj.Spec.CredentialGeneration
	what := fmt.Sprintf("credential generation %d", want)
	if have := n.obj.Status.CredentialGeneration; have > 0 && want > have+1 {
		what += fmt.Sprintf(" (which directly replaces %d)", have)
	}
	var ends []time.Time
	var used bool
	for _, e := range j {
		if at, ok := n.revokeTime(e); ok {
			ends = append(ends, at)
		}
		used = used || e.State == v1alpha1.CredentialRetiring && n.inUse(e)
	}
	switch {
	case len(ends) > 0:
		first := slices.MinFunc(ends, time.Time.Compare).UTC().Format(time.RFC3339)
		return Waiting("%s is not issued yet: %v; an earlier credential will be revoked at %s, and the provider retries then at the latest",
			what, refusal, first)
	case used:
		return Waiting("%s is not issued yet: %v; earlier credentials are revoked once their instances are replaced or the service is paused",
			what, refusal)
	case secret == secretDiffers:
		explained := *refusal
		explained.text = fmt.Sprintf("%s is not issued: %v; no earlier key is revoked, because Secret %s may hold any of them; "+
			"at the cloud's key limit, delete a key in the cloud that the Secret does not hold, or delete the Secret", what, refusal, name)
		return &explained
	}
	return refusal
}

// checkSecret refreshes the status of a credential request, with a warning if the Secret was deleted or
// replaced.
func (n *session) checkSecret(ctx context.Context, ask v1alpha1.CredentialAsk) error {
	id := "unknown"
	if e := journal(n.obj.Status.Credentials).inPlace(); e != nil {
		id = e.ID
	}
	var warning string
	if secret, err := n.writer.probe(ctx, secretRef{n.obj.Namespace, ask.SecretName, n.obj.Spec.Subject}, id); err == nil {
		warning = secretWarning(ask.SecretName, secret)
	} else {
		// The credential works whether or not the Secret can be tested.
		n.log.Warn("cannot check the Secret", "error", scrub(err.Error()))
		if n.isFulfilled() {
			warning = n.obj.Status.Detail
		}
	}
	return n.writeStatus(ctx, func(st *v1alpha1.CloudResourceStatus) {
		n.setReady(st, map[string]string{v1alpha1.OutputSecretName: ask.SecretName}, false)
		st.Detail = warning
	})
}

// secretWarning returns the detail of a Ready status. It is empty if the Secret contains the provider's
// credential.
func secretWarning(name string, secret secretState) string {
	const remedy = "; raise the credential generation to have a new credential written"
	switch secret {
	case secretAbsent:
		return "Secret " + name + " was deleted, so new instances cannot start" + remedy
	case secretDiffers:
		return "Secret " + name + " holds no credential that the provider knows and was left unchanged, " +
			"so instances may not start or reach the bucket" + remedy
	}
	return ""
}
