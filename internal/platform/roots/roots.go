// Package roots gives root certificates to a program that runs in an image built from scratch. A main package imports it
// for its side effect, and must set x509usefallbackroots=1 with a go:debug directive. Without that, Go would trust only the
// certificates in SSL_CERT_DIR once that directory has any.
package roots

import (
	"cmp"
	"crypto/x509"
	"os"
	"runtime"

	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// systemBundle is where most Linux distributions keep their root certificates.
const systemBundle = "/etc/ssl/certs/ca-certificates.crt"

// init lets the embedded roots take the place of a missing bundle, so that SSL_CERT_DIR adds to them and SSL_CERT_FILE
// replaces them. Parsing them is a noticeable part of a short command, so it is skipped where they would not be used.
func init() {
	info, err := os.Stat(cmp.Or(os.Getenv("SSL_CERT_FILE"), systemBundle))
	if runtime.GOOS != "linux" || err == nil && info.Size() > 0 {
		return
	}
	pool, err := x509.SystemCertPool()
	if err != nil {
		pool = x509.NewCertPool()
	}
	if os.Getenv("SSL_CERT_DIR") == "" && !pool.Equal(x509.NewCertPool()) {
		return // This system has its roots elsewhere.
	}
	for root := range bundle.Roots() {
		if certificate, err := x509.ParseCertificate(root.Certificate); err == nil {
			pool.AddCertWithConstraint(certificate, root.Constraint)
		}
	}
	x509.SetFallbackRoots(pool)
}
