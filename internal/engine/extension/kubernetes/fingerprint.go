package kubernetes

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/structured-merge-diff/v7/fieldpath"

	"github.com/radial-project/radial/internal/runtime/redact"
)

// Kubernetes knows who has last set a field, but not that a value is the one that Radial applied before. So [extension.Ref].Applied
// holds a short keyed hash of each applied field with its value. A field beyond the limit conflicts even if its change was undone.
const fingerprintLength, maxFingerprints = 6, 512

// fingerprint returns the hash of a field of the handle's object. It returns "" for a secret if there is no key to protect it.
func (a objectHandle) fingerprint(ctx context.Context, path fieldpath.Path, v any) string {
	return a.fingerprinter(ctx)(path, v)
}

// fingerprinter returns [objectHandle.fingerprint] for many fields. The function is not safe for concurrent use.
func (a objectHandle) fingerprinter(ctx context.Context) func(path fieldpath.Path, v any) string {
	h := hmac.New(sha256.New, a.hashKey)
	encoder := json.NewEncoder(h)
	return func(path fieldpath.Path, v any) string {
		name := path.String()
		if v == nil {
			return ""
		}
		if len(a.hashKey) == 0 && ((isSecret(a.object) && !strings.HasPrefix(name, ".metadata.")) || redact.From(ctx).Reveals(v)) {
			return ""
		}
		h.Reset()
		_ = encoder.Encode([]any{name, v}) // The value was decoded from JSON.
		return base64.RawURLEncoding.EncodeToString(h.Sum(nil)[:fingerprintLength])[:fingerprintLength]
	}
}

// fingerprintsOf returns the hashes of the fields that a write has applied, after those of the declared values that it has left out.
func (a objectHandle) fingerprintsOf(ctx context.Context, w written) string {
	all, fingerprint := slices.Clone(w.left), a.fingerprinter(ctx)
	fieldsOf(w.object, a.manager()).Leaves().Iterate(func(path fieldpath.Path) {
		if len(all) < maxFingerprints {
			v, _ := locate(w.object.Object, path)
			all = append(all, fingerprint(path, v))
		}
	})
	return strings.Join(all, "")
}

// hasFingerprint reports whether a hash is among joined ones.
func hasFingerprint(all, one string) bool {
	for ; len(all) >= fingerprintLength; all = all[fingerprintLength:] {
		if all[:fingerprintLength] == one {
			return true
		}
	}
	return false
}

// mergeFingerprints adds earlier hashes to those of an object that has not become ready, which people will roll back.
func mergeFingerprints(all, earlier string) string {
	for ; len(earlier) >= fingerprintLength && len(all) < maxFingerprints*fingerprintLength; earlier = earlier[fingerprintLength:] {
		if one := earlier[:fingerprintLength]; !hasFingerprint(all, one) {
			all += one
		}
	}
	return all
}

// lastApplied returns the hashes that an earlier run has recorded for an object.
func (t *Target) lastApplied(a objectHandle, o *unstructured.Unstructured) string {
	if a.conflicts.LastApplied == nil {
		return ""
	}
	return a.conflicts.LastApplied(t.c.ref(o, a.owner).ID)
}
