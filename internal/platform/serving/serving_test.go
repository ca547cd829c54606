package serving

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/radial-project/radial/internal/platform/atomicfile"
	"github.com/radial-project/radial/internal/testenv/wait"
)

var startTime = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// memoryStore is an in-memory Store. conflicts is the number of saves that fail before one succeeds.
type memoryStore struct {
	data      map[string][]byte
	version   string
	conflicts int
	saves     int
}

func (m *memoryStore) Load(context.Context) (map[string][]byte, string, error) {
	return m.data, m.version, nil
}

func (m *memoryStore) Save(_ context.Context, data map[string][]byte, version string) error {
	if m.conflicts > 0 {
		m.conflicts--
		return errConflict
	}
	if version != m.version {
		return errConflict
	}
	m.saves++
	m.data, m.version = data, version+"x"
	return nil
}

func leaf(t *testing.T, w *SelfSigned) *x509.Certificate {
	t.Helper()
	c, err := w.GetCertificate(nil)
	if err != nil {
		t.Fatal(err)
	}
	return c.Leaf
}

// This test simulates the two years around the end of a CA. A client that reloads the bundle every 14 days must
// always trust the serving certificate, which may be valid for at most 90 days.
func TestRotationKeepsTheCertificateTrusted(t *testing.T) {
	t.Parallel()
	now := startTime
	stored := &memoryStore{}
	w, err := OpenSelfSigned(t.Context(),
		SelfSignedOptions{Store: stored, Names: []string{"radial-server.radial-system.svc", "127.0.0.1"}, Now: func() time.Time { return now }})
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(w.Bundle())
	now = now.Add(caLifetime - 365*day)
	read := now
	leaves := map[string]bool{}
	for end := now.AddDate(2, 0, 0); now.Before(end); now = now.Add(6 * time.Hour) {
		if err := w.Refresh(t.Context()); err != nil {
			t.Fatal(err)
		}
		c := leaf(t, w)
		leaves[c.SerialNumber.String()] = true
		for _, name := range []string{"radial-server.radial-system.svc", "127.0.0.1"} {
			if _, err := c.Verify(x509.VerifyOptions{Roots: roots, DNSName: name, CurrentTime: now}); err != nil {
				t.Fatalf("on day %d, a client with the bundle of day %d rejects the certificate: %v", int(now.Sub(startTime)/day),
					int(read.Sub(startTime)/day), err)
			}
		}
		if life := c.NotAfter.Sub(c.NotBefore); life > 90*day || !now.Before(c.NotAfter) {
			t.Fatalf("a certificate is valid for %s, until %s; want at most 90 days and still valid at %s", life, c.NotAfter, now)
		}
		if now.Sub(read) >= 14*day {
			roots, read = x509.NewCertPool(), now
			roots.AppendCertsFromPEM(w.Bundle())
		}
	}
	if n := len(leaves); n < 24 || n > 50 {
		t.Errorf("got %d certificates in two years, want 24 to 50", n)
	}
	if stored.saves > 80 {
		t.Errorf("got %d saves in two years, want at most 80", stored.saves)
	}
}

// The releases up to 0.5.0 have announced the end of their CAs, which last 90 days.
func TestShortLivedAuthorityIsReplacedAsAnnouncedAndThenForYears(t *testing.T) {
	t.Parallel()
	names := []string{"localhost"}
	stored, _, err := rotate(nil, names, startTime)
	if err != nil {
		t.Fatal(err)
	}
	old := readAuthorities(stored)[0]
	old.cert.NotAfter = old.cert.NotBefore.Add(90 * day)
	der, err := x509.CreateCertificate(rand.Reader, old.cert, old.cert, old.key.Public(), old.key)
	if err != nil {
		t.Fatal(err)
	}
	stored[keyBundle] = encodePEM("CERTIFICATE", der)

	for age, wantYears := range map[time.Duration]bool{44 * day: false, 45 * day: true} {
		next, _, err := rotate(stored, names, startTime.Add(age))
		expiry, _ := ExpiryOf(next[keyBundle])
		if err != nil || expiry.End.After(startTime.AddDate(9, 0, 0)) != wantYears {
			t.Errorf("on day %d, the bundle is good until %s (%v), want years: %t", age/day, expiry.End, err, wantYears)
		}
	}
}

func TestRestartKeepsTheAuthority(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "tls")
	open := func(names ...string) *SelfSigned {
		t.Helper()
		w, err := OpenSelfSigned(t.Context(), SelfSignedOptions{Store: DirStore{dir}, Names: names, Now: func() time.Time { return startTime }})
		if err != nil {
			t.Fatal(err)
		}
		return w
	}
	first := open("localhost")
	restarted := open("localhost")
	if string(first.Bundle()) != string(restarted.Bundle()) || !leaf(t, first).Equal(leaf(t, restarted)) {
		t.Error("a restart generated new certificates")
	}
	renamed := open("localhost", "radial.example.com")
	if string(first.Bundle()) != string(renamed.Bundle()) || leaf(t, renamed).VerifyHostname("radial.example.com") != nil {
		t.Error("a new name is not served under the same authority")
	}
	published, err := os.ReadFile(filepath.Join(dir, "ca.crt"))
	if err != nil || string(published) != string(first.Bundle()) || strings.Contains(string(published), "PRIVATE") {
		t.Errorf("ca.crt does not contain exactly the CA bundle (read error: %v)", err)
	}
	if info, _ := os.Stat(filepath.Join(dir, "certificates.json")); info.Mode().Perm() != 0o600 {
		t.Errorf("the key file has mode %v, want 0600", info.Mode())
	}
}

func TestReplicasShareOneAuthority(t *testing.T) {
	t.Parallel()
	stored := &memoryStore{conflicts: 2}
	o := SelfSignedOptions{Store: stored, Names: []string{"localhost"}, Now: func() time.Time { return startTime }}
	one, err := OpenSelfSigned(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	two, err := OpenSelfSigned(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	if string(one.Bundle()) != string(two.Bundle()) || stored.saves != 1 {
		t.Errorf("got %d saves, want 1 and the same bundle in both replicas", stored.saves)
	}
	if _, err := OpenSelfSigned(t.Context(),
		SelfSignedOptions{Store: &memoryStore{conflicts: 100}, Names: []string{"x"}}); !errors.Is(err, errConflict) {
		t.Errorf("got %v after repeated conflicts, want errConflict", err)
	}
}

func TestBundleIsPublishedOncePerChange(t *testing.T) {
	t.Parallel()
	now, fail, published := startTime, true, 0
	w, err := OpenSelfSigned(t.Context(), SelfSignedOptions{Store: &memoryStore{}, Names: []string{"x"}, Now: func() time.Time { return now },
		Publish: func(context.Context, []byte) error {
			if fail {
				return errors.New("no")
			}
			published++
			return nil
		}})
	if err != nil {
		t.Fatal(err) // A failure to publish must not prevent serving.
	}
	fail = false
	for range 3 {
		if err := w.Refresh(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if published != 1 {
		t.Errorf("published %d times, want 1", published)
	}
	now = now.Add(caLifetime - caRenewBefore)
	if err := w.Refresh(t.Context()); err != nil || published != 2 {
		t.Errorf("published %d times after a CA rotation (error: %v), want 2", published, err)
	}
}

func TestFilesAreReloadedWithoutRestart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	cert, key := filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key")
	write := func() *x509.Certificate {
		a, err := newAuthority(time.Now())
		if err != nil {
			t.Fatal(err)
		}
		c, k, err := newLeaf(a, []string{"localhost"}, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		for path, content := range map[string][]byte{cert: c, key: k} {
			if err := atomicfile.Write(path, content, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		pair, err := tls.X509KeyPair(c, k)
		if err != nil {
			t.Fatal(err)
		}
		return pair.Leaf
	}
	first := write()
	f, err := Files(cert, key)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- f.Run(ctx) }()
	listener, err := tls.Listen("tcp", "127.0.0.1:0", Config(f))
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		for {
			c, err := listener.Accept()
			if err != nil {
				return
			}
			go func() { _ = c.(*tls.Conn).Handshake(); _ = c.Close() }()
		}
	}()
	served := func() *x509.Certificate {
		c, err := tls.Dial("tcp", listener.Addr().String(), &tls.Config{InsecureSkipVerify: true})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		return c.ConnectionState().PeerCertificates[0]
	}
	if !served().Equal(first) {
		t.Fatal("the served certificate is not the one in the file")
	}
	second := write()
	wait.Until(t, "the new certificate is served", func() bool { return served().Equal(second) })
	cancel()
	if err := <-done; err != nil {
		t.Error(err)
	}
	if _, err := Files(cert, filepath.Join(dir, "missing")); err == nil {
		t.Error("Files succeeded with a missing key, want an error")
	}
}

func TestPlainHTTPRequiresDeveloperModeOnLoopback(t *testing.T) {
	t.Parallel()
	for listen, want := range map[string]struct {
		developer bool
		message   string
	}{
		"127.0.0.1:8080": {true, ""}, "[::1]:0": {true, ""}, "localhost:1": {true, ""},
		"0.0.0.0:8080": {true, "loopback only"}, ":8080": {true, "loopback only"}, "10.0.0.1:1": {true, "loopback only"},
		"radial:1":       {true, "loopback only"},
		"127.0.0.2:8080": {false, "--tls-cert-file"}, "[::]:443": {false, "--tls-cert-file"}, "8080": {false, "host:port"},
	} {
		err := CheckPlain(listen, want.developer)
		if (err == nil) != (want.message == "") || err != nil && !strings.Contains(err.Error(), want.message) {
			t.Errorf("%s (developer mode %v): got error %v, want %q", listen, want.developer, err, want.message)
		}
	}
}

func TestFailedPublicationIsRetriedBeforeTheNextRefresh(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), refreshInterval/2)
		defer cancel()
		attempts := 0
		w, err := OpenSelfSigned(ctx,
			SelfSignedOptions{Store: &memoryStore{}, Names: []string{"x"}, Publish: func(context.Context, []byte) error {
				if attempts++; attempts < 4 {
					return errors.New("the API server is unavailable")
				}
				return nil
			}})
		if err != nil {
			t.Fatal(err)
		}
		if err := w.Run(ctx); err != nil || attempts != 4 {
			t.Errorf("Run made %d attempts to publish (error: %v), want three failures and one success", attempts, err)
		}
	})
}
