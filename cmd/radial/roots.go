package main

import (
	"cmp"
	"crypto/x509"
	"os"

	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// systemBundle is where most Linux distributions keep their root certificates.
const systemBundle = "/etc/ssl/certs/ca-certificates.crt"

// init provides root certificates for systems that have none, such as an image built from scratch. The system's own
// take precedence. Parsing the embedded ones is a noticeable part of a short command, so it is skipped where they
// would not be used.
func init() {
	if info, err := os.Stat(cmp.Or(os.Getenv("SSL_CERT_FILE"), systemBundle)); err == nil && info.Size() > 0 {
		return
	}
	pool := x509.NewCertPool()
	for root := range bundle.Roots() {
		if certificate, err := x509.ParseCertificate(root.Certificate); err == nil {
			pool.AddCertWithConstraint(certificate, root.Constraint)
		}
	}
	x509.SetFallbackRoots(pool)
}
