// Package seal encrypts sensitive values before they reach the store.
//
// The store contains the data keysets, wrapped by an external key encryption key ([KEK]) from a file, a Secret
// or a key management service. Each sealed value is bound to its resource and schema path, so it cannot be
// opened if it is copied to another resource or property.
//
// A [Sealer] seals with the newest keyset that every replica has loaded, and opens with any keyset that is not
// destroyed. A [KeyRotator] keeps the Sealer up to date and rotates the keysets.
package seal

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/tink-crypto/tink-go/v2/tink"
)

// Envelope is the only field of a sealed value: {"$sealed": "<base64>"}.
const Envelope = "$sealed"

// Keysets is the part of store.Store that a Sealer reads.
type Keysets interface {
	// Keyset returns the wrapped primary version; when there is none, it stores
	// and returns initial.
	Keyset(ctx context.Context, initial []byte) ([]byte, error)
	// Versions returns all versions, the oldest first.
	Versions(ctx context.Context) ([]store.Keyset, error)
}

// Sealer seals and opens values. It is safe for concurrent use.
type Sealer struct {
	store Keysets
	kek   KEK
	// ring is replaced atomically when the keysets change, so that writes need no lock during a rotation.
	ring atomic.Pointer[keyring]

	loading sync.Mutex
	// lastMiss records, by key ID, when an unknown key last triggered a reload.
	lastMiss map[uint32]time.Time
	log      *slog.Logger
	// observer is called for each value that is sealed or opened; see SetObserver.
	observer func(action string, err error)
}

// SetObserver registers f to be called with the result of each "seal" and "open" action. Call it before the
// Sealer is used.
func (s *Sealer) SetObserver(f func(action string, err error)) { s.observer = f }

func (s *Sealer) observe(action string, err error) {
	if s.observer != nil {
		s.observer(action, err)
	}
}

// Open loads the data keysets from the store and creates the first one if none exists. Processes that start
// concurrently all get the same keyset.
func Open(ctx context.Context, keysets Keysets, kek KEK) (*Sealer, error) {
	s := &Sealer{store: keysets, kek: kek, log: slog.New(slog.DiscardHandler)}
	s.ring.Store(&keyring{})
	versions, err := keysets.Versions(ctx)
	if err != nil {
		return nil, fmt.Errorf("load the data keysets: %w", err)
	}
	if len(versions) == 0 {
		wrapped, err := newKeyset(ctx, kek, nil)
		if err != nil {
			return nil, err
		}
		if _, err := keysets.Keyset(ctx, wrapped); err != nil {
			return nil, fmt.Errorf("load the data keysets: %w", err)
		}
	}
	if _, err := s.Load(ctx); err != nil {
		return nil, err
	}
	return s, nil
}

// Load reloads the keysets and returns the version that the replica can acknowledge: all enabled versions up to
// it are loaded. After an error, the previously loaded versions remain in use.
func (s *Sealer) Load(ctx context.Context) (int64, error) {
	s.loading.Lock()
	defer s.loading.Unlock()
	return s.load(ctx)
}

func (s *Sealer) load(ctx context.Context) (int64, error) {
	versions, err := s.store.Versions(ctx)
	if err != nil {
		return s.ring.Load().loadedVersion, err
	}
	next, err := s.ring.Load().withVersions(ctx, versions, s.kek)
	if err != nil {
		return s.ring.Load().loadedVersion, err
	}
	s.ring.Store(next)
	return next.loadedVersion, nil
}

// missReloadInterval is the minimum time between reloads for the same unknown key, so that values of a lost key
// do not trigger a reload on every read.
const missReloadInterval = 500 * time.Millisecond

// findKey returns the version that contains the key ID, or nil. It reloads the keysets for an unknown ID,
// because a replica that was disconnected during a promotion sees new values before it has loaded their
// version.
func (s *Sealer) findKey(id uint32) *version {
	if v := s.ring.Load().byID[id]; v != nil {
		return v
	}
	s.loading.Lock()
	defer s.loading.Unlock()
	if v := s.ring.Load().byID[id]; v != nil || time.Since(s.lastMiss[id]) < missReloadInterval {
		return v
	}
	if s.lastMiss == nil || len(s.lastMiss) > 1000 { // Limit the size of the map.
		s.lastMiss = map[uint32]time.Time{}
	}
	s.lastMiss[id] = time.Now()
	ctx, done := context.WithTimeout(context.Background(), 5*time.Second)
	defer done()
	if _, err := s.load(ctx); err != nil {
		s.log.Warn("cannot reload the data keysets", "error", err.Error())
	}
	return s.ring.Load().byID[id]
}

// associatedData binds a sealed value to its resource and path. IDs are case-insensitive and paths are
// case-sensitive.
func associatedData(id core.ID, path string) []byte {
	return []byte(id.Key() + "\x00" + path)
}

// Seal encrypts a JSON value for one path of one resource. path is the schema path from schema.WalkSensitive. A
// value that already looks sealed is sealed too, so a client's value is never mistaken for a ciphertext.
func (s *Sealer) Seal(id core.ID, path string, v any) (json.RawMessage, error) {
	return s.SealWithNote(id, path, v, nil)
}

// SealWithNote is like [Sealer.Seal], and seals a note about the value with it unless that is nil. The note follows the value in
// the plaintext. So a rotation retains it, and releases that know no notes open the value as any other.
func (s *Sealer) SealWithNote(id core.ID, path string, v, note any) (_ json.RawMessage, err error) {
	defer func() { s.observe("seal", err) }()
	plain, err := json.Marshal(v)
	if err == nil && note != nil {
		var text []byte
		text, err = json.Marshal(note)
		plain = append(append(plain, '\n'), text...)
	}
	if err != nil {
		return nil, core.Errorf(core.CodeInternal, "the value of %s of %s is not JSON", path, id)
	}
	return encrypt(s.ring.Load().primary.aead, id, path, plain)
}

func encrypt(key tink.AEAD, id core.ID, path string, plain []byte) (json.RawMessage, error) {
	cipher, err := key.Encrypt(plain, associatedData(id, path))
	if err != nil {
		return nil, core.Errorf(core.CodeInternal, "encrypt %s of %s: %w", path, id, err)
	}
	out := make([]byte, 0, len(Envelope)+8+base64.StdEncoding.EncodedLen(len(cipher)))
	out = append(out, `{"`+Envelope+`":"`...)
	out = base64.StdEncoding.AppendEncode(out, cipher)
	return append(out, `"}`...), nil
}

// Open decrypts a value that Seal encrypted for the same resource and path. sealed is either decoded or raw
// JSON. Numbers are returned as json.Number to preserve their precision.
func (s *Sealer) Open(id core.ID, path string, sealed any) (v any, _ error) {
	if err := s.OpenWithNote(id, path, sealed, &v, nil); err != nil {
		return nil, err
	}
	return v, nil
}

// OpenWithNote is like [Sealer.Open], but decodes into the pointer value, and into the pointer note if it is given and the value has one.
func (s *Sealer) OpenWithNote(id core.ID, path string, sealed, value, note any) (err error) {
	defer func() { s.observe("open", err) }()
	text, ok := envelopeContent(sealed)
	if !ok {
		return core.Errorf(core.CodeInternal,
			"%s of %s is stored unencrypted: the store was modified manually or by another version; write the resource again", path, id)
	}
	cipher, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return core.Errorf(core.CodeInternal, "the stored value of %s of %s is damaged; write the resource again", path, id)
	}
	errDecrypt := core.Errorf(core.CodeInternal, "cannot decrypt %s of %s: it was encrypted for another resource or property, "+
		"or its key no longer exists; write the resource again", path, id)
	kid, ok := keyID(cipher)
	if !ok {
		return errDecrypt
	}
	key := s.findKey(kid)
	if key == nil {
		return errDecrypt
	}
	plain, err := key.aead.Decrypt(cipher, associatedData(id, path))
	if err != nil {
		return errDecrypt
	}
	dec := json.NewDecoder(bytes.NewReader(plain))
	dec.UseNumber()
	if err = dec.Decode(value); err == nil && note != nil && dec.More() {
		err = dec.Decode(note)
	}
	if err != nil {
		return core.Errorf(core.CodeInternal, "the stored value of %s of %s is damaged; write the resource again", path, id)
	}
	return nil
}

// keyID returns the ID of the key that produced a ciphertext. Tink writes it after the prefix byte 1.
func keyID(cipher []byte) (uint32, bool) {
	if len(cipher) < 5 || cipher[0] != 1 {
		return 0, false
	}
	return binary.BigEndian.Uint32(cipher[1:5]), true
}

// IsSealed reports whether v has the shape of a sealed value. It does not authenticate the value.
func IsSealed(v any) bool {
	_, ok := envelopeContent(v)
	return ok
}

func envelopeContent(v any) (string, bool) {
	switch v := v.(type) {
	case map[string]any:
		s, ok := v[Envelope].(string)
		return s, ok && len(v) == 1
	case json.RawMessage:
		var m map[string]string
		if !strings.HasPrefix(strings.TrimSpace(string(v)), "{") || json.Unmarshal(v, &m) != nil {
			return "", false
		}
		s, ok := m[Envelope]
		return s, ok && len(m) == 1
	default:
		return "", false
	}
}
