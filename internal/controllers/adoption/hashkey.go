package adoption

import (
	"context"
	"crypto/rand"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/internal/core"
)

// The key for hashing connection data is stored in a Secret in the controller's namespace, so that hashes are
// stable across restarts and upgrades. If the Secret is deleted, the controller creates a new key after its
// next start and every connected workload rolls out once.
const (
	hashKeySecret = "radial-controller-hash-key"
	hashKeyName   = "key"
	hashKeySize   = 32
)

// hashKey returns the key for hashing connection data. The first call reads or creates it.
func (r *Reconciler) hashKey(ctx context.Context) ([]byte, error) {
	r.mu.Lock()
	key := r.key
	r.mu.Unlock()
	if key != nil {
		return key, nil
	}
	name := types.NamespacedName{Namespace: r.Namespace, Name: hashKeySecret}
	secret := new(corev1.Secret)
	err := r.Reader.Get(ctx, name, secret)
	if apierrors.IsNotFound(err) {
		fresh := make([]byte, hashKeySize)
		_, _ = rand.Read(fresh) // It never fails.
		secret = &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{
				Namespace: name.Namespace, Name: name.Name, Labels: map[string]string{managedByLabel: FieldManager},
			},
			Type: corev1.SecretTypeOpaque, Immutable: ptr.To(true), Data: map[string][]byte{hashKeyName: fresh},
		}
		err = r.Client.Create(ctx, secret, client.FieldOwner(FieldManager))
		if apierrors.IsAlreadyExists(err) { // Another replica created it first.
			err = r.Reader.Get(ctx, name, secret)
		}
	}
	if err != nil {
		return nil, core.Errorf(core.CodeUnavailable, "cannot read the hash key for connection data from Secret %s: %w", name, err)
	}
	if key = secret.Data[hashKeyName]; len(key) < hashKeySize {
		return nil, core.Errorf(core.CodeInternal,
			"Secret %s has no %d-byte key under %q; delete the Secret so that the controller creates a new one",
			name, hashKeySize, hashKeyName)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.key == nil {
		r.key = key
	}
	return r.key, nil
}
