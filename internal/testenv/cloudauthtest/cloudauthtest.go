// Package cloudauthtest has a [cloudauth.Source] with fixed identities, for tests of the code that uses one.
package cloudauthtest

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
)

// Source serves fixed identities. It is safe for concurrent use.
type Source struct {
	mu         sync.Mutex
	identities []cloudauth.Azure
}

// Fixed returns a source of the given identities. An identity without an environment serves every environment, and a
// request without an environment gets the first identity.
func Fixed(identities ...cloudauth.Azure) *Source { return &Source{identities: identities} }

// Revoke makes the source refuse an environment from now on.
func (s *Source) Revoke(environment core.ID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.identities = slices.DeleteFunc(slices.Clone(s.identities), func(a cloudauth.Azure) bool { return serves(a, environment) })
}

// Azure implements [cloudauth.Source].
func (s *Source) Azure(_ context.Context, environment core.ID) (cloudauth.Azure, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, a := range s.identities {
		if serves(a, environment) {
			if a.Environment.IsZero() {
				a.Environment = environment
			}
			return a, nil
		}
	}
	return cloudauth.Azure{}, core.Errorf(core.CodeForbidden, "no credential for Azure is granted to environment %s", environment)
}

// ForRun implements [cloudauth.Broker].
func (s *Source) ForRun(r cloudauth.Run) cloudauth.Source { return &runSource{s, r.Environment.ID} }

// Identity implements [cloudauth.Broker]. The source has no identity for programs.
func (s *Source) Identity(ctx context.Context, _ core.Resource, cloud cloudauth.Cloud) (cloudauth.Identity, error) {
	return cloudauth.IdentityOf(ctx, nil, core.Resource{}, cloud)
}

type runSource struct {
	source      *Source
	environment core.ID
}

func (r *runSource) Azure(ctx context.Context, environment core.ID) (cloudauth.Azure, error) {
	if !environment.IsZero() && !environment.Equal(r.environment) {
		return cloudauth.Azure{}, core.Errorf(core.CodeForbidden, "a recipe of %s may not use the identity of %s", r.environment, environment)
	}
	return r.source.Azure(ctx, r.environment)
}

func serves(a cloudauth.Azure, environment core.ID) bool {
	return a.Environment.IsZero() || environment.IsZero() || a.Environment.Equal(environment)
}

// Programs is a [cloudauth.Broker] that gives every environment the same identities. Other clouds are not granted.
type Programs map[cloudauth.Cloud]cloudauth.Identity

// ForRun implements [cloudauth.Broker].
func (Programs) ForRun(cloudauth.Run) cloudauth.Source { return Fixed() }

// Identity implements [cloudauth.Broker].
func (p Programs) Identity(_ context.Context, _ core.Resource, cloud cloudauth.Cloud) (cloudauth.Identity, error) {
	identity, ok := p[cloud]
	if !ok {
		return identity, core.Errorf(core.CodeForbidden, "%w for %s: grant one", cloudauth.ErrNotGranted, cloud)
	}
	return identity, nil
}

// Token is a credential that always returns itself as the access token.
type Token string

// GetToken implements [azcore.TokenCredential].
func (t Token) GetToken(context.Context, policy.TokenRequestOptions) (azcore.AccessToken, error) {
	return azcore.AccessToken{Token: string(t), ExpiresOn: time.Now().Add(time.Hour)}, nil
}
