package contexts

import (
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	jose "github.com/go-jose/go-jose/v4"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/platform/oidcclient"
)

func TestFileStoresAndValidatesContexts(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "deep", "contexts.yaml")
	f, err := Load(path)
	if err != nil {
		t.Fatal(err)
	}
	one := Context{Name: "one", Server: "https://radial.example.com", OIDC: &OIDC{Issuer: "https://sso.example.com", ClientID: "cli"}}
	two := Context{
		Name: "two", Server: "https://localhost:1", Account: &Account{Namespace: "n", Name: "a", Kubeconfig: Kubeconfig{Context: "k"}},
	}
	for _, c := range []Context{one, two, two} {
		if err := f.Put(c); err != nil {
			t.Fatal(err)
		}
	}
	if err := f.Use("two"); err != nil {
		t.Fatal(err)
	}
	if info, _ := os.Stat(path); info.Mode().Perm() != 0o600 {
		t.Errorf("file mode = %v, want 0600", info.Mode())
	}
	f, err = Load(path)
	if err != nil || len(f.Contexts) != 2 {
		t.Fatalf("Load = %+v, %v; want 2 contexts", f, err)
	}
	if c, ok := f.Find(""); !ok || c.Name != "two" || c.Account.Context != "k" {
		t.Errorf("current context = %+v, want context two", c)
	}
	if c, ok := f.ForServer("https://radial.example.com/"); !ok || c.Name != "one" {
		t.Errorf("ForServer = %+v, want context one", c)
	}
	if err := f.Use("three"); err == nil || !strings.Contains(err.Error(), "one, two") {
		t.Errorf("Use of an unknown context = %v, want an error that lists the contexts", err)
	}
	if err := f.Remove("two"); err != nil || f.CurrentContext != "" {
		t.Errorf("Remove = %v, current context %q; want no error and no current context", err, f.CurrentContext)
	}
	for name, c := range map[string]Context{
		"name":    {Name: "../x", Server: "https://a"},
		"server":  {Name: "x", Server: "radial"},
		"plain":   {Name: "x", Server: "http://a", TokenFile: "t"},
		"two":     {Name: "x", Server: "https://a", TokenFile: "t", Kubeconfig: &Kubeconfig{}},
		"account": {Name: "x", Server: "https://a", Account: &Account{Name: "a"}},
		"oidc":    {Name: "x", Server: "https://a", OIDC: &OIDC{Issuer: "https://i"}},
	} {
		if f.Put(c) == nil {
			t.Errorf("%s: Put accepted an invalid context", name)
		}
	}
	if err := os.WriteFile(path, []byte("contexts: [{name: a, sever: x}]"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Load(path); err == nil || !strings.Contains(err.Error(), "radial login") {
		t.Errorf("Load of an invalid file = %v, want a hint to log in", err)
	}
}

// The transport checks the scheme of each request, because a redirect or a mistake can lead to plain HTTP.
func TestTokenIsNotSentOverPlainHTTP(t *testing.T) {
	t.Parallel()
	received := false
	plain := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { received = true }))
	defer plain.Close()
	token := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(token, []byte("secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	resp, err := (&http.Client{Transport: FileTransport("", token)}).Get(plain.URL)
	if err == nil {
		_ = resp.Body.Close()
	}
	if err == nil || received {
		t.Errorf("got error %v, want the request to fail before it is sent", err)
	}
}

// issuer is an OIDC issuer with device authorization.
type issuer struct {
	*httptest.Server
	key *rsa.PrivateKey

	mu       sync.Mutex
	approved bool
	refresh  string // the currently valid refresh token
	lifetime time.Duration
	issued   int
}

func newIssuer(t *testing.T) *issuer {
	t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	i := &issuer{key: key, lifetime: time.Hour}
	mux := http.NewServeMux()
	respond := func(w http.ResponseWriter, status int, v any) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(v)
	}
	mux.HandleFunc("GET /.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		respond(w, 200, map[string]any{"issuer": i.URL, "jwks_uri": i.URL + "/keys", "token_endpoint": i.URL + "/token",
			"authorization_endpoint":        i.URL + "/a",
			"device_authorization_endpoint": i.URL + "/device"})
	})
	mux.HandleFunc("POST /device", func(w http.ResponseWriter, _ *http.Request) {
		respond(w, 200, map[string]any{
			"device_code": "d", "user_code": "WORD-1", "verification_uri": i.URL + "/open", "interval": 1, "expires_in": 60,
		})
	})
	mux.HandleFunc("POST /token", func(w http.ResponseWriter, r *http.Request) {
		i.mu.Lock()
		defer i.mu.Unlock()
		_ = r.ParseForm()
		ok := r.Form.Get("grant_type") == "refresh_token" && r.Form.Get("refresh_token") == i.refresh && i.refresh != ""
		if r.Form.Get("device_code") == "d" {
			if ok = i.approved; !ok {
				respond(w, 400, map[string]string{"error": "authorization_pending"})
				return
			}
		}
		if !ok {
			respond(w, 400, map[string]string{"error": "invalid_grant"})
			return
		}
		i.issued++
		i.refresh = fmt.Sprintf("refresh-%d", i.issued)
		respond(w, 200, map[string]any{
			"access_token": "a", "token_type": "Bearer", "refresh_token": i.refresh, "id_token": i.token(t), "expires_in": 60,
		})
	})
	i.Server = httptest.NewTLSServer(mux)
	t.Cleanup(i.Close)
	return i
}

func (i *issuer) token(t *testing.T) string {
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.RS256, Key: i.key}, nil)
	if err != nil {
		t.Error(err)
		return ""
	}
	raw, _ := json.Marshal(map[string]any{"sub": "u", "n": i.issued, "exp": time.Now().Add(i.lifetime).Unix()})
	signed, err := signer.Sign(raw)
	if err != nil {
		t.Error(err)
		return ""
	}
	out, _ := signed.CompactSerialize()
	return out
}

// After a sign-in, the token is renewed automatically. Once renewal fails, the error tells the user to log in
// again.
func TestSignInRenewsTokenUntilRejected(t *testing.T) {
	t.Parallel()
	i := newIssuer(t)
	dir := t.TempDir()
	ca := filepath.Join(dir, "ca.crt")
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: i.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	seen := make(chan string, 10)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		seen <- r.Header.Get("Authorization")
	}))
	server.StartTLS()
	defer server.Close()
	f, err := Load(filepath.Join(dir, "contexts.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	c := Context{Name: "c", Server: server.URL, CAFile: ca, OIDC: &OIDC{Issuer: i.URL, ClientID: "cli", CAFile: ca}}
	i.lifetime = 10 * time.Second // This is short enough to need renewal on first use.
	err = f.SignIn(t.Context(), c, "", func(client *oidcclient.Client) (arm.SignInTokens, error) {
		device, err := client.StartDevice(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if url, code := device.VerificationURI, device.UserCode; url != i.URL+"/open" || code != "WORD-1" {
			t.Errorf("got URL %s and code %s, want the issuer's /open URL and WORD-1", url, code)
		}
		i.mu.Lock()
		i.approved = true
		i.mu.Unlock()
		return client.AwaitDevice(t.Context(), device)
	})
	if err != nil {
		t.Fatal(err)
	}
	if info, _ := os.Stat(f.signInPath("c")); info.Mode().Perm() != 0o600 {
		t.Errorf("token file mode = %v, want 0600", info.Mode())
	}
	i.mu.Lock()
	i.lifetime = time.Hour
	i.mu.Unlock()
	tr, err := f.Transport(c)
	if err != nil {
		t.Fatal(err)
	}
	get := func() error {
		resp, err := (&http.Client{Transport: tr}).Get(server.URL)
		if err == nil {
			_ = resp.Body.Close()
		}
		return err
	}
	for range 2 {
		if err := get(); err != nil {
			t.Fatal(err)
		}
	}
	first, second := <-seen, <-seen
	if first != second || !strings.HasPrefix(first, "Bearer ey") || i.issued != 2 {
		t.Errorf("%d tokens were issued and %q was sent; want 2 issued and the same JWT in both requests", i.issued, first)
	}
	// The stored token needs renewal, but the issuer rejects the refresh token.
	i.mu.Lock()
	i.lifetime = time.Second
	i.mu.Unlock()
	s := f.signIn(c)
	if err := writePrivateFile(s.path, []byte(`{"idToken":"x.y.z","refreshToken":"stolen"}`)); err != nil {
		t.Fatal(err)
	}
	if err := get(); err == nil || !strings.Contains(err.Error(), "use radial login again") || strings.Contains(err.Error(), "stolen") {
		t.Errorf("got %v, want a hint to log in again that omits the refresh token", err)
	}
}

// A long-running process can still reach a server after its CA is rotated.
func TestTransportReloadsRotatedCA(t *testing.T) {
	t.Parallel()
	server := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	ca := filepath.Join(t.TempDir(), "ca.crt")
	other := unrelatedCA(t)
	if err := os.WriteFile(ca, other, 0o600); err != nil {
		t.Fatal(err)
	}
	tr := FileTransport(ca, "").(*transport)
	get := func() error {
		resp, err := (&http.Client{Transport: tr}).Get(server.URL)
		if err == nil {
			_ = resp.Body.Close()
		}
		return err
	}
	if get() == nil {
		t.Fatal("the request succeeded although the server's CA is not trusted")
	}
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	tr.mu.Lock()
	tr.loadedAt = tr.loadedAt.Add(-reloadInterval) // Expire the cached bundle.
	tr.mu.Unlock()
	if err := get(); err != nil {
		t.Errorf("request after replacing the CA bundle: %v", err)
	}
}

// unrelatedCA returns a CA certificate that no test server uses.
func unrelatedCA(t *testing.T) []byte {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join("testdata", "other.crt"))
	if err != nil {
		t.Fatal(err)
	}
	return raw
}
