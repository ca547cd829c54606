package provider

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// This file implements the credential lifecycle of docs/services/run-a-service.md. A credential is issued, journalled
// as Offered, written to the Secret, marked InPlace and reported. Its predecessor becomes Retiring and is
// revoked after the grace period. A credential that never reached a Secret is revoked immediately.
//
// Three invariants make this safe. The journal is written before the Secret, so a credential that is missing from
// the journal is not in the Secret. A credential is journalled as Retiring or Unused before it is revoked,
// so a process with a stale request gets a resourceVersion conflict before it can revoke a credential that
// another process has installed. And an offer does not replace another offer in the Secret, so the one that has
// lost cannot get there while it is being revoked. The third does not hold for a Secret with unknown content, which
// is overwritten without a condition.

const (
	// maxJournal is the maximum journal length. It is well below the CRD's limit of 256 entries.
	maxJournal = 200
	// shutdownGrace is how long issuing a credential may continue after shutdown begins.
	shutdownGrace = 20 * time.Second
)

type entry = v1alpha1.CredentialEntry

// pendingCredential is a credential that was issued but not yet reported. Its keys exist only here and possibly
// in the Secret.
type pendingCredential struct {
	request    types.NamespacedName
	credential Credential
	generation int64
	// journalled is true once the journal has listed the credential. If it is missing there later, another
	// process has revoked it.
	journalled bool
}

// reconcileCredential handles a bucket-credential request and returns the requeue delay.
func (n *session) reconcileCredential(ctx context.Context, ask v1alpha1.CredentialAsk) (time.Duration, error) {
	if p := n.pending.get(n.obj.UID); p != nil {
		n.secrets.Add(p.credential.SecretKey)
		n.secrets.Add(p.credential.AccessKey)
	}
	fulfilled := n.isFulfilled() && n.obj.Status.CredentialGeneration >= n.obj.Spec.CredentialGeneration
	if !fulfilled || n.untilRecheck() <= 0 {
		if err := n.issueOrCheck(ctx, ask, fulfilled); err != nil {
			// Credentials that are due are revoked despite the error.
			return 0, errors.Join(err, n.revokeDue(ctx, ask))
		}
	}
	began := n.Now()
	if err := n.revokeDue(ctx, ask); err != nil {
		return 0, err
	}
	return max(n.untilNextRevocation(n.untilRecheck(), began), time.Millisecond), nil
}

func (n *session) issueOrCheck(ctx context.Context, ask v1alpha1.CredentialAsk, fulfilled bool) error {
	st := &n.obj.Status
	// Credentials found on the first reconcile belong to an older request and may be in the Secret.
	first := st.CheckedAt == nil && st.CredentialGeneration == 0 && len(st.Credentials) == 0
	if err := n.verifyAndClaim(ctx, ask, first, fulfilled); err != nil {
		return err
	}
	if err := n.call(ctx, "ensure_bucket_access", func(ctx context.Context) error {
		return n.Cloud.(Credentials).EnsureBucketAccess(ctx, n.req, ask)
	}); err != nil {
		return err
	}
	if !first {
		if err := n.revokeOrphans(ctx, ask); err != nil {
			return err
		}
		if n.superseded {
			return errStale
		}
	}
	if fulfilled || n.obj.Status.CredentialGeneration >= n.obj.Spec.CredentialGeneration {
		return n.checkSecret(ctx, ask)
	}
	ctx, cancel := withGracePeriod(ctx, shutdownGrace)
	defer cancel()
	return n.issue(ctx, ask)
}

// withGracePeriod returns a context that is cancelled d after its parent, so that a shutdown does not lose a
// newly issued credential.
func withGracePeriod(parent context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(parent))
	stop := context.AfterFunc(parent, func() { time.AfterFunc(d, cancel) })
	return ctx, func() { stop(); cancel() }
}

// verifyAndClaim verifies with the cloud that the bucket and identity belong to the subject, and claims the
// request. On the first reconcile it also journals the identity's existing credentials.
func (n *session) verifyAndClaim(ctx context.Context, ask v1alpha1.CredentialAsk, first, fulfilled bool) error {
	// The request must be acknowledged in time even if the cloud is slow.
	early, cancel := context.WithTimeout(ctx, preClaimTimeout)
	defer cancel()
	err := n.verifyIdentity(early, ask.Identity)
	if err == nil {
		var owns bool
		if owns, err = n.ownsBucket(early, ask.Bucket); err == nil && !owns {
			err = Refused("bucket %s does not exist or does not belong to %s", ask.Bucket, n.obj.Spec.Subject)
		}
	}
	var found []entry
	if err == nil && first {
		var listed []Issued
		if listed, err = n.list(early, ask); err == nil {
			for _, i := range listed {
				found = append(found, entry{ID: i.ID, State: v1alpha1.CredentialOffered, Since: v1alpha1.ReportTime(n.Now())})
			}
		}
	}
	if err != nil {
		return err
	}
	if fulfilled || !first && n.isClaimed() {
		return nil
	}
	return n.writeStatus(ctx, func(st *v1alpha1.CloudResourceStatus) {
		n.setAccountAndLocation(st)
		st.Phase, st.Detail = v1alpha1.PhaseWaiting, progressDetail(n.obj.Spec.Kind)
		if first {
			now := v1alpha1.ReportTime(n.Now())
			st.CheckedAt, st.Credentials = &now, found
		}
	})
}

func (n *session) list(ctx context.Context, ask v1alpha1.CredentialAsk) ([]Issued, error) {
	listed, err := callValue(ctx, n, "list_credentials", func(ctx context.Context) ([]Issued, error) {
		return n.Cloud.(Credentials).ListCredentials(ctx, n.req, ask)
	})
	if err == nil && len(listed) > maxJournal {
		err = Refused("the identity has %d credentials, but the provider can track at most %d", len(listed), maxJournal)
	}
	return listed, err
}

// revokeOrphans revokes credentials that were issued but never journalled, because the process crashed or the
// response was lost. They are not in the Secret. They are journalled as Unused first, which fails if the
// request is stale.
func (n *session) revokeOrphans(ctx context.Context, ask v1alpha1.CredentialAsk) error {
	listed, err := n.list(ctx, ask)
	if err != nil {
		return err
	}
	pending := n.pending.get(n.obj.UID)
	var lost []entry
	for _, i := range listed {
		if pending != nil && pending.credential.ID == i.ID || find(n.obj.Status.Credentials, i.ID) != nil {
			continue
		}
		state := v1alpha1.CredentialUnused
		if !i.CreatedAt.IsZero() && i.CreatedAt.Before(n.req.CreatedAt) {
			// The credential predates the request, but the first reconcile did not see it.
			state = v1alpha1.CredentialOffered
		}
		lost = append(lost, entry{ID: i.ID, State: state, Since: v1alpha1.ReportTime(n.Now())})
	}
	if len(lost) == 0 {
		return nil
	}
	if err := n.writeJournal(ctx, append(slices.Clone(n.obj.Status.Credentials), lost...)); err != nil {
		return err
	}
	return n.revokeDue(ctx, ask)
}

// issue writes a credential of the requested generation to the Secret and reports it.
func (n *session) issue(ctx context.Context, ask v1alpha1.CredentialAsk) error {
	want := n.obj.Spec.CredentialGeneration
	ref := secretRef{n.obj.Namespace, ask.SecretName, n.obj.Spec.Subject}
	j := journal(slices.Clone(n.obj.Status.Credentials))

	// An earlier reconcile may have written the Secret without recording that.
	for i := range j {
		if e := &j[i]; isOffer(*e) {
			switch f, err := n.writer.probe(ctx, ref, e.ID); {
			case err != nil:
				return &apiError{"check whether Secret " + ref.name + " contains the credential", err}
			case f == secretMatches:
				j.markInPlace(e.ID, n.Now())
			}
		}
	}
	if e := j.inPlace(); e != nil && e.Generation == want {
		return n.report(ctx, ask, j, e.ID)
	}
	if len(j) >= maxJournal {
		return n.issueFailed(ctx, ask, ref, j, Refused("the identity has %d unrevoked credentials; no more can be issued", len(j)))
	}
	c, err := n.offer(ctx, ask, &j, want)
	if err != nil {
		return n.issueFailed(ctx, ask, ref, j, err)
	}
	written, err := n.writeSecret(ctx, ref, j, c)
	if err != nil {
		return n.writeFailed(ctx, j, c.ID, err)
	}
	if written {
		j.markInPlace(c.ID, n.Now())
		return n.report(ctx, ask, j, c.ID)
	}
	return n.keepExistingSecret(ctx, ask, ref, j, c)
}

// offer returns a credential of generation want that is journalled as Offered. It reuses the one from an
// earlier reconcile of this process, if any.
func (n *session) offer(ctx context.Context, ask v1alpha1.CredentialAsk, j *journal, want int64) (Credential, error) {
	var c Credential
	p := n.pending.get(n.obj.UID)
	if p != nil {
		switch e := find(*j, p.credential.ID); {
		case e != nil && e.State == v1alpha1.CredentialOffered && p.generation == want:
			return p.credential, nil
		case e != nil || p.journalled || p.generation != want:
			p = nil
		}
	}
	if p != nil {
		c = p.credential
	} else {
		var err error
		c, err = callValue(ctx, n, "issue_credential", func(ctx context.Context) (Credential, error) {
			return n.Cloud.(Credentials).IssueCredential(ctx, n.req, ask)
		})
		if err != nil {
			return c, err
		}
		n.metrics.credentials.WithLabelValues("issued").Inc()
		n.secrets.Add(c.SecretKey)
		n.secrets.Add(c.AccessKey)
		n.pending.set(n.obj.UID, &pendingCredential{n.key(), c, want, false})
	}
	if c.ID == "" || c.AccessKey == "" || c.SecretKey == "" {
		n.pending.drop(n.obj.UID)
		return c, errors.New("the cloud returned a credential without an id or keys")
	}
	*j = append(*j, entry{ID: c.ID, Generation: want, State: v1alpha1.CredentialOffered, Since: v1alpha1.ReportTime(n.Now())})
	err := n.writeJournal(ctx, *j)
	if p := n.pending.get(n.obj.UID); p != nil && err == nil {
		p.journalled = true
	}
	if errors.Is(err, errStale) {
		// The request was deleted or is handled by another process, which does not know this credential.
		n.pending.drop(n.obj.UID)
		return c, errors.Join(err, n.revoke(ctx, ask, c.ID, "stale"))
	}
	return c, err
}

// writeSecret writes the credential to the Secret. It returns false if an existing Secret must be left unchanged.
func (n *session) writeSecret(ctx context.Context, ref secretRef, j journal, c Credential) (bool, error) {
	// A first credential never replaces an existing Secret. It is not the first if an earlier one of this
	// request is in the Secret, even if that one was never reported.
	first := n.obj.Status.CredentialGeneration == 0 && j.inPlace() == nil
	if !first {
		if replaced, err := n.replace(ctx, ref, j, c); replaced || err != nil {
			return replaced, err
		}
	}
	switch err := n.writer.create(ctx, ref, map[string]string{v1alpha1.AnnotationCredentialID: c.ID}, credentialData(c)); {
	case err == nil:
		return true, nil
	case !apierrors.IsAlreadyExists(err):
		return false, ref.writeError(err)
	case !first:
		return false, errStale
	}
	return false, nil
}

// replace replaces the credential in the Secret. It returns false if the Secret does not exist.
func (n *session) replace(ctx context.Context, ref secretRef, j journal, c Credential) (bool, error) {
	before, err := n.currentID(ctx, ref, j, c.ID)
	for tries := 0; err == nil; tries++ {
		if e := find(j, before); e != nil && e.ID != c.ID && isOffer(*e) {
			return false, errStale // Another process has written its offer, and is about to mark c as unused.
		}
		switch f, err := n.writer.replaceCredential(ctx, ref, before, c); {
		case err != nil:
			return false, ref.writeError(err)
		case f != secretDiffers:
			return f == secretMatches, nil
		case tries > 2:
			return false, errStale
		}
		// Another provider process would have changed the journal first. Otherwise the Secret was edited manually.
		if _, err := n.reread(ctx); err != nil {
			return false, err
		}
		tried := before
		switch before, err = n.search(ctx, ref, j); {
		case err != nil:
		case before == c.ID:
			return true, nil // An earlier write succeeded, but its response was lost.
		case before == tried:
			before = "" // The Secret has the annotation, but no data to replace.
		}
	}
	return false, ref.writeError(err)
}

// currentID returns the id of the credential in the Secret, probing the Secret only if the journal does not
// determine it. The id is empty if no journalled credential is in the Secret.
func (n *session) currentID(ctx context.Context, ref secretRef, j journal, except string) (string, error) {
	if e := j.inPlace(); e != nil {
		return e.ID, nil
	}
	if len(j) == 1 && j[0].ID == except {
		return "", nil
	}
	return n.search(ctx, ref, j)
}

// search probes the Secret for each journalled credential and returns the id that matches.
func (n *session) search(ctx context.Context, ref secretRef, j journal) (string, error) {
	id, _, err := n.inspect(ctx, ref, j)
	return id, err
}

// inspect is like search, and also distinguishes a missing Secret from one with
// unknown content, provided that the journal is not empty.
func (n *session) inspect(ctx context.Context, ref secretRef, j journal) (string, secretState, error) {
	for _, e := range j {
		switch f, err := n.writer.probe(ctx, ref, e.ID); {
		case err != nil, f == secretAbsent:
			return "", f, err
		case f == secretMatches:
			return e.ID, f, nil
		}
	}
	return "", secretDiffers, nil
}

// keepExistingSecret revokes c, which could not be written because the Secret already exists, and reports that
// Secret as ready.
func (n *session) keepExistingSecret(ctx context.Context, ask v1alpha1.CredentialAsk, ref secretRef, j journal, c Credential) error {
	if n.superseded {
		return errStale
	}
	n.metrics.credentials.WithLabelValues("conflict").Inc()
	rest := j.without(c.ID)
	currentID, err := n.search(ctx, ref, rest)
	if err != nil {
		return &apiError{"check which credential Secret " + ref.name + " holds", err}
	}
	revokeErr := n.revoke(ctx, ask, c.ID, "conflict")
	n.pending.drop(n.obj.UID)
	if revokeErr != nil {
		rest = append(rest, entry{
			ID: c.ID, Generation: n.obj.Spec.CredentialGeneration, State: v1alpha1.CredentialUnused, Since: v1alpha1.ReportTime(n.Now()),
		})
	}
	return errors.Join(n.reportExisting(ctx, ask, rest, currentID), revokeErr)
}

// reportExisting reports Ready for a Secret that existed before the request. The Secret contains the credential
// currentID, or an unknown one if currentID is empty.
func (n *session) reportExisting(ctx context.Context, ask v1alpha1.CredentialAsk, rest journal, currentID string) error {
	now := v1alpha1.ReportTime(n.Now())
	for i := range rest {
		e := &rest[i]
		switch {
		case e.ID == currentID:
			e.State, e.Since = v1alpha1.CredentialInPlace, now
		case e.State != v1alpha1.CredentialOffered:
		case e.Generation > 0:
			// The credential was offered for this request but is not in the Secret.
			e.State, e.Since = v1alpha1.CredentialUnused, now
		case currentID != "":
			// The credential belongs to an older request and has been replaced.
			e.State, e.Since = v1alpha1.CredentialRetiring, now
		}
	}
	return n.writeStatus(ctx, func(st *v1alpha1.CloudResourceStatus) {
		n.setReady(st, map[string]string{v1alpha1.OutputSecretName: ask.SecretName}, false)
		st.Credentials, st.CredentialReportedAt = rest, &now
		if currentID == "" {
			st.Detail = secretWarning(ask.SecretName, secretDiffers)
		}
		if st.CredentialGeneration == 0 {
			st.CredentialGeneration = n.obj.Spec.CredentialGeneration
		}
	})
}

// report reports the credential as in place once the cloud accepts it. This starts its predecessor's grace
// period.
func (n *session) report(ctx context.Context, ask v1alpha1.CredentialAsk, j journal, id string) error {
	e := find(j, id)
	c := Credential{ID: id}
	if p := n.pending.get(n.obj.UID); p != nil && p.credential.ID == id {
		c = p.credential
	}
	err := n.call(ctx, "credential_usable", func(ctx context.Context) error {
		return n.Cloud.(Credentials).CredentialUsable(ctx, n.req, ask, c, e.Since.Time)
	})
	if err != nil {
		// Record that the credential is in the Secret, in case the process exits.
		return errors.Join(n.writeJournal(ctx, j), err)
	}
	if n.superseded {
		return errors.Join(n.writeJournal(ctx, j), errStale)
	}
	now := v1alpha1.ReportTime(n.Now())
	for i := range j {
		switch e := &j[i]; {
		case e.ID == id:
		case e.State == v1alpha1.CredentialInPlace, e.State == v1alpha1.CredentialOffered && e.Generation == 0:
			// Instances know an inherited credential by the generation last reported.
			e.Generation = cmp.Or(e.Generation, n.obj.Status.CredentialGeneration)
			e.State, e.Since = v1alpha1.CredentialRetiring, now
		}
	}
	err = n.writeStatus(ctx, func(st *v1alpha1.CloudResourceStatus) {
		n.setReady(st, map[string]string{v1alpha1.OutputSecretName: ask.SecretName}, false)
		st.Credentials, st.CredentialGeneration, st.CredentialReportedAt = j, e.Generation, &now
	})
	if err == nil {
		n.pending.drop(n.obj.UID)
	}
	return err
}

// revokeDue revokes the credentials that are due and then removes them from the journal.
func (n *session) revokeDue(ctx context.Context, ask v1alpha1.CredentialAsk) error {
	var errs []error
	var revoked []string
	ref := secretRef{n.obj.Namespace, ask.SecretName, n.obj.Spec.Subject}
	for _, e := range n.obj.Status.Credentials {
		switch {
		case e.State == v1alpha1.CredentialUnused:
			// Another process may have written the credential to the Secret just before it was marked unused.
			f, err := n.writer.probe(ctx, ref, e.ID)
			if err != nil {
				errs = append(errs, &apiError{"check whether Secret " + ref.name + " contains the credential", err})
				continue
			}
			if f == secretMatches {
				errs = append(errs, n.writeJournal(ctx, journal(slices.Clone(n.obj.Status.Credentials)).reinstate(e.ID, n.Now())))
				return errors.Join(errs...)
			}
		case e.State == v1alpha1.CredentialRetiring && !n.inUse(e) && !n.Now().Before(e.Since.Add(n.Settings.RotationGrace)):
		default:
			continue
		}
		if err := n.revoke(ctx, ask, e.ID, string(e.State)); err != nil {
			errs = append(errs, err)
			continue
		}
		revoked = append(revoked, e.ID)
		if e.State == v1alpha1.CredentialRetiring {
			// A request that is blocked by the cloud's key limit can succeed now.
			n.retry.Forget(n.key())
		}
	}
	if len(revoked) > 0 {
		left := slices.DeleteFunc(slices.Clone(n.obj.Status.Credentials), func(e entry) bool { return slices.Contains(revoked, e.ID) })
		errs = append(errs, n.writeJournal(ctx, left))
	}
	return errors.Join(errs...)
}

func (n *session) revoke(ctx context.Context, ask v1alpha1.CredentialAsk, id, why string) error {
	err := n.call(ctx, "end_credential", func(ctx context.Context) error { return n.Cloud.(Credentials).EndCredential(ctx, n.req, ask, id) })
	if err == nil {
		n.metrics.credentials.WithLabelValues("ended").Inc()
		n.log.Info("revoked a credential", "id", id, "why", why)
	}
	return err
}
