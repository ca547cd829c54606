package keysource

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"k8s.io/kms/pkg/service"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/internal/store/sqlite"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// vault is a key service with AES keys by ID, served over a real plugin socket.
type vault struct {
	mu          sync.Mutex
	keys        map[string]cipher.AEAD
	current     string
	unavailable bool
}

func (v *vault) rotate(t *testing.T, name string) {
	t.Helper()
	key := make([]byte, 32)
	_, _ = rand.Read(key)
	block, err := aes.NewCipher(key)
	if err != nil {
		t.Fatal(err)
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		t.Fatal(err)
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.keys == nil {
		v.keys = map[string]cipher.AEAD{}
	}
	v.keys[name], v.current = aead, name
}

func (v *vault) Status(context.Context) (*service.StatusResponse, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.unavailable {
		return nil, errors.New("the key service is unavailable")
	}
	return &service.StatusResponse{Version: "v2", Healthz: "ok", KeyID: v.current}, nil
}

func (v *vault) Encrypt(_ context.Context, _ string, plain []byte) (*service.EncryptResponse, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	return &service.EncryptResponse{
		Ciphertext: v.keys[v.current].Seal(nil, nil, plain, nil), KeyID: v.current, Annotations: map[string][]byte{"vault.example": []byte("1")},
	}, nil
}

func (v *vault) Decrypt(_ context.Context, _ string, r *service.DecryptRequest) ([]byte, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	key := v.keys[r.KeyID]
	if v.unavailable || key == nil || string(r.Annotations["vault.example"]) != "1" {
		return nil, fmt.Errorf("unknown key %q", r.KeyID)
	}
	return key.Open(nil, nil, r.Ciphertext, nil)
}

// servePlugin serves a vault and returns its URI.
func servePlugin(t *testing.T, v *vault) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "kms") // Socket paths must be short.
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	socket := filepath.Join(dir, "s")
	s := service.NewGRPCService(socket, 5*time.Second, v)
	served := make(chan error, 1)
	go func() { served <- s.ListenAndServe() }()
	wait.For(t, "the plugin listens", func() error {
		c, err := net.Dial("unix", socket)
		if err != nil {
			return err
		}
		return c.Close()
	})
	t.Cleanup(func() {
		s.Shutdown()
		<-served
	})
	return "kms+unix://" + socket
}

var id = core.MustParseID("/planes/radius/local/resourceGroups/g/providers/Applications.Core/extenders/x")

// newRotator returns a Sealer and a KeyRotator for db and kek.
func newRotator(t *testing.T, db *sqlite.Store, kek seal.KEK) (*seal.Sealer, *seal.KeyRotator) {
	t.Helper()
	s, err := seal.Open(t.Context(), db, kek)
	if err != nil {
		t.Fatal(err)
	}
	return s, seal.NewKeyRotator(seal.KeyRotatorOptions{Store: db, Sealer: s, Name: "a"})
}

func openStore(t *testing.T) *sqlite.Store {
	t.Helper()
	db, err := sqlite.Open(t.Context(), filepath.Join(t.TempDir(), "radial.db"), sqlite.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	return db
}

func mustOpen(t *testing.T, uri string, former ...string) seal.KEK {
	t.Helper()
	k, err := Open(t.Context(), uri, former, Options{})
	if err != nil {
		t.Fatal(err)
	}
	return k
}

func wrappedKeyset(t *testing.T, db *sqlite.Store) string {
	t.Helper()
	versions, err := db.Versions(t.Context())
	if err != nil || len(versions) == 0 {
		t.Fatalf("Versions = %v, %v; want at least one", versions, err)
	}
	return string(versions[0].Wrapped)
}

func TestKMSPluginSupportsRotationOutageAndMigration(t *testing.T) {
	v := &vault{}
	v.rotate(t, "one")
	uri := servePlugin(t, v)
	db := openStore(t)
	s, k := newRotator(t, db, mustOpen(t, uri))
	value, err := s.Seal(id, "p", "canary")
	if err != nil {
		t.Fatal(err)
	}
	before := wrappedKeyset(t, db)
	if err := k.Rewrap(t.Context()); err != nil || wrappedKeyset(t, db) != before {
		t.Errorf("Rewrap with an unchanged key failed or changed the keyset: %v", err)
	}
	v.rotate(t, "two")
	if err := k.Rewrap(t.Context()); err != nil || wrappedKeyset(t, db) == before {
		t.Errorf("not wrapped with the service's new key: %v", err)
	}
	v.mu.Lock()
	delete(v.keys, "one")
	v.mu.Unlock()
	reopened, _ := newRotator(t, db, mustOpen(t, uri))
	if got, err := reopened.Open(id, "p", value); err != nil || got != "canary" {
		t.Errorf("Open with only the new key = %v, %v; want canary", got, err)
	}

	v.mu.Lock()
	v.unavailable = true
	v.mu.Unlock()
	if _, err := Open(t.Context(), uri, nil, Options{}); err == nil || !strings.Contains(err.Error(), "is it running") {
		t.Errorf("Open during an outage = %v, want a hint to check the plugin", err)
	}
	if err := k.Rewrap(t.Context()); err == nil {
		t.Error("Rewrap during an outage succeeded, want an error")
	}
	if got, err := s.Open(id, "p", value); err != nil || got != "canary" {
		t.Errorf("Open with loaded keysets during an outage = %v, %v; want canary", got, err)
	}
	v.mu.Lock()
	v.unavailable = false
	v.mu.Unlock()

	// Neither another service's key nor a key file unwraps the keyset.
	otherVault := &vault{}
	otherVault.rotate(t, "two")
	if _, err := seal.Open(t.Context(), db, mustOpen(t, servePlugin(t, otherVault))); err == nil || strings.Contains(err.Error(), "canary") {
		t.Errorf("Open with another service's key = %v, want an error without the secret", err)
	}
	path := filepath.Join(t.TempDir(), "key")
	if _, err := seal.LoadOrCreateKey(path); err != nil {
		t.Fatal(err)
	}
	if _, err := seal.Open(t.Context(), db, mustOpen(t, "file://"+path)); !errors.Is(err, seal.ErrWrongKey) {
		t.Errorf("Open with a key file = %v, want ErrWrongKey", err)
	}
	moved, k := newRotator(t, db, mustOpen(t, "file://"+path, uri))
	if err := k.Rewrap(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got, err := moved.Open(id, "p", value); err != nil || got != "canary" {
		t.Errorf("Open after migrating to a key file = %v, %v; want canary", got, err)
	}
	if _, err := seal.Open(t.Context(), db, mustOpen(t, "file://"+path)); err != nil {
		t.Errorf("Open with only the key file: %v", err)
	}
}

func TestOpenRejectsInvalidURIs(t *testing.T) {
	for uri, want := range map[string]string{
		"":                             "unknown scheme",
		"vault://x":                    "unknown scheme",
		"file://key":                   "absolute path",
		"file:///does/not/exist":       "no such file",
		"kms+unix://host/path":         "absolute path",
		"kms+unix:///does/not/exist":   "is it running",
		"secret://ns/name":             "secret://namespace/name/key",
		"secret://ns/name/key/further": "secret://namespace/name/key",
		"secret://ns/name/key":         "--kubeconfig",
		"%":                            "cannot parse",
	} {
		if _, err := Open(t.Context(), uri, nil, Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Open(%q) = %v, want %q", uri, err, want)
		}
	}
}
