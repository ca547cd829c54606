package oidcclient

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/radial-project/radial/api/arm"
)

// newClient returns a client of an issuer whose discovery document has more fields, and whose other requests go to serve.
func newClient(t *testing.T, secret, fields string, serve http.HandlerFunc) *Client {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if !strings.HasPrefix(r.URL.Path, "/.well-known") {
			serve(w, r)
			return
		}
		fmt.Fprintf(w, `{%s"issuer":%[2]q,"authorization_endpoint":%[2]q,"token_endpoint":%[2]q,"device_authorization_endpoint":%[2]q}`,
			fields, "http://"+r.Host)
	}))
	t.Cleanup(server.Close)

	provider, err := oidc.NewProvider(t.Context(), server.URL)
	if err != nil {
		t.Fatal(err)
	}
	return New(provider, server.Client(), Registration{ID: "cli", Secret: secret})
}

func TestRefusedRequestIsSentOnceAndNotQuoted(t *testing.T) {
	for _, secret := range []string{"", "hunter2"} {
		var requests atomic.Int32
		c := newClient(t, secret, "", func(w http.ResponseWriter, _ *http.Request) {
			requests.Add(1)
			w.WriteHeader(http.StatusBadRequest)
			_, _ = io.WriteString(w, `{"error":"invalid_grant","error_description":"sesame is used up"}`)
		})

		_, err := c.Exchange(t.Context(), arm.SignInGrant{RefreshToken: "sesame"})
		if fmt.Sprint(err) != "invalid_grant" || requests.Load() != 1 {
			t.Errorf("with the secret %q: got %v after %d requests, want only the code after one", secret, err, requests.Load())
		}
	}
}

func TestSecretIsSentInTheFormThatTheIssuerAccepts(t *testing.T) {
	for name, secretOf := range map[string]func(*http.Request) string{
		"body":   func(r *http.Request) string { return r.FormValue("client_secret") },
		"header": func(r *http.Request) string { _, secret, _ := r.BasicAuth(); return secret },
	} {
		serve := func(w http.ResponseWriter, r *http.Request) {
			if secretOf(r) != "hunter2" {
				w.WriteHeader(http.StatusUnauthorized)
				_, _ = io.WriteString(w, `{"error":"invalid_client"}`)
				return
			}
			_, _ = io.WriteString(w, `{"access_token":"a","id_token":"i","device_code":"d"}`)
		}

		if _, err := newClient(t, "hunter2", "", serve).StartDevice(t.Context()); err != nil {
			t.Errorf("%s: the device flow: %v", name, err)
		}
		got, err := newClient(t, "hunter2", "", serve).Exchange(t.Context(), arm.SignInGrant{RefreshToken: "r"})
		if want := (arm.SignInTokens{IDToken: "i", RefreshToken: "r"}); err != nil || got != want {
			t.Errorf("%s: got %v, %v; want %v", name, got, err, want)
		}
	}
}

func TestEachIssuerIsAskedForARefreshTokenInItsWay(t *testing.T) {
	for fields, want := range map[string]struct{ consent, offline bool }{
		``:                                       {consent: true},
		`"scopes_supported":["openid","email"],`: {consent: true, offline: true},
		`"cloud_instance_name":"entra.test",`:    {},
	} {
		start, err := newClient(t, "", fields, nil).StartCode("http://localhost:8000")
		consent, offline := strings.Contains(start.URL, "prompt=consent"), strings.Contains(start.URL, "access_type=offline")
		if err != nil || consent != want.consent || offline != want.offline {
			t.Errorf("%s: got %s, %v; want %+v", fields, start.URL, err, want)
		}
	}
}

func TestOnlyARefusedDefaultScopeIsLeftOut(t *testing.T) {
	for refused, want := range map[string]string{"groups": "openid offline_access", "offline_access": "openid groups"} {
		c := newClient(t, "", `"scopes_supported":["groups","offline_access"],`, func(w http.ResponseWriter, r *http.Request) {
			if strings.Contains(r.FormValue("scope"), refused) {
				http.Redirect(w, r, "/?error=invalid_scope", http.StatusFound)
			}
		})
		chosen := *c
		chosen.chosenScopes = true

		if err := c.CheckCode(t.Context(), "http://localhost"); err != nil || strings.Join(c.Scopes(), " ") != want {
			t.Errorf("without %s: got %v, %v; want %s", refused, c.Scopes(), err, want)
		}
		if err := chosen.CheckCode(t.Context(), "http://localhost"); CodeOf(err) != InvalidScope {
			t.Errorf("with the chosen scope %s: got %v, want the refusal", refused, err)
		}
	}
}

func TestDeviceFlowUsesPKCEIfTheIssuerDemandsIt(t *testing.T) {
	c := newClient(t, "", "", func(w http.ResponseWriter, r *http.Request) {
		switch challenge := r.FormValue("code_challenge"); {
		case challenge != "":
			fmt.Fprintf(w, `{"device_code":%q,"interval":1}`, challenge)
		case r.FormValue("device_code") == oauth2.S256ChallengeFromVerifier(r.FormValue("code_verifier")):
			fmt.Fprint(w, `{"access_token":"a","id_token":"i"}`)
		default:
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprint(w, `{"error":"invalid_request"}`)
		}
	})

	device, err := c.StartDevice(t.Context())
	if err == nil {
		_, err = c.AwaitDevice(t.Context(), device)
	}
	if err != nil {
		t.Error(err)
	}
}
