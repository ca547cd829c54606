package credential

import (
	"context"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
)

// knownTimeout limits how long a response waits for the issuer if it can do without.
const knownTimeout = 3 * time.Second

// Issuer returns the issuer of the ServiceAccount tokens of the server's cluster, or "" if the server has no cluster.
func (s *Service) Issuer(ctx context.Context) (string, error) { return s.o.Issuer.URL(ctx) }

// issuerIfKnown returns "" if the cluster does not answer soon.
func (s *Service) issuerIfKnown(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, knownTimeout)
	defer cancel()
	issuer, _ := s.Issuer(ctx)
	return issuer
}

// Warning says which values of an environment contradict what the server knows, or returns "". It reads only what the environment
// names, and is silent about what it cannot read.
func (s *Service) Warning(ctx context.Context, environment core.Resource) string {
	known := cloudauth.Known{Cluster: s.o.Cluster}
	if cloudauth.IssuersOf(environment).IssuerOf(known.Cluster, known.Cluster) != "" {
		known.Issuer = s.issuerIfKnown(ctx)
	}
	if cloudauth.ProvidersOf(environment).Account != "" {
		if r, _, ok, _ := s.granted(ctx, cloudauth.InAWS, environment); ok {
			known.Account = r.Account()
		}
	}
	return strings.Join(known.Contradictions(environment), "; ")
}
