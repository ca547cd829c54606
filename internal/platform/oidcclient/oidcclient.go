// Package oidcclient obtains a user's tokens from an OIDC issuer, for the command line and the dashboard. It configures the
// OAuth library for the differences between issuers. Its errors never contain a token or the client's secret.
package oidcclient

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/platform/httpclient"
)

// ErrNoIDToken is the error for a response that has only an access token.
var ErrNoIDToken = errors.New("the issuer returned no ID token")

// These are the codes of a [Refusal] that have a remedy of their own.
const (
	InvalidClient = "invalid_client"
	InvalidScope  = "invalid_scope"
)

// Refusal is an issuer's answer that repeating the request would not change.
type Refusal struct{ Code, Description string }

func (r *Refusal) Error() string { return strings.TrimSpace(r.Code + " " + r.Description) }

// CodeOf returns the code of a [Refusal], or "" for any other error.
func CodeOf(err error) string {
	if refusal, ok := errors.AsType[*Refusal](err); ok {
		return refusal.Code
	}
	return ""
}

// Registration describes a client of an issuer. A public client has no Secret, and Scopes has a default.
type Registration struct {
	ID, Secret string
	Scopes     []string
}

// Client is a registered client of one issuer. It is not safe for concurrent use, but its copies are independent.
type Client struct {
	config oauth2.Config
	http   *http.Client
	entra  bool
	// chosenScopes means that the registration names the scopes, so none may be left out.
	chosenScopes bool
	// deviceVerifier is set if the device flow that has begun uses PKCE.
	deviceVerifier string
}

// New returns a client that sends its requests with httpClient.
func New(provider *oidc.Provider, httpClient *http.Client, r Registration) *Client {
	var discovery struct {
		Scopes     []string `json:"scopes_supported"`
		Methods    []string `json:"token_endpoint_auth_methods_supported"`
		EntraCloud string   `json:"cloud_instance_name"`
	}
	_ = provider.Claims(&discovery) // All these fields are optional.

	config := oauth2.Config{ClientID: r.ID, ClientSecret: r.Secret, Endpoint: provider.Endpoint(), Scopes: r.Scopes}
	if len(config.Scopes) == 0 {
		config.Scopes = defaultScopes(discovery.Scopes)
	}

	// Without a style, the library sends every request that fails a second time, including each poll of the device flow.
	config.Endpoint.AuthStyle = oauth2.AuthStyleInParams
	if r.Secret != "" && len(discovery.Methods) > 0 && !slices.Contains(discovery.Methods, "client_secret_post") {
		config.Endpoint.AuthStyle = oauth2.AuthStyleInHeader
	}
	return &Client{config: config, http: httpClient, entra: discovery.EntraCloud != "", chosenScopes: len(r.Scopes) > 0}
}

// defaultScopes returns the useful scopes that an issuer advertises, or the standard ones if it advertises none. Issuers may refuse a
// sign-in for one unknown scope.
func defaultScopes(supported []string) []string {
	if len(supported) == 0 {
		return []string{oidc.ScopeOpenID, "profile", "email", oidc.ScopeOfflineAccess}
	}
	scopes := []string{oidc.ScopeOpenID}
	for _, scope := range []string{"profile", "email", "groups", oidc.ScopeOfflineAccess} {
		if slices.Contains(supported, scope) {
			scopes = append(scopes, scope)
		}
	}
	return scopes
}

// withAcceptedScopes calls begin, and again with fewer of the default scopes while the issuer refuses those. Keycloak advertises the
// scopes of all its clients.
func (c *Client) withAcceptedScopes(begin func() error) error {
	all := c.config.Scopes
	err := begin()
	for _, omitted := range [][]string{{"groups"}, {oidc.ScopeOfflineAccess}, {"groups", oidc.ScopeOfflineAccess}} {
		fewer := slices.DeleteFunc(slices.Clone(all), func(scope string) bool { return slices.Contains(omitted, scope) })
		if CodeOf(err) == InvalidScope && !c.chosenScopes && len(fewer) == len(all)-len(omitted) {
			c.config.Scopes = fewer
			err = begin()
		}
	}
	if err != nil {
		c.config.Scopes = all
	}
	return err
}

// Scopes returns the scopes that the client requests.
func (c *Client) Scopes() []string { return c.config.Scopes }

// HasDeviceFlow reports whether the issuer offers the device flow to any client.
func (c *Client) HasDeviceFlow() bool { return c.config.Endpoint.DeviceAuthURL != "" }

// StartCode begins an authorization code flow with PKCE. It sends no request.
func (c *Client) StartCode(redirectURI string) (arm.SignInStart, error) {
	// A browser would run an address of another scheme, or pass it to another program.
	if u, err := url.Parse(c.config.Endpoint.AuthURL); err != nil || (u.Scheme != "https" && u.Scheme != "http") {
		return arm.SignInStart{}, errors.New("the issuer has no authorization endpoint")
	}

	start := arm.SignInStart{State: rand.Text(), Verifier: oauth2.GenerateVerifier()}
	options := []oauth2.AuthCodeOption{oauth2.SetAuthURLParam("redirect_uri", redirectURI), oauth2.S256ChallengeOption(start.Verifier)}
	if !slices.Contains(c.config.Scopes, oidc.ScopeOfflineAccess) {
		options = append(options, oauth2.AccessTypeOffline) // Google has this in place of the scope.
	}
	if !c.entra { // The standard and Google give a refresh token only with consent. Entra ID would refuse users who may not give it.
		options = append(options, oauth2.ApprovalForce)
	}
	start.URL = c.config.AuthCodeURL(start.State, options...)
	return start, nil
}

// CheckCode returns a [Refusal] if the issuer rejects a flow before it asks who the user is, as for an unknown redirect URI. A browser
// would show that to the user, but never tell the client. Afterwards, [Client.StartCode] leaves out the default scopes that were refused.
func (c *Client) CheckCode(ctx context.Context, redirectURI string) error {
	return c.withAcceptedScopes(func() error { return c.tryCode(ctx, redirectURI) })
}

func (c *Client) tryCode(ctx context.Context, redirectURI string) error {
	start, err := c.StartCode(redirectURI)
	if err != nil {
		return err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, start.URL, nil)
	if err != nil {
		return err
	}
	client := *c.http
	client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	resp, err := client.Do(r)
	if err != nil {
		return nil // The browser may still reach the page.
	}
	defer resp.Body.Close()

	if resp.StatusCode == http.StatusBadRequest || resp.StatusCode == http.StatusNotFound {
		return &Refusal{Code: httpclient.Status(resp.StatusCode)}
	}
	if next, err := resp.Location(); err == nil {
		return RefusalIn(next.Query())
	}
	return nil
}

// RefusalIn returns the [Refusal] in the query with which an issuer has redirected the browser, or nil.
func RefusalIn(query url.Values) error {
	if code := query.Get("error"); code != "" {
		return &Refusal{code, query.Get("error_description")}
	}
	return nil
}

// Exchange returns the tokens for an authorization code or a refresh token.
func (c *Client) Exchange(ctx context.Context, g arm.SignInGrant) (arm.SignInTokens, error) {
	return tokensOf(send(ctx, c, func(ctx context.Context) (*oauth2.Token, error) {
		if g.RefreshToken != "" {
			return c.config.TokenSource(ctx, &oauth2.Token{RefreshToken: g.RefreshToken}).Token()
		}
		return c.config.Exchange(ctx, g.Code, oauth2.SetAuthURLParam("redirect_uri", g.RedirectURI), oauth2.VerifierOption(g.Verifier))
	}, g.Code, g.RefreshToken))
}

// StartDevice begins a device flow. No standard gives that flow PKCE, so only an issuer that refuses the plain request gets a challenge.
func (c *Client) StartDevice(ctx context.Context) (device *oauth2.DeviceAuthResponse, err error) {
	err = c.withAcceptedScopes(func() (err error) {
		c.deviceVerifier = ""
		device, err = c.requestDevice(ctx)
		if CodeOf(err) == "invalid_request" {
			c.deviceVerifier = oauth2.GenerateVerifier()
			device, err = c.requestDevice(ctx, oauth2.S256ChallengeOption(c.deviceVerifier))
		}
		return err
	})
	return device, err
}

func (c *Client) requestDevice(ctx context.Context, options ...oauth2.AuthCodeOption) (*oauth2.DeviceAuthResponse, error) {
	endpoint, err := url.Parse(c.config.Endpoint.DeviceAuthURL)
	if err != nil || !c.HasDeviceFlow() {
		return nil, &Refusal{"unsupported_grant_type", "the issuer does not support device authorization"}
	}

	// The library does not authenticate the client in this request, although RFC 8628 demands it.
	return send(ctx, c, func(ctx context.Context) (*oauth2.DeviceAuthResponse, error) {
		config := c.config
		switch {
		case config.ClientSecret == "":
			return config.DeviceAuth(ctx, options...)
		case config.Endpoint.AuthStyle == oauth2.AuthStyleInParams:
			return config.DeviceAuth(ctx, append(options, oauth2.SetAuthURLParam("client_secret", config.ClientSecret))...)
		}
		endpoint.User = url.UserPassword(url.QueryEscape(config.ClientID), url.QueryEscape(config.ClientSecret))
		config.Endpoint.DeviceAuthURL = endpoint.String()
		return config.DeviceAuth(ctx, options...)
	})
}

// AwaitDevice waits until the user has finished a device flow.
func (c *Client) AwaitDevice(ctx context.Context, device *oauth2.DeviceAuthResponse) (arm.SignInTokens, error) {
	return tokensOf(send(ctx, c, func(ctx context.Context) (*oauth2.Token, error) {
		if c.deviceVerifier != "" {
			return c.config.DeviceAccessToken(ctx, device, oauth2.VerifierOption(c.deviceVerifier))
		}
		return c.config.DeviceAccessToken(ctx, device)
	}, device.DeviceCode, c.deviceVerifier))
}

// send makes a request of the library, whose secrets no error may quote. Some issuers accept a client's secret only in the form for
// which the client is registered, which they do not advertise. So a refused secret is tried once more in the header.
func send[T any](ctx context.Context, c *Client, request func(context.Context) (T, error), secrets ...string) (T, error) {
	result, err := request(oidc.ClientContext(ctx, c.http))
	err = describe(err, append(secrets, c.config.ClientSecret))
	if CodeOf(err) == InvalidClient && c.config.ClientSecret != "" && c.config.Endpoint.AuthStyle == oauth2.AuthStyleInParams {
		c.config.Endpoint.AuthStyle = oauth2.AuthStyleInHeader
		return send(ctx, c, request, secrets...)
	}
	return result, err
}

// describe keeps the code and the description of an OAuth error, and drops the rest of the response.
func describe(err error, secrets []string) error {
	failure, ok := errors.AsType[*oauth2.RetrieveError](err)
	if !ok {
		return err
	}
	status := failure.Response.StatusCode
	if status >= http.StatusInternalServerError || status == http.StatusTooManyRequests {
		return fmt.Errorf("the issuer returned %s", httpclient.Status(status))
	}

	refusal := &Refusal{cmp.Or(failure.ErrorCode, httpclient.Status(status)), failure.ErrorDescription}
	if slices.ContainsFunc(secrets, func(secret string) bool { return secret != "" && strings.Contains(refusal.Description, secret) }) {
		refusal.Description = ""
	}
	return refusal
}

func tokensOf(token *oauth2.Token, err error) (arm.SignInTokens, error) {
	if err != nil {
		return arm.SignInTokens{}, err
	}
	id, _ := token.Extra("id_token").(string)
	if id == "" {
		return arm.SignInTokens{}, ErrNoIDToken
	}
	return arm.SignInTokens{IDToken: id, RefreshToken: token.RefreshToken}, nil
}
