package dashboard

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/servertest"
)

const groups = "/planes/radius/local/resourceGroups?api-version=2023-10-01-preview"

func send(p *Proxy, method, target string, headers ...string) *httptest.ResponseRecorder {
	r, w := httptest.NewRequest(method, "http://127.0.0.1:1234"+target, nil), httptest.NewRecorder()
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	p.ServeHTTP(w, r)
	return w
}

func start(t *testing.T) (*servertest.Plane, *Proxy) {
	plane := servertest.Start(t)
	target, err := url.Parse(plane.URL)
	if err != nil {
		t.Fatal(err)
	}
	return plane, NewProxy(target, http.DefaultTransport)
}

func TestProxyForwardsOnlyThePageAndRequestsWithTheKey(t *testing.T) {
	plane, p := start(t)
	plane.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		if got := r.Header.Get("Authorization") + r.Header.Get("Cookie"); got != "" {
			t.Errorf("the server received %q, want neither the key nor cookies", got)
		}
		return false
	})
	key := []string{"Authorization", "Bearer " + p.key, "Cookie", "other=1"}
	for name, tc := range map[string]struct {
		method, target string
		headers        []string
		want           int
	}{
		"the page":                {"GET", Path, nil, 200},
		"a file":                  {"GET", Path + "icon.svg", nil, 200},
		"the API with the key":    {"GET", groups, key, 200},
		"the API without a key":   {"GET", groups, nil, 401},
		"the API with a bad key":  {"GET", groups, []string{"Authorization", "Bearer " + p.code}, 401},
		"a path out of the files": {"GET", "/dashboard/.." + groups, nil, 401},
		"the same, escaped":       {"GET", "/dashboard/%2e%2e" + groups, nil, 401},
		"another site":            {"GET", groups, append(key, "Origin", "https://example.com"), 403},
		"secrets":                 {"POST", "/planes/radius/local/providers/A.B/c/d/LISTSECRETS/", key, 403},
	} {
		if got := send(p, tc.method, tc.target, tc.headers...); got.Code != tc.want {
			t.Errorf("%s: got %d %.200s, want %d", name, got.Code, got.Body, tc.want)
		}
	}
}

func TestOpenPathRevealsTheKeyOnce(t *testing.T) {
	_, p := start(t)
	for i, want := range []string{p.PagePath(), ""} {
		if got := send(p, "GET", p.OpenPath()).Header().Get("Location"); got != want {
			t.Errorf("request %d is redirected to %q, want %q", i+1, got, want)
		}
	}
}

func TestProxyReportsAnUnreachableServer(t *testing.T) {
	plane, p := start(t)
	plane.Stop()
	if got := send(p, "GET", Path); got.Code != 503 || !strings.Contains(got.Body.String(), "cannot reach the Radial server at "+plane.URL) {
		t.Errorf("got %d %s, want 503 with the server's address", got.Code, got.Body)
	}
}
