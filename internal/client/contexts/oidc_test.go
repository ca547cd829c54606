package contexts

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
)

// signInAt returns a sign-in with an issuer that advertises the scopes and renews
// access tokens only.
func signInAt(t *testing.T, scopes string) *signIn {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		url := "http://" + r.Host
		response := map[string]any{"issuer": url, "token_endpoint": url + "/token", "scopes_supported": strings.Fields(scopes)}
		if r.URL.Path == "/token" {
			response = map[string]any{"access_token": "a", "token_type": "Bearer"}
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(response)
	}))
	t.Cleanup(server.Close)
	return &signIn{options: OIDC{Issuer: server.URL, ClientID: "cli"}, name: "c", path: filepath.Join(t.TempDir(), "c.json")}
}

func TestSignInAsksOnlyForSupportedScopes(t *testing.T) {
	for supported, want := range map[string]string{
		"":                                    "openid profile email offline_access",
		"openid profile email offline_access": "openid profile email offline_access",
		"groups phone email":                  "openid email groups",
	} {
		client, err := signInAt(t, supported).client(t.Context(), "")
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(client.Scopes(), " "); got != want {
			t.Errorf("supported scopes %q: requested %q, want %q", supported, got, want)
		}
	}
}

func TestRenewalWithoutIDTokenAsksToLogInAgain(t *testing.T) {
	s := signInAt(t, "")
	if err := writePrivateFile(s.path, []byte(`{"idToken":"x.y.z","refreshToken":"r"}`)); err != nil {
		t.Fatal(err)
	}
	if _, err := s.token(t.Context()); err == nil || !strings.Contains(err.Error(), "use radial login again") {
		t.Errorf("got %v, want a hint to log in again", err)
	}
}
