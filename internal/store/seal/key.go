package seal

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"

	"github.com/tink-crypto/tink-go/v2/aead/subtle"
	"github.com/tink-crypto/tink-go/v2/tink"

	"github.com/radial-project/radial/internal/text/document"
)

// KEK is the key encryption key, which wraps the data keysets. Its key material is never written to the store.
// Package keysource provides the sources other than files. Implementations are safe for concurrent use.
type KEK interface {
	// Wrap encrypts plain with binding as associated data.
	Wrap(ctx context.Context, plain, binding []byte) ([]byte, error)
	// Unwrap decrypts the result of Wrap. current is false if a former key wrapped it, so it should be
	// rewrapped. The error matches [ErrWrongKey] if none of the keys wrapped it; any other error means that
	// this cannot be determined right now.
	Unwrap(ctx context.Context, wrapped, binding []byte) (plain []byte, current bool, err error)
	// Refresh reloads the key from its source.
	Refresh(ctx context.Context) error
	// Source describes the key's location for messages.
	Source() string
}

// ErrWrongKey means that the data was wrapped with a different key.
var ErrWrongKey = errors.New("it was encrypted with another key, or the keyset or key is damaged")

const (
	keyPrefix = "radial-key-1:"
	keySize   = 32
)

// textKEK is a KEK with one key per line of text. The first key wraps and all keys unwrap. To replace a key,
// add a line above it, and keep the old line for earlier backups.
type textKEK struct {
	source string
	read   func(context.Context) (string, error)
	keys   atomic.Pointer[[]tink.AEAD]
}

// NewTextKEK returns a KEK whose keys come from read, one per line in the format of NewKey. Refresh calls read
// again. source describes the location in messages.
func NewTextKEK(ctx context.Context, source string, read func(context.Context) (string, error)) (KEK, error) {
	t := &textKEK{source: source, read: read}
	if err := t.Refresh(ctx); err != nil {
		return nil, err
	}
	return t, nil
}

// NewKey returns a new key as a line of a key file.
func NewKey(random io.Reader) (string, error) {
	key := make([]byte, keySize)
	if _, err := io.ReadFull(random, key); err != nil {
		return "", err
	}
	return keyPrefix + base64.StdEncoding.EncodeToString(key) + "\n", nil
}

func (t *textKEK) Source() string { return t.source }

func (t *textKEK) Refresh(ctx context.Context) error {
	content, err := t.read(ctx)
	if err != nil {
		return err
	}
	text, err := document.Text([]byte(content))
	if err != nil {
		return fmt.Errorf("%s is not a key file: %w", t.source, err)
	}
	var keys []tink.AEAD
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		encoded, ok := strings.CutPrefix(line, keyPrefix)
		if !ok {
			return fmt.Errorf("%s is not a key file: each line must start with %s; restore the key that belongs to this store", t.source, keyPrefix)
		}
		key, err := base64.StdEncoding.DecodeString(encoded)
		if err != nil {
			return fmt.Errorf("the key in %s is damaged: restore the key that belongs to this store", t.source)
		}
		if len(key) != keySize {
			return fmt.Errorf("the key in %s has %d bytes instead of %d", t.source, len(key), keySize)
		}
		a, err := subtle.NewAESGCM(key)
		if err != nil {
			return fmt.Errorf("use the key in %s: %w", t.source, err)
		}
		keys = append(keys, a)
	}
	if len(keys) == 0 {
		return fmt.Errorf("%s is not a key file: it must contain a line that starts with %s; restore the key that belongs to this store",
			t.source, keyPrefix)
	}
	t.keys.Store(&keys)
	return nil
}

func (t *textKEK) Wrap(_ context.Context, plain, binding []byte) ([]byte, error) {
	return (*t.keys.Load())[0].Encrypt(plain, binding)
}

func (t *textKEK) Unwrap(_ context.Context, wrapped, binding []byte) ([]byte, bool, error) {
	for i, key := range *t.keys.Load() {
		if plain, err := key.Decrypt(wrapped, binding); err == nil {
			return plain, i == 0, nil
		}
	}
	return nil, false, ErrWrongKey
}

// fallbackKEK is a KEK that also unwraps with the keys that it replaces.
type fallbackKEK struct {
	KEK
	old []KEK
}

// WithFormer returns a KEK that wraps with current and also unwraps with the old keys, which may be of any
// kind. Keysets that an old key wrapped are reported as needing a rewrap.
func WithFormer(current KEK, old ...KEK) KEK {
	if len(old) == 0 {
		return current
	}
	return fallbackKEK{current, old}
}

func (f fallbackKEK) Unwrap(ctx context.Context, wrapped, binding []byte) ([]byte, bool, error) {
	plain, current, err := f.KEK.Unwrap(ctx, wrapped, binding)
	if err == nil {
		return plain, current, nil
	}
	for _, k := range f.old {
		if plain, _, oldErr := k.Unwrap(ctx, wrapped, binding); oldErr == nil {
			return plain, false, nil
		}
	}
	return nil, false, err
}

func (f fallbackKEK) Refresh(ctx context.Context) error {
	err := f.KEK.Refresh(ctx)
	for _, k := range f.old {
		err = errors.Join(err, k.Refresh(ctx))
	}
	return err
}

// LoadOrCreateKey reads the key file at path, or creates it with mode 0600 if it does not exist. The file is
// created atomically and synced before the key is used, and processes that start concurrently all get the same
// key. Without this file the secrets in the store are lost, so it must be backed up.
func LoadOrCreateKey(path string) (KEK, error) { return loadOrCreate(path, rand.Reader) }

func loadOrCreate(path string, random io.Reader) (KEK, error) {
	kek, err := LoadKey(path)
	if !errors.Is(err, fs.ErrNotExist) {
		return kek, err
	}
	key, err := NewKey(random)
	if err != nil {
		return nil, fmt.Errorf("generate a key for %s: %w", path, err)
	}
	if err := createExclusive(path, key); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("write the key file %s: %w", path, err)
	}
	return LoadKey(path) // Another process may have created the file first.
}

// LoadKey reads the key file at path. It rejects a file that all users can access. Group access is allowed
// because mounted Secrets need it.
func LoadKey(path string) (KEK, error) {
	return NewTextKEK(context.Background(), path, func(context.Context) (string, error) { return readKey(path) })
}

func readKey(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", fmt.Errorf("open the key file: %w", err)
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return "", fmt.Errorf("open the key file: %w", err)
	}
	if info.Mode().Perm()&0o007 != 0 {
		return "", fmt.Errorf("the key file %s is accessible to every user of this machine (mode %04o): run chmod 600 %s",
			path, info.Mode().Perm(), path)
	}
	content, err := io.ReadAll(io.LimitReader(f, 64<<10))
	if err != nil {
		return "", fmt.Errorf("read the key file %s: %w", path, err)
	}
	return string(content), nil
}

// createExclusive creates a file atomically and durably. It syncs a temporary file and links it to path, which
// fails if path exists.
func createExclusive(path, content string) (err error) {
	dir := filepath.Dir(path)
	tmp, err := os.CreateTemp(dir, ".key-*") // mode 0600
	if err != nil {
		return err
	}
	defer os.Remove(tmp.Name())
	_, err = tmp.WriteString(content)
	err = errors.Join(err, tmp.Sync())
	if err = errors.Join(err, tmp.Close()); err != nil {
		return err
	}
	if err := os.Link(tmp.Name(), path); err != nil {
		return err
	}
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
