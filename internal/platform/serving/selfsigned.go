package serving

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/core"
)

// These are the certificate lifetimes. A new CA is published for caOverlap
// before it signs anything, so a client that reloads the bundle at least that often always trusts the server.
const (
	day             = 24 * time.Hour
	caLifetime      = 3650 * day
	caRenewBefore   = 45 * day // remaining validity at which the next CA is generated
	caOverlap       = 15 * day
	leafLifetime    = 30 * day
	leafRenewBefore = 10 * day // remaining validity at which it is renewed
	// clockSkew is how far a client's clock may be behind.
	clockSkew = 5 * time.Minute
)

// refreshInterval is how often the certificates are checked for renewal.
const refreshInterval = time.Hour

// These are the keys of the stored data.
const (
	keyBundle      = "ca.crt"  // CA certificates, the newest first
	keyAuthorities = "ca.key"  // their keys, in the same order
	keyCert        = "tls.crt" // the serving certificate, followed by its CA
	keyKey         = "tls.key"
)

// errConflict means that another process has saved certificates since they were loaded.
var errConflict = errors.New("the certificates were changed by another process")

// Store persists generated certificates, so that all replicas use the same CA, also after a restart.
type Store interface {
	// Load returns the stored data and its version. It returns no data and no error if nothing is stored.
	Load(ctx context.Context) (data map[string][]byte, version string, err error)
	// Save replaces the data of the given version. It returns errConflict if the stored version differs.
	Save(ctx context.Context, data map[string][]byte, version string) error
}

// SelfSignedOptions configures [SelfSigned] certificates. Store and Names are required.
type SelfSignedOptions struct {
	Store Store
	// Names are the DNS names and addresses that clients use.
	Names []string
	// Publish, if set, distributes the CA bundle to clients at startup and whenever it changes. A failure is
	// retried with backoff.
	Publish func(ctx context.Context, bundle []byte) error
	Log     *slog.Logger
	Now     func() time.Time
}

// SelfSigned provides certificates that are signed by a CA that the server generates and rotates.
type SelfSigned struct {
	opts SelfSignedOptions

	mu        sync.Mutex
	serving   *tls.Certificate
	bundle    []byte
	published []byte
}

// OpenSelfSigned loads the stored certificates, and generates those that are missing or due for renewal.
func OpenSelfSigned(ctx context.Context, o SelfSignedOptions) (*SelfSigned, error) {
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	if o.Now == nil {
		o.Now = time.Now
	}
	if len(o.Names) == 0 {
		return nil, errors.New("cannot generate certificates without the names by which clients reach the server: specify --tls-names")
	}
	w := &SelfSigned{opts: o}
	if err := w.Refresh(ctx); err != nil && w.serving == nil {
		return nil, err
	}
	return w, nil
}

// GetCertificate implements [Certificates].
func (w *SelfSigned) GetCertificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.serving, nil
}

// Bundle returns the PEM-encoded CA certificates that clients must trust.
func (w *SelfSigned) Bundle() []byte {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.bundle
}

// Run implements [Certificates]. If the first publication failed, it retries immediately.
func (w *SelfSigned) Run(ctx context.Context) error {
	retry, delay := core.Backoff{Initial: time.Second, Max: time.Minute}, refreshInterval
	if w.publicationDue() {
		delay = 0
	}
	for failures := 0; core.Sleep(ctx, delay) == nil; {
		if err := w.Refresh(ctx); err == nil {
			delay, failures = refreshInterval, 0
		} else if ctx.Err() == nil {
			w.opts.Log.Error("cannot refresh the server's certificates; will retry", "error", err.Error())
			delay = retry.Delay(failures)
			failures++
		}
	}
	return nil
}

func (w *SelfSigned) publicationDue() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.opts.Publish != nil && !bytes.Equal(w.bundle, w.published)
}

// Refresh loads the stored certificates, renews those that are due, and publishes the CA bundle if it has
// changed.
func (w *SelfSigned) Refresh(ctx context.Context) error {
	var data map[string][]byte
	for range 5 {
		stored, version, err := w.opts.Store.Load(ctx)
		if err != nil {
			return fmt.Errorf("cannot load the stored certificates: %w", err)
		}
		changed := false
		if data, changed, err = rotate(stored, w.opts.Names, w.opts.Now()); err != nil {
			return err
		}
		if !changed {
			break
		}
		err = w.opts.Store.Save(ctx, data, version)
		if errors.Is(err, errConflict) {
			data = nil
			continue
		}
		if err != nil {
			return fmt.Errorf("cannot store the new certificates: %w", err)
		}
		w.opts.Log.Info("generated new certificates", "names", w.opts.Names)
		break
	}
	if data == nil {
		return errConflict
	}
	pair, err := tls.X509KeyPair(data[keyCert], data[keyKey])
	if err != nil {
		return err
	}
	w.mu.Lock()
	w.serving, w.bundle = &pair, data[keyBundle]
	w.mu.Unlock()
	if !w.publicationDue() {
		return nil
	}
	if err := w.opts.Publish(ctx, data[keyBundle]); err != nil {
		return fmt.Errorf("cannot publish the CA bundle: %w", err)
	}
	w.mu.Lock()
	w.published = data[keyBundle]
	w.mu.Unlock()
	return nil
}

// authority is a CA certificate with its key.
type authority struct {
	cert *x509.Certificate
	key  crypto.Signer
}

// rotate returns the data to store at the given time, and whether it differs from the stored data. It replaces
// certificates that are due for renewal or cannot be parsed. It has no side effects.
func rotate(stored map[string][]byte, names []string, now time.Time) (map[string][]byte, bool, error) {
	authorities := slices.DeleteFunc(readAuthorities(stored), func(a authority) bool { return !now.Before(a.cert.NotAfter) })
	changed := false
	if len(authorities) == 0 || authorities[0].cert.NotAfter.Sub(now) <= caRenewBefore {
		a, err := newAuthority(now)
		if err != nil {
			return nil, false, err
		}
		authorities = append([]authority{a}, authorities...)
		changed = true
	}
	out := map[string][]byte{keyCert: stored[keyCert], keyKey: stored[keyKey]}
	if !isLeafCurrent(stored, authorities, names, now) {
		cert, key, err := newLeaf(signingAuthority(authorities, now), names, now)
		if err != nil {
			return nil, false, err
		}
		out[keyCert], out[keyKey] = cert, key
		changed = true
	}
	for _, a := range authorities {
		key, err := x509.MarshalPKCS8PrivateKey(a.key)
		if err != nil {
			return nil, false, err
		}
		out[keyBundle] = append(out[keyBundle], encodePEM("CERTIFICATE", a.cert.Raw)...)
		out[keyAuthorities] = append(out[keyAuthorities], encodePEM("PRIVATE KEY", key)...)
	}
	return out, changed || !bytes.Equal(out[keyBundle], stored[keyBundle]), nil
}

// signingAuthority returns the newest CA that has been published for caOverlap, or the oldest if there is none.
func signingAuthority(authorities []authority, now time.Time) authority {
	for _, a := range authorities {
		if now.Sub(a.cert.NotBefore) >= caOverlap {
			return a
		}
	}
	return authorities[len(authorities)-1]
}

func isLeafCurrent(stored map[string][]byte, authorities []authority, names []string, now time.Time) bool {
	pair, err := tls.X509KeyPair(stored[keyCert], stored[keyKey])
	if err != nil {
		return false
	}
	pool := x509.NewCertPool()
	for _, a := range authorities {
		pool.AddCert(a.cert)
	}
	for _, n := range names {
		if _, err := pair.Leaf.Verify(x509.VerifyOptions{Roots: pool, DNSName: n, CurrentTime: now}); err != nil {
			return false
		}
	}
	return pair.Leaf.NotAfter.Sub(now) > leafRenewBefore
}

func readAuthorities(stored map[string][]byte) (out []authority) {
	certs, keys := stored[keyBundle], stored[keyAuthorities]
	for {
		var c, k *pem.Block
		c, certs = pem.Decode(certs)
		k, keys = pem.Decode(keys)
		if c == nil || k == nil {
			return out
		}
		cert, err := x509.ParseCertificate(c.Bytes)
		key, keyErr := x509.ParsePKCS8PrivateKey(k.Bytes)
		s, ok := key.(crypto.Signer)
		if err != nil || keyErr != nil || !ok {
			continue
		}
		if p, ok := s.Public().(*ecdsa.PublicKey); ok && p.Equal(cert.PublicKey) {
			out = append(out, authority{cert, s})
		}
	}
}

func encodePEM(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

func newTemplate(name string, from, to time.Time) (*x509.Certificate, *ecdsa.PrivateKey, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	return &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotBefore: from, NotAfter: to, BasicConstraintsValid: true}, key, err
}

func newAuthority(now time.Time) (authority, error) {
	from := now.Add(-clockSkew)
	// The date distinguishes the CAs when a client displays them.
	t, key, err := newTemplate(authorityName+now.UTC().Format(time.DateOnly), from, from.Add(caLifetime))
	if err != nil {
		return authority{}, err
	}
	t.IsCA, t.MaxPathLenZero = true, true
	t.KeyUsage = x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature
	der, err := x509.CreateCertificate(rand.Reader, t, t, key.Public(), key)
	if err != nil {
		return authority{}, err
	}
	cert, err := x509.ParseCertificate(der)
	return authority{cert, key}, err
}

func newLeaf(ca authority, names []string, now time.Time) (cert, key []byte, err error) {
	to := now.Add(leafLifetime)
	if to.After(ca.cert.NotAfter) {
		to = ca.cert.NotAfter
	}
	t, private, err := newTemplate("radial", now.Add(-clockSkew), to)
	if err != nil {
		return nil, nil, err
	}
	t.KeyUsage = x509.KeyUsageDigitalSignature
	t.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	for _, n := range names {
		if ip := net.ParseIP(n); ip != nil {
			t.IPAddresses = append(t.IPAddresses, ip)
		} else {
			t.DNSNames = append(t.DNSNames, n)
		}
	}
	der, err := x509.CreateCertificate(rand.Reader, t, ca.cert, private.Public(), ca.key)
	if err != nil {
		return nil, nil, err
	}
	raw, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		return nil, nil, err
	}
	return append(encodePEM("CERTIFICATE", der), encodePEM("CERTIFICATE", ca.cert.Raw)...), encodePEM("PRIVATE KEY", raw), nil
}
