// Package httpclient builds the HTTP clients with which Radial reaches other
// services: clusters, registries, web servers, Azure, OIDC issuers and extensions.
//
// Every client limits the time of a request and the size of a response, and
// refuses redirects unless its options allow them. A client with a [Policy] checks
// each address that it connects to. Callers pass errors through [Explain] before
// they show or log them, because HTTP libraries and decoders quote their input.
package httpclient

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"
)

const (
	defaultTimeout  = 30 * time.Second
	defaultMaxBytes = 1 << 20
	maxRedirects    = 5
)

// Options configure a client.
type Options struct {
	// Addresses restricts where the client connects. It is nil only for
	// destinations that the person who runs the process configured.
	Addresses *Policy
	// Roots are the trusted certificate authorities; nil means the system's.
	Roots *x509.CertPool
	// Timeout limits a request with its redirects and its body; 0 means 30 seconds.
	Timeout time.Duration
	// MaxBytes limits a response body after decompression; 0 means 1 MiB.
	MaxBytes int64
	// Redirects decides which redirects are followed; nil refuses all.
	Redirects RedirectRule
}

// RedirectRule returns nil if a request for first may be redirected to next. Its error is shown to users.
// Regardless of the rule, a redirect never leaves TLS, and only GET and HEAD go to another origin, without
// their credentials.
type RedirectRule func(first, next *url.URL) error

// New returns a client that honours the current proxy settings of the environment.
func New(o Options) *http.Client {
	transport := newTransport(o.Addresses, &tls.Config{RootCAs: o.Roots, MinVersion: tls.VersionTLS12})
	return &http.Client{
		Transport:     sizeLimit{transport, cmp.Or(o.MaxBytes, defaultMaxBytes)},
		Timeout:       cmp.Or(o.Timeout, defaultTimeout),
		CheckRedirect: o.Redirects.check,
	}
}

// ForIssuer returns a client for a configured OIDC issuer. See [Roots] for ca.
func ForIssuer(ca []byte) (*http.Client, error) {
	roots, err := Roots(ca)
	if err != nil {
		return nil, err
	}
	return New(Options{Roots: roots, Timeout: 10 * time.Second, Redirects: SameOrigin}), nil
}

// Roots returns the system's certificate authorities together with those of a PEM
// bundle, or nil if the bundle is empty.
func Roots(ca []byte) (*x509.CertPool, error) {
	if len(ca) == 0 {
		return nil, nil
	}
	pool, err := x509.SystemCertPool()
	if err != nil {
		pool = x509.NewCertPool()
	}
	if !pool.AppendCertsFromPEM(ca) {
		return nil, errors.New("the CA bundle contains no PEM certificate")
	}
	return pool, nil
}

// SameOrigin is the [RedirectRule] that keeps the scheme, the host and the port.
func SameOrigin(first, next *url.URL) error {
	if first.Scheme != next.Scheme || !strings.EqualFold(first.Hostname(), next.Hostname()) || port(first) != port(next) {
		return errors.New("it redirects to another server, which is not followed: use the final address")
	}
	return nil
}

func (rule RedirectRule) check(r *http.Request, via []*http.Request) error {
	switch {
	case rule == nil:
		return refuse("it responds with a redirect, and redirects are not followed: use the final address")
	case len(via) > maxRedirects:
		return refuse("it redirects more than %d times", maxRedirects)
	case r.URL.Scheme != "https" && r.URL.Scheme != via[len(via)-1].URL.Scheme:
		return refuse("it redirects to a scheme other than https, which is not followed")
	}
	first := via[0]
	if err := rule(first.URL, r.URL); err != nil {
		return refuse("%v", err)
	}
	r.Header.Del("Referer") // The query of the previous URL may be a token.
	if err := SameOrigin(first.URL, r.URL); err != nil {
		if first.Method != http.MethodGet && first.Method != http.MethodHead {
			return refuse("%v", err)
		}
		r.Header.Del("Authorization")
		r.Header.Del("Cookie")
	}
	return nil
}

func port(u *url.URL) string {
	if u.Scheme == "http" {
		return cmp.Or(u.Port(), "80")
	}
	return cmp.Or(u.Port(), "443")
}
