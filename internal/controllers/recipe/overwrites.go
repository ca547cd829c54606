package recipe

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// This file notices when another writer keeps overwriting a Recipe's Secret, as a controller does that considers the
// Secret its own. Restoring the keys at once would only make it write again.

// reasonOverwritten is the reason of the event about a Secret that someone else changed or deleted.
const reasonOverwritten = "SecretOverwritten"

const (
	// conflictAfter is the number of overwrites in a row that make a conflict.
	conflictAfter = 3
	// forgetAfter is how long the keys must last for the next overwrite to count as the first.
	forgetAfter = 2 * time.Minute
	// resolvedAfter is how long the keys must last for a conflict to end.
	resolvedAfter = 10 * time.Second
	// stableSecretInterval is the time between two checks of the Secrets that have no other writer.
	stableSecretInterval = 1500 * time.Millisecond
	// maxSecretUnread limits how long the deletion of such a Secret goes unnoticed, because no pod that reads it can start meanwhile.
	maxSecretUnread = 5 * time.Minute
)

// restoreBackoff gives the time between two writes during a conflict.
var restoreBackoff = core.Backoff{Initial: 5 * time.Second, Max: time.Minute}

// secretHistory records the controller's last write to a Recipe's Secret and what became of it. After a restart, a
// conflict is noticed anew.
type secretHistory struct {
	name    string
	digest  [sha256.Size]byte
	written time.Time
	// overwrites counts the writes in a row that did not last, and lost is set if the last one is among them.
	overwrites int
	lost       bool
	// rival describes the other writer.
	rival string
}

// digestOf identifies the data of a Secret. fmt prints a map in the order of its keys.
func digestOf(data map[string][]byte) [sha256.Size]byte {
	return sha256.Sum256(fmt.Appendf(nil, "%q", data))
}

// overwritten records that the last write did not last, and reports whether that is news.
func (h *secretHistory) overwritten(rival string, now time.Time) bool {
	if h.lost {
		return false
	}
	if now.Sub(h.written) > forgetAfter {
		h.overwrites = 0
	}
	h.overwrites, h.lost, h.rival = h.overwrites+1, true, rival
	return true
}

// conflict returns the error that reports a conflict until the time has come to restore the keys or, if they are in
// place, until they have lasted. Otherwise it returns nil.
func (h *secretHistory) conflict(now time.Time) error {
	delay := resolvedAfter
	if h.lost {
		delay = restoreBackoff.Delay(h.overwrites - conflictAfter)
	}
	remaining := h.written.Add(delay).Sub(now)
	if h.overwrites < conflictAfter || remaining <= 0 {
		return nil
	}
	return &waitingError{reason: radapp.ReasonSecretConflict, after: remaining, failed: true, message: fmt.Sprintf(
		"%s keeps overwriting Secret %s; change spec.secretName, or make it preserve the keys and annotations of others", h.rival, h.name)}
}

// rivalOf describes who has probably overwritten a Secret: its controller, or else its latest field manager. s is nil
// if the Secret was deleted.
func rivalOf(s *corev1.Secret, recipe *radapp.Recipe) string {
	const unknown = "another writer"
	if s == nil {
		return unknown
	}
	if owner := metav1.GetControllerOf(s); owner != nil && owner.UID != recipe.UID {
		return core.Truncate(owner.Kind+" "+owner.Name, maxNote/2)
	}
	others := slices.DeleteFunc(slices.Clone(s.ManagedFields), func(m metav1.ManagedFieldsEntry) bool {
		return m.Manager == fieldManager || m.Time == nil
	})
	if len(others) == 0 {
		return unknown
	}
	return "field manager " + slices.MaxFunc(others, func(a, b metav1.ManagedFieldsEntry) int { return a.Time.Compare(b.Time.Time) }).Manager
}

// monitorSecret has the Recipe's Secret checked for changes, and often if it has or has had another writer.
func (p *pass) monitorSecret(s *corev1.Secret, version string, h *secretHistory) {
	key := kube.ObjectKeyFromObject(p.recipe)
	isOther := func(m metav1.ManagedFieldsEntry) bool { return m.Manager != fieldManager }
	if h.overwrites > 0 || slices.ContainsFunc(s.ManagedFields, isOther) {
		p.r.secrets.Track(key, s.Name, version)
		return
	}
	p.r.secrets.TrackStable(key, s.Name, version, p.r.Now().Sub(h.written))
}

// historyOf returns the history of the Recipe's Secret. Only one reconcile of a Recipe runs at a time.
func (p *pass) historyOf(name string) *secretHistory {
	if h := p.remembered().secret; h != nil && h.name == name {
		return h
	}
	h := &secretHistory{name: name}
	p.remember(func(s *state) { s.secret = h })
	return h
}

// admitWrite reports an overwrite, and returns an error if the write that repairs it must wait. New data never waits.
func (p *pass) admitWrite(h *secretHistory, s *corev1.Secret, data map[string][]byte) error {
	if h.digest != digestOf(data) {
		return nil
	}
	if h.overwritten(rivalOf(s, p.recipe), p.r.Now()) && h.overwrites < conflictAfter {
		p.r.events.Eventf(p.recipe, nil, corev1.EventTypeWarning, reasonOverwritten, "Provision",
			"%s changed or deleted Secret %s, so the controller restores the Recipe's keys", h.rival, h.name)
	}
	return h.conflict(p.r.Now())
}
