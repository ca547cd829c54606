package seal

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/tink-crypto/tink-go/v2/aead"
	"github.com/tink-crypto/tink-go/v2/keyset"
	"github.com/tink-crypto/tink-go/v2/tink"
)

// keysetContext is the associated data of a wrapped keyset.
var keysetContext = []byte("radial data keyset")

// version is one unwrapped version of the data keyset.
type version struct {
	store.Keyset
	aead tink.AEAD
	// ids are the key IDs that prefix this version's ciphertexts.
	ids []uint32
}

// keyring is an immutable set of all versions that are not destroyed.
//
// It includes disabled versions. No stored row uses them, but an in-flight request may have read a row that
// did.
type keyring struct {
	primary       *version
	versions      map[int64]*version
	byID          map[uint32]*version
	loadedVersion int64
}

// withVersions returns a keyring of versions, reusing the ones that r has already unwrapped.
func (r *keyring) withVersions(ctx context.Context, versions []store.Keyset, kek KEK) (*keyring, error) {
	next := &keyring{versions: map[int64]*version{}, byID: map[uint32]*version{}}
	for _, k := range versions {
		if isDestroyed(k) {
			continue
		}
		old := r.versions[k.Version]
		v := &version{Keyset: k}
		if old != nil { // Rewrapping does not change the key material.
			v.aead, v.ids = old.aead, old.ids
		} else if err := v.open(ctx, kek); err != nil {
			if k.State == store.KeysetDisabled {
				continue // Only a restored backup could need it.
			}
			return nil, err
		}
		next.versions[k.Version] = v
		for _, id := range v.ids {
			next.byID[id] = v
		}
		if k.State == store.KeysetPrimary {
			next.primary = v
		}
		if k.State != store.KeysetDisabled {
			next.loadedVersion = max(next.loadedVersion, k.Version)
		}
	}
	if next.primary == nil {
		return nil, core.Errorf(core.CodeInternal,
			"the store has no primary data keyset: it was modified manually or a restore did not finish; restore it from a backup")
	}
	return next, nil
}

// CheckKey returns an error if a server could not start with kek on a store that has the keyset k.
func CheckKey(ctx context.Context, kek KEK, k store.Keyset) error {
	if isDestroyed(k) || k.State == store.KeysetDisabled {
		return nil
	}
	_, _, err := unwrap(ctx, k, kek)
	return err
}

// isDestroyed reports whether the key material of a version has been erased.
func isDestroyed(k store.Keyset) bool { return len(k.Wrapped) == 0 }

// open unwraps the version.
func (v *version) open(ctx context.Context, kek KEK) error {
	handle, _, err := unwrap(ctx, v.Keyset, kek)
	if err != nil {
		return err
	}
	if v.aead, err = aead.New(handle); err != nil {
		return fmt.Errorf("use version %d of the data keyset: %w", v.Version, err)
	}
	for _, k := range handle.KeysetInfo().GetKeyInfo() {
		v.ids = append(v.ids, k.GetKeyId())
	}
	return nil
}

// unwrap decrypts a version and reports whether it is wrapped with the current key.
func unwrap(ctx context.Context, k store.Keyset, kek KEK) (handle *keyset.Handle, current bool, err error) {
	w := &tinkAdapter{kek: kek}
	handle, err = keyset.ReadWithContext(ctx, keyset.NewBinaryReader(bytes.NewReader(k.Wrapped)), w, keysetContext)
	if err == nil {
		return handle, w.current, nil
	}
	if err = w.err; err == nil || errors.Is(err, ErrWrongKey) {
		return nil, false, core.Errorf(core.CodeInternal, "version %d of the data keyset in the store does not open with the key "+
			"in %s: %w; restore the key that belongs to this store, or configure it as a former key", k.Version, kek.Source(), ErrWrongKey)
	}
	return nil, false, core.Errorf(core.CodeUnavailable, "cannot decrypt version %d of the data keyset with the key in %s: %w",
		k.Version, kek.Source(), err)
}

// tinkAdapter adapts a KEK to Tink's AEAD interface.
type tinkAdapter struct {
	kek KEK
	// current and err are the results of the last Unwrap, because Tink does not preserve the error.
	current bool
	err     error
}

func (w *tinkAdapter) EncryptWithContext(ctx context.Context, plain, binding []byte) ([]byte, error) {
	return w.kek.Wrap(ctx, plain, binding)
}

func (w *tinkAdapter) DecryptWithContext(ctx context.Context, wrapped, binding []byte) (plain []byte, err error) {
	plain, w.current, w.err = w.kek.Unwrap(ctx, wrapped, binding)
	return plain, w.err
}

// newKeyset generates a wrapped keyset with one key. The key ID differs from all IDs in known, so that it
// identifies the version.
func newKeyset(ctx context.Context, kek KEK, known *keyring) ([]byte, error) {
	for {
		handle, err := keyset.NewHandle(aead.AES256GCMKeyTemplate())
		if err != nil {
			return nil, fmt.Errorf("generate a data keyset: %w", err)
		}
		if known != nil && known.byID[handle.KeysetInfo().GetPrimaryKeyId()] != nil {
			continue
		}
		return wrap(ctx, handle, kek)
	}
}

func wrap(ctx context.Context, handle *keyset.Handle, kek KEK) ([]byte, error) {
	var wrapped bytes.Buffer
	if err := handle.WriteWithContext(ctx, keyset.NewBinaryWriter(&wrapped), &tinkAdapter{kek: kek}, keysetContext); err != nil {
		return nil, core.Errorf(core.CodeUnavailable, "cannot encrypt a data keyset with the key in %s: %w", kek.Source(), err)
	}
	return wrapped.Bytes(), nil
}

// rewrap returns k wrapped with the current key, or nil if it already is.
func rewrap(ctx context.Context, k store.Keyset, kek KEK) ([]byte, error) {
	handle, current, err := unwrap(ctx, k, kek)
	if err != nil || current {
		return nil, err
	}
	return wrap(ctx, handle, kek)
}
