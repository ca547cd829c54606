package dashboard

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
	"github.com/radial-project/radial/internal/core"
)

// maxGrantBytes limits the body that an anonymous caller can make the server read.
const maxGrantBytes = 64 << 10

// SignIn serves the dashboard's single sign-on. The server talks to the issuer for the page, so that the client's secret stays here
// and the page contacts only its own server. There is no cookie and no session: the page sends the ID token as a bearer token.
type SignIn struct{ Issuers map[string]*auth.Issuer }

// Routes adds public routes, which must precede those of the files.
func (s SignIn) Routes(add auth.AddRoute) {
	add("dashboard/signin", auth.Methods{"GET": auth.Public.To(s.list)})
	add("dashboard/signin/start", auth.Methods{"GET": auth.Public.To(s.start)})
	add("dashboard/signin/token", auth.Methods{"POST": auth.Public.To(s.exchange).Within(boundary.Exempt)})
}

func (s SignIn) list(w http.ResponseWriter, _ *armhttp.Request) error {
	return writeUncached(w, wire.SignInOptions{Issuers: append([]string{}, slices.Sorted(maps.Keys(s.Issuers))...)})
}

func (s SignIn) start(w http.ResponseWriter, r *armhttp.Request) error {
	issuer, err := s.issuer(r.Query("issuer"))
	if err != nil {
		return err
	}
	if !isDashboard(r.Query("redirectUri")) {
		return core.Errorf(core.CodeBadRequest, "redirectUri must be the address of the dashboard, which ends in /dashboard/")
	}

	start, err := issuer.StartSignIn(r.Context(), r.Query("redirectUri"))
	if err != nil {
		return err
	}
	return writeUncached(w, start)
}

func (s SignIn) exchange(w http.ResponseWriter, r *armhttp.Request) error {
	raw, err := armhttp.ReadLarge(w, r, maxGrantBytes, armhttp.MediaJSON)
	if err != nil {
		return err
	}
	var grant wire.SignInGrant
	err = json.Unmarshal(raw, &grant)
	hasCode := grant.Code != "" && grant.Verifier != "" && isDashboard(grant.RedirectURI)
	if err != nil || (!hasCode && grant.RefreshToken == "") {
		return core.Errorf(core.CodeBadRequest, "the body needs a refreshToken, or a code with its verifier and the dashboard's redirectUri")
	}

	issuer, err := s.issuer(grant.Issuer)
	if err != nil {
		return err
	}
	tokens, err := issuer.Exchange(r.Context(), grant)
	if err != nil {
		return err
	}
	return writeUncached(w, tokens)
}

func (s SignIn) issuer(address string) (*auth.Issuer, error) {
	if issuer := s.Issuers[address]; issuer != nil {
		return issuer, nil
	}
	return nil, core.Errorf(core.CodeBadRequest, "the dashboard has no client at the OIDC issuer %.200q: reload the page", address)
}

// isDashboard reports whether a redirect URI can be the dashboard's. Behind a proxy the server does not know its public address, so
// the issuer checks the rest.
func isDashboard(redirectURI string) bool {
	u, err := url.Parse(redirectURI)
	return err == nil && u.Host != "" && strings.HasSuffix(u.Path, "/dashboard/")
}

func writeUncached(w http.ResponseWriter, v any) error {
	w.Header().Set("Cache-Control", "no-store")
	return armhttp.WriteJSON(w, http.StatusOK, v)
}
