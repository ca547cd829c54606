package contexts

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/radial-project/radial/internal/platform/httpclient"
)

// signIn is a session with an OIDC issuer. Its tokens are stored in a separate file that only its owner can
// read.
type signIn struct {
	options OIDC
	name    string
	path    string
	mu      sync.Mutex
}

type storedTokens struct {
	IDToken      string `json:"idToken"`
	RefreshToken string `json:"refreshToken,omitempty"`
}

func (f *File) signInPath(name string) string {
	return filepath.Join(filepath.Dir(f.path), "sign-ins", name+".json")
}

func (f *File) signIn(c Context) *signIn {
	return &signIn{options: *c.OIDC, name: c.Name, path: f.signInPath(c.Name)}
}

// SignIn runs the device authorization flow. It calls show with the URL to open and the code to enter, and
// waits until the user has signed in.
func (f *File) SignIn(ctx context.Context, c Context, show func(url, code string)) error {
	s := f.signIn(c)
	ctx, config, err := s.config(ctx)
	if err != nil {
		return err
	}
	if config.Endpoint.DeviceAuthURL == "" {
		return fmt.Errorf("the OIDC issuer %s does not support device authorization; obtain a token with another tool and use --token-file",
			s.options.Issuer)
	}
	device, err := config.DeviceAuth(ctx)
	if err != nil {
		return fmt.Errorf("cannot start signing in with the OIDC issuer %s: %w (the scopes were %s; change them with --oidc-scopes)",
			s.options.Issuer, redactOAuthError(err), strings.Join(config.Scopes, ","))
	}
	show(cmp.Or(device.VerificationURIComplete, device.VerificationURI), device.UserCode)
	token, err := config.DeviceAccessToken(ctx, device)
	if err != nil {
		return fmt.Errorf("signing in with %s failed: %w", s.options.Issuer, redactOAuthError(err))
	}
	return s.save(token, "")
}

// redactOAuthError keeps the code and description of an OAuth error and drops the response body, which may
// contain secrets.
func redactOAuthError(err error) error {
	var r *oauth2.RetrieveError
	if errors.As(err, &r) && r.ErrorCode != "" {
		return errors.New(strings.TrimSpace(r.ErrorCode + " " + r.ErrorDescription))
	}
	if errors.As(err, &r) {
		return fmt.Errorf("the issuer returned %s", r.Response.Status)
	}
	return err
}

func (s *signIn) config(ctx context.Context) (context.Context, *oauth2.Config, error) {
	var ca []byte
	if s.options.CAFile != "" {
		var err error
		if ca, err = os.ReadFile(s.options.CAFile); err != nil {
			return ctx, nil, fmt.Errorf("cannot read the CA bundle of the OIDC issuer: %w", err)
		}
	}
	client, err := httpclient.ForIssuer(ca)
	if err != nil {
		return ctx, nil, err
	}
	ctx = context.WithValue(oidc.ClientContext(ctx, client), oauth2.HTTPClient, client)
	provider, err := oidc.NewProvider(ctx, s.options.Issuer)
	if err != nil {
		return ctx, nil, fmt.Errorf("discovery of the OIDC issuer %s failed: %w", s.options.Issuer, err)
	}
	scopes := s.options.Scopes
	if len(scopes) == 0 {
		scopes = defaultScopes(provider)
	}
	return ctx, &oauth2.Config{ClientID: s.options.ClientID, Endpoint: provider.Endpoint(), Scopes: scopes}, nil
}

// defaultScopes returns the useful scopes that an issuer advertises, or the standard
// ones if it advertises none. Issuers may refuse a sign-in for one unknown scope.
func defaultScopes(provider *oidc.Provider) []string {
	var discovery struct {
		Scopes []string `json:"scopes_supported"`
	}
	if provider.Claims(&discovery) != nil || len(discovery.Scopes) == 0 {
		return []string{oidc.ScopeOpenID, "profile", "email", oidc.ScopeOfflineAccess}
	}
	scopes := []string{oidc.ScopeOpenID}
	for _, scope := range []string{"profile", "email", "groups", oidc.ScopeOfflineAccess} {
		if slices.Contains(discovery.Scopes, scope) {
			scopes = append(scopes, scope)
		}
	}
	return scopes
}

func (s *signIn) save(token *oauth2.Token, refresh string) error {
	id, _ := token.Extra("id_token").(string)
	if id == "" {
		return fmt.Errorf("the OIDC issuer %s returned no ID token; request the openid scope", s.options.Issuer)
	}
	raw, err := json.Marshal(storedTokens{id, cmp.Or(token.RefreshToken, refresh)})
	if err != nil {
		return err
	}
	return writePrivateFile(s.path, raw)
}

// token returns the stored ID token, renewing it first if it is about to expire.
func (s *signIn) token(ctx context.Context) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	errExpired := fmt.Errorf("the session of context %s has expired; use radial login again", s.name)
	stored, err := s.load()
	if err != nil {
		return "", errExpired
	}
	if time.Until(expiry(stored.IDToken)) > 30*time.Second {
		return stored.IDToken, nil
	}
	if stored.RefreshToken == "" {
		return "", errExpired
	}
	ctx, config, err := s.config(ctx)
	if err != nil {
		return "", err
	}
	token, err := config.TokenSource(ctx, &oauth2.Token{RefreshToken: stored.RefreshToken}).Token()
	var refused *oauth2.RetrieveError
	switch {
	case errors.As(err, &refused) && refused.Response.StatusCode < http.StatusInternalServerError:
		return "", errExpired
	case err != nil:
		return "", fmt.Errorf("cannot renew the token of context %s: %w", s.name, redactOAuthError(err))
	}
	if id, _ := token.Extra("id_token").(string); id == "" {
		return "", fmt.Errorf("the OIDC issuer %s does not renew ID tokens, so %w", s.options.Issuer, errExpired)
	}
	if err := s.save(token, stored.RefreshToken); err != nil {
		return "", err
	}
	stored, err = s.load()
	return stored.IDToken, err
}

func (s *signIn) load() (stored storedTokens, err error) {
	raw, err := os.ReadFile(s.path)
	if err != nil {
		return stored, err
	}
	return stored, json.Unmarshal(raw, &stored)
}

// expiry returns the unverified exp claim of a JWT, or a time in the past if it has none.
func expiry(token string) time.Time {
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return time.Time{}
	}
	raw, err := base64.RawURLEncoding.DecodeString(parts[1])
	var c struct {
		Expires float64 `json:"exp"`
	}
	if err != nil || json.Unmarshal(raw, &c) != nil {
		return time.Time{}
	}
	return time.Unix(int64(c.Expires), 0)
}
