package armtest

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

// Audience is the audience that Entra ID expects in a federated token by default.
const Audience = "api://AzureADTokenExchange"

// SignIn is a recorded request for a token.
type SignIn struct {
	Client, Scope string
	// Subject is the subject of the client assertion, or empty for a client secret.
	Subject string
	// Failure is the code of the refusal, such as AADSTS700213, or empty.
	Failure string
}

// directory holds the state of Entra ID.
type directory struct {
	// applications is keyed by client ID, and includes user-assigned managed identities.
	applications map[string]*application
	// principals maps object IDs to the times of their creation.
	principals map[string]time.Time
	issuers    map[string]jose.JSONWebKeySet
	tokens     map[string]accessToken
	signIns    []SignIn
	// proofs holds the client secrets and the assertions.
	proofs []string
}

type application struct {
	clientID, principalID, secret string
	expired, disabled             bool
	federations                   []federation
	// identity is the ID of the managed identity, or empty for a registered application.
	identity string
}

type federation struct {
	issuer, subject string
	audiences       []string
}

type accessToken struct {
	*application
	audience string
	expires  time.Time
}

func newDirectory() directory {
	return directory{
		applications: map[string]*application{Application: {clientID: Application, principalID: Principal, secret: Password}},
		principals:   map[string]time.Time{Principal: {}}, issuers: map[string]jose.JSONWebKeySet{}, tokens: map[string]accessToken{},
		proofs: []string{Password},
	}
}

func (d *directory) mustApplication(clientID string) *application {
	a := d.applications[clientID]
	if a == nil {
		panic("armtest has no application " + clientID)
	}
	return a
}

// AddApplication registers an application without roles, and returns the object ID of its principal. The secret may be empty.
func (s *Server) AddApplication(clientID, secret string) (principalID string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	a := &application{clientID: clientID, principalID: newGUID(), secret: secret}
	s.applications[clientID], s.principals[a.principalID] = a, time.Time{}
	if secret != "" {
		s.proofs = append(s.proofs, secret)
	}
	return a.principalID
}

// Federate lets the tokens with an issuer, a subject and the audience [Audience] sign in as an application. Until its
// first federation, [Application] accepts any assertion.
func (s *Server) Federate(clientID, issuer, subject string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	a := s.mustApplication(clientID)
	a.federations = append(a.federations, federation{issuer, subject, []string{Audience}})
}

// TrustKeys sets the JSON Web Key Set of an issuer. The signatures of other issuers are not checked.
func (s *Server) TrustKeys(issuer string, jwks []byte) error {
	var keys jose.JSONWebKeySet
	if err := json.Unmarshal(jwks, &keys); err != nil {
		return fmt.Errorf("read the keys of %s: %w", issuer, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.issuers[issuer] = keys
	return nil
}

// ExpireSecret makes an application's client secret expire. Its tokens stay valid.
func (s *Server) ExpireSecret(clientID string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mustApplication(clientID).expired = true
}

// Revoke disables an application, so that it cannot sign in. As in Azure, its tokens stay valid until they expire.
func (s *Server) Revoke(clientID string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mustApplication(clientID).disabled = true
}

// ExpireTokens makes ARM refuse all tokens issued so far as expired.
func (s *Server) ExpireTokens() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for text, token := range s.tokens {
		token.expires = time.Time{}
		s.tokens[text] = token
	}
}

// SignIns returns the requests for tokens so far.
func (s *Server) SignIns() []SignIn {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.signIns)
}

// Token returns a token for ARM without a sign-in.
func (s *Server) Token(clientID string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.issue(s.mustApplication(clientID), s.URL)
}

// Credential returns a credential for [Application] that needs no sign-in.
func (s *Server) Credential() azcore.TokenCredential { return s.CredentialOf(Application) }

// CredentialOf returns a credential for an application that needs no sign-in.
func (s *Server) CredentialOf(clientID string) azcore.TokenCredential { return credential{s, clientID} }

type credential struct {
	s        *Server
	clientID string
}

func (c credential) GetToken(_ context.Context, o policy.TokenRequestOptions) (azcore.AccessToken, error) {
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	audience := c.s.URL
	if slices.Contains(o.Scopes, vaultAudience+"/.default") {
		audience = vaultAudience
	}
	return azcore.AccessToken{Token: c.s.issue(c.s.mustApplication(c.clientID), audience), ExpiresOn: time.Now().Add(time.Hour)}, nil
}

// issue creates a token that has the form and the main claims of a real one.
func (s *Server) issue(a *application, audience string) string {
	token := accessToken{a, audience, time.Now().Add(time.Hour)}
	claims, _ := json.Marshal(object{
		"aud": audience, "iss": s.URL + "/" + Tenant + "/", "exp": token.expires.Unix(), "appid": a.clientID, "idtyp": "app",
		"oid": a.principalID, "sub": a.principalID, "tid": Tenant,
	})
	encode := base64.RawURLEncoding.EncodeToString
	text := encode([]byte(`{"typ":"JWT","alg":"RS256"}`)) + "." + encode(claims) + "." + encode([]byte(randomToken()))
	s.tokens[text] = token
	return text
}

// authenticate returns the caller of ARM, or the refusal of its header Authorization.
func (s *Server) authenticate(authorization string) (*application, reply) {
	token, known := s.tokens[strings.TrimPrefix(authorization, "Bearer ")]
	forARM := []string{s.URL, "https://management.azure.com", "https://management.core.windows.net"}
	var r reply
	switch {
	case authorization == "":
		r = failure(http.StatusUnauthorized, "AuthenticationFailed", "The header Authorization is missing.")
	case !known:
		r = failure(http.StatusUnauthorized, "InvalidAuthenticationToken", "The access token is invalid.")
	case time.Now().After(token.expires):
		r = failure(http.StatusUnauthorized, "ExpiredAuthenticationToken", "The access token has expired.")
	case !slices.Contains(forARM, strings.TrimRight(token.audience, "/")):
		r = failure(http.StatusUnauthorized, "InvalidAuthenticationTokenAudience", "The access token is for '%s'.", token.audience)
	default:
		return token.application, reply{}
	}
	r.header = map[string]string{"WWW-Authenticate": `Bearer authorization_uri="` + s.URL + "/" + Tenant + `", error="invalid_token"`}
	return nil, r
}

// entraError is a refusal of Entra ID. The zero value is none.
type entraError struct {
	status  int
	kind    string
	code    int
	message string
}

func invalidClient(code int, format string, args ...any) entraError {
	return entraError{http.StatusUnauthorized, "invalid_client", code, fmt.Sprintf(format, args...)}
}

func (e entraError) reply() reply {
	trace := newGUID()
	return reply{status: e.status, body: object{
		"error": e.kind, "error_description": fmt.Sprintf("AADSTS%d: %s\r\nTrace ID: %s", e.code, e.message, trace),
		"error_codes": []int{e.code}, "trace_id": trace,
	}}
}

// serveEntra implements the part of Entra ID that issues tokens to an application.
func (s *Server) serveEntra(r *http.Request) reply {
	tenant, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	if tenant != Tenant && tenant != "common" {
		return entraError{http.StatusBadRequest, "invalid_tenant", 90002, "Tenant '" + tenant + "' not found."}.reply()
	}
	if base := s.URL + "/" + Tenant; strings.HasSuffix(r.URL.Path, "/openid-configuration") {
		return reply{status: http.StatusOK, body: object{
			"issuer": base + "/v2.0", "authorization_endpoint": base + "/oauth2/v2.0/authorize", "token_endpoint": base + "/oauth2/v2.0/token",
		}}
	}
	_ = r.ParseForm()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.settle()
	// MSAL appends the scopes of OpenID Connect.
	scope, _, _ := strings.Cut(r.Form.Get("scope"), " ")
	entry := SignIn{Client: r.Form.Get("client_id"), Scope: scope}
	e := s.checkSignIn(r, &entry)
	if e.code != 0 {
		entry.Failure = fmt.Sprint("AADSTS", e.code)
	}
	s.signIns = append(s.signIns, entry)
	if e.code != 0 {
		return e.reply()
	}
	token := s.issue(s.applications[entry.Client], strings.TrimSuffix(scope, "/.default"))
	return reply{status: http.StatusOK, body: object{"token_type": "Bearer", "expires_in": 3599, "access_token": token}}
}

func (s *Server) checkSignIn(r *http.Request, entry *SignIn) entraError {
	a, assertion, secret := s.applications[entry.Client], r.Form.Get("client_assertion"), r.Form.Get("client_secret")
	switch {
	case r.Form.Get("grant_type") != "client_credentials" || !strings.HasSuffix(r.URL.Path, "/oauth2/v2.0/token"):
		return entraError{http.StatusBadRequest, "unsupported_grant_type", 70003, "The grant type is not supported."}
	case a == nil:
		return entraError{http.StatusBadRequest, "unauthorized_client", 700016,
			"Application with identifier '" + entry.Client + "' was not found in the directory."}
	case a.disabled:
		return entraError{http.StatusBadRequest, "unauthorized_client", 7000112, "Application '" + entry.Client + "' is disabled."}
	case !strings.HasSuffix(entry.Scope, "/.default"):
		return entraError{http.StatusBadRequest, "invalid_scope", 1002012, "The scope must end in /.default."}
	case assertion != "" && r.Form.Get("client_assertion_type") == "urn:ietf:params:oauth:client-assertion-type:jwt-bearer":
		s.proofs = append(s.proofs, assertion)
		return s.checkAssertion(a, assertion, entry)
	case secret == "":
		return invalidClient(7000216, "A client assertion or a client secret is required.")
	case secret != a.secret:
		return invalidClient(7000215, "Invalid client secret provided.")
	case a.expired:
		return invalidClient(7000222, "The provided client secret keys for app '%s' are expired.", a.clientID)
	}
	return entraError{}
}

func (s *Server) checkAssertion(a *application, assertion string, entry *SignIn) entraError {
	var claims jwt.Claims
	token, err := jwt.ParseSigned(assertion, []jose.SignatureAlgorithm{jose.RS256, jose.PS256, jose.ES256})
	if err == nil {
		err = token.UnsafeClaimsWithoutVerification(&claims)
	}
	entry.Subject = claims.Subject
	left := s.federationsOf(a)
	keep := func(test func(federation) bool) bool {
		left = slices.DeleteFunc(left, func(f federation) bool { return !test(f) })
		return len(left) > 0
	}
	const noMatch = "No matching federated identity record found for presented assertion "
	switch keys, trusted := s.issuers[claims.Issuer]; {
	case a.clientID == Application && len(left) == 0:
	case err != nil:
		return invalidClient(50027, "The JWT is invalid or malformed.")
	case claims.Expiry == nil || claims.ValidateWithLeeway(jwt.Expected{Time: time.Now()}, 5*time.Minute) != nil:
		return invalidClient(700024, "Client assertion is not within its valid time range.")
	case len(left) == 0:
		return invalidClient(70025, "The client '%s' has no configured federated identity credentials.", a.clientID)
	case !keep(func(f federation) bool { return f.issuer == claims.Issuer }):
		return invalidClient(700211, noMatch+"issuer '%s'.", claims.Issuer)
	case !keep(func(f federation) bool { return f.subject == claims.Subject }):
		return invalidClient(700213, noMatch+"subject '%s'.", claims.Subject)
	case !keep(func(f federation) bool { return slices.ContainsFunc(f.audiences, claims.Audience.Contains) }):
		return invalidClient(700212, noMatch+"audience '%s'.", strings.Join(claims.Audience, " "))
	case trusted && !slices.ContainsFunc(keys.Keys, func(key jose.JSONWebKey) bool { return token.Claims(key) == nil }):
		return invalidClient(700027, "Client assertion failed signature validation.")
	}
	return entraError{}
}
