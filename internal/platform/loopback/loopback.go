// Package loopback protects the unauthenticated listeners of developer mode from web pages in a browser on the
// same machine.
package loopback

import (
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// Guard responds with 403 to the requests that [Check] rejects, if the listener's address is on loopback. Any
// other listener is meant to be reached by name.
func Guard(address string, next http.Handler) http.Handler {
	if host, _, err := net.SplitHostPort(address); err != nil || !isLoopbackHost(host) {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := Check(r); err != nil {
			http.Error(w, err.Error(), http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// Check rejects a request that a browser sends on behalf of another site. It detects DNS rebinding by the Host
// header, and cross-origin requests by the Origin and Sec-Fetch-Site headers.
func Check(r *http.Request) error {
	host := r.Host
	if h, _, err := net.SplitHostPort(host); err == nil {
		host = h
	}
	if !isLoopbackHost(host) {
		return core.Errorf(core.CodeForbidden,
			"the request is for host %q: in developer mode the server serves loopback only, as localhost, 127.0.0.1 or [::1]", r.Host)
	}
	if origin := r.Header.Get("Origin"); origin != "" {
		u, err := url.Parse(origin)
		if err != nil || u.Host != r.Host {
			return core.Errorf(core.CodeForbidden,
				"the request comes from a page of %q: in developer mode the server rejects cross-origin requests", origin)
		}
	}
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" && !slices.Contains([]string{"same-origin", "none"}, site) {
		return core.Errorf(core.CodeForbidden,
			"the request comes from a page of another site: in developer mode the server rejects cross-origin requests")
	}
	return nil
}

func isLoopbackHost(host string) bool {
	host = strings.TrimSuffix(strings.TrimPrefix(host, "["), "]")
	if strings.EqualFold(host, "localhost") {
		return true
	}
	ip := net.ParseIP(host)
	return ip != nil && ip.IsLoopback()
}
