//go:build integration && slow

package oci

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/radial-project/radial/internal/testenv/ocitest"
)

const emptyTemplate = `{"resources":[]}`

// fixedAccess gives every repository the same access.
type fixedAccess Access

func (a fixedAccess) Access(context.Context, string) (Access, error) { return Access(a), nil }

var validLogin = fixedAccess{Username: ocitest.Username, Password: ocitest.Password}

func publish(t *testing.T, path, template string) string {
	t.Helper()
	d, err := NewPublisher(nil).Publish(t.Context(), Reference{Path: path, PlainHTTP: true}, []byte(template), true)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// wantFetch checks that a fetch returns content, or an error, that contains want.
func wantFetch(t *testing.T, f *Fetcher, path string, access fixedAccess, want string) {
	t.Helper()
	c, err := f.Fetch(t.Context(), Reference{Path: path, PlainHTTP: true, Settings: access})
	if got := fmt.Sprint(string(c.Data), err); !strings.Contains(got, want) || strings.Contains(got, ocitest.Password) {
		t.Errorf("fetch %s: got %s, want %q and no password", path, got, want)
	}
}

// frontOf returns the address of a server that forwards to a registry the requests that intercept does not answer.
func frontOf(t *testing.T, registry string, intercept func(http.ResponseWriter, *http.Request) bool) string {
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: registry})
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !intercept(w, r) {
			proxy.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}

func TestCachedPrivateContentNeedsItsOwnLogin(t *testing.T) {
	address := ocitest.Private(t)
	t.Setenv("DOCKER_CONFIG", ocitest.DockerConfig(t, address))
	pinned := "/r@" + publish(t, address+"/r:1", emptyTemplate)
	f := New(Options{})
	for _, path := range []string{address + "/r:1", address + pinned} {
		wantFetch(t, f, path, validLogin, emptyTemplate)
		wantFetch(t, f, path, fixedAccess{}, "--registry-secret "+address)
		wantFetch(t, f, path, fixedAccess{Username: ocitest.Username, Password: "wrong"}, "credentials are valid")
		wantFetch(t, f, path, fixedAccess{LoginError: errors.New("the secret is missing")}, "the secret is missing")
		wantFetch(t, New(Options{DockerLogin: true}), path, fixedAccess{}, emptyTemplate)
	}
	onlyManifests := frontOf(t, address, func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.Contains(r.URL.Path, "/manifests/") {
			r.SetBasicAuth(ocitest.Username, ocitest.Password)
		}
		return false
	})
	wantFetch(t, f, onlyManifests+pinned, fixedAccess{}, "denied read access")
	wantFetch(t, f, "user:"+ocitest.Password+"@"+address+"/r:1", fixedAccess{}, "store credentials in a secret")
}

func TestTokensAreNotSharedAndRevocationTakesEffect(t *testing.T) {
	address := ocitest.Registry(t, "")
	pinned := "/r@" + publish(t, address+"/r:1", emptyTemplate)
	var revoked atomic.Bool
	front := frontOf(t, address, func(w http.ResponseWriter, r *http.Request) bool {
		switch _, password, _ := r.BasicAuth(); {
		case r.Header.Get("Authorization") == "Bearer granted" && !revoked.Load():
			return false
		case r.URL.Path == "/token" && password == ocitest.Password:
			fmt.Fprint(w, `{"token":"granted"}`)
		default:
			w.Header().Set("WWW-Authenticate", `Bearer realm="http://`+r.Host+`/token",service="test"`)
			w.WriteHeader(http.StatusUnauthorized)
		}
		return true
	})
	f := New(Options{})
	wantFetch(t, f, front+pinned, validLogin, emptyTemplate)
	wantFetch(t, f, front+pinned, fixedAccess{}, "denied read access")
	revoked.Store(true)
	wantFetch(t, f, front+pinned, validLogin, "denied read access")

	wantFetch(t, f, address+pinned, fixedAccess{LoginError: errors.New("a public repository needs no login")}, emptyTemplate)
	if f.templates.size != len(emptyTemplate) {
		t.Errorf("the cache has %d bytes, want one copy of the template", f.templates.size)
	}
}

func TestContentWithAnotherDigestIsRefused(t *testing.T) {
	address := ocitest.Registry(t, "")
	publish(t, address+"/r:1", emptyTemplate)
	wrong := digest.FromString("other").String()
	corrupt := frontOf(t, address, func(w http.ResponseWriter, r *http.Request) bool {
		r.URL.Path = strings.Replace(r.URL.Path, wrong, "1", 1)
		blob := strings.Contains(r.URL.Path, "/blobs/")
		if blob {
			fmt.Fprint(w, strings.ToUpper(emptyTemplate))
		}
		return blob
	})
	f := New(Options{})
	wantFetch(t, f, address+"/r:1@"+wrong, fixedAccess{}, "has no tag or digest "+wrong)
	wantFetch(t, f, corrupt+"/r:1", fixedAccess{}, "does not match its digest")
	wantFetch(t, f, corrupt+"/r@"+wrong, fixedAccess{}, "does not match its digest")
}
