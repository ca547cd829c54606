package auth

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/oidcclient"
	"github.com/radial-project/radial/internal/text/document"
)

// DashboardClient is the client of an issuer with which the dashboard signs in.
type DashboardClient struct {
	ClientID string `json:"clientId"`
	// ClientSecretFile is empty for a public client. It is read for each use, so that a new secret needs no restart.
	ClientSecretFile string   `json:"clientSecretFile,omitempty"`
	Scopes           []string `json:"scopes,omitempty"`
}

// DashboardIssuers returns the issuers that have a [DashboardClient], by their URLs. h is nil in developer mode, which has none.
func (h *Authorizer) DashboardIssuers() map[string]*Issuer {
	if h == nil {
		return nil
	}
	issuers := map[string]*Issuer{}
	for _, issuer := range h.opts.Authenticator.opts.Issuers {
		if issuer.opts.Dashboard != nil {
			issuers[issuer.opts.URL] = issuer
		}
	}
	return issuers
}

// StartSignIn begins a sign-in of the dashboard. The server remembers nothing of it, so that any replica can finish it.
func (i *Issuer) StartSignIn(ctx context.Context, redirectURI string) (wire.SignInStart, error) {
	client, err := i.dashboardClient()
	if err != nil {
		return wire.SignInStart{}, err
	}
	if len(i.opts.Dashboard.Scopes) == 0 && slices.Contains(client.Scopes(), "groups") {
		_ = client.CheckCode(ctx, redirectURI) // That scope may be another client's. The browser shows any other refusal.
	}

	start, err := client.StartCode(redirectURI)
	if err != nil {
		return start, core.Errorf(core.CodeBadRequest, "cannot sign in with %s: %w", i.opts.URL, err)
	}
	return start, nil
}

// Exchange finishes or renews a sign-in of the dashboard. The ID token is verified like any other, whenever it is used.
func (i *Issuer) Exchange(ctx context.Context, grant wire.SignInGrant) (wire.SignInTokens, error) {
	client, err := i.dashboardClient()
	if err != nil {
		return wire.SignInTokens{}, err
	}

	tokens, err := client.Exchange(ctx, grant)
	switch {
	case oidcclient.CodeOf(err) != "", errors.Is(err, oidcclient.ErrNoIDToken):
		return tokens, core.Errorf(core.CodeBadRequest, "signing in with %s failed: %.500s", i.opts.URL, err.Error())
	case err != nil:
		return tokens, core.Errorf(core.CodeUnavailable, "the OIDC issuer %s has not answered the request for tokens: try again", i.opts.URL)
	}
	return tokens, nil
}

func (i *Issuer) dashboardClient() (*oidcclient.Client, error) {
	provider, err := i.discover()
	if err != nil {
		return nil, core.Errorf(core.CodeUnavailable, "cannot reach the OIDC issuer %s: try again", i.opts.URL)
	}

	d := i.opts.Dashboard
	registration := oidcclient.Registration{ID: d.ClientID, Scopes: d.Scopes}
	if d.ClientSecretFile != "" {
		secret, err := os.ReadFile(d.ClientSecretFile)
		if err == nil {
			secret, err = document.Text(secret)
		}
		if err != nil {
			i.opts.Log.Error("cannot read the secret of the dashboard's OIDC client", "issuer", i.opts.URL, "error", err.Error())
			return nil, core.Errorf(core.CodeUnavailable, "the server cannot read the secret of the OIDC client %s: "+
				"ask an administrator to check the issuer's dashboard settings", d.ClientID)
		}
		registration.Secret = strings.TrimSpace(string(secret))
	}
	return oidcclient.New(provider, i.client, registration), nil
}
