package serving

import (
	"crypto/x509"
	"slices"
	"strings"
	"time"

	"k8s.io/client-go/util/cert"
)

// authorityName begins the common name of every generated CA.
const authorityName = "radial authority "

// Expiry says how long a client can rely on its copy of a CA bundle.
type Expiry struct {
	// End is when the copy may stop verifying the server. A generated CA stops signing a month before it expires.
	End time.Time
	// Renew is when the client should get a new copy. The successor of a generated CA has been published by then.
	Renew time.Time
	// Generated reports whether the CA is one of [SelfSigned].
	Generated bool
}

// ExpiryOf returns the expiry of a bundle in PEM format, which is that of its last generated CA, or else that of its last CA.
func ExpiryOf(bundle []byte) (Expiry, error) {
	authorities, err := cert.ParseCertsPEM(bundle)
	if err != nil {
		return Expiry{}, err
	}
	slices.SortFunc(authorities, func(a, b *x509.Certificate) int { return b.NotAfter.Compare(a.NotAfter) })

	for _, ca := range authorities {
		if strings.HasPrefix(ca.Subject.CommonName, authorityName) {
			successor := ca.NotAfter.Add(-caRenewBefore)
			return Expiry{End: successor.Add(caOverlap - clockSkew), Renew: successor.Add(2 * refreshInterval), Generated: true}, nil
		}
	}

	last := authorities[0]
	notice := min(30*day, last.NotAfter.Sub(last.NotBefore)/4)
	return Expiry{End: last.NotAfter, Renew: last.NotAfter.Add(-notice)}, nil
}
