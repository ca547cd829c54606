//go:build integration

package cli_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
)

// Types that join a namespace take one write. A server without PATCH gets one for each step.
func TestTypesAreAddedToANamespace(t *testing.T) {
	s := newSession(t)
	target, err := url.Parse(s.url)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(target)
	register := func(server string, names ...string) {
		manifest := "namespace: Acme.Test\ntypes:\n"
		for _, name := range names {
			manifest += fmt.Sprintf("  %s: {apiVersions: {2025-01-01: {schema: {type: object}}}}\n", name)
		}
		s.write("types.yaml", manifest)
		s.run("resource-type create -f types.yaml --server " + server)
	}
	register(s.url, "first")
	for age, want := range map[string]int64{"current": 1, "older": 6} {
		var writes atomic.Int64
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if age == "older" && r.Method == http.MethodPatch {
				r.Method = http.MethodPost // The route does not have this method.
			} else if r.Method != http.MethodGet {
				writes.Add(1)
			}
			proxy.ServeHTTP(w, r)
		}))
		register(server.URL, age+"One", age+"Two")
		server.Close()
		if writes.Load() != want {
			t.Errorf("%s server: got %d writes, want %d", age, writes.Load(), want)
		}
	}
	if got := s.run("resource-type list"); strings.Count(got, "Acme.Test/") != 5 {
		t.Errorf("got %s, want all five types", got)
	}
}
