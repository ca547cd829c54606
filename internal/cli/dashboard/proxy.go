// Package dashboard is the local proxy of `radial dashboard`. It adds the user's credentials to the requests of the
// page, so that every method of signing in works in a browser, and the credentials never reach it.
package dashboard

import (
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httputil"
	"net/url"
	"path"
	"strings"
	"sync/atomic"

	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/loopback"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// Path is the path of the dashboard on a server.
const Path = "/dashboard/"

// filePath matches the dashboard's files, and nothing that a server could resolve to another route.
var filePath = lazyregexp.New(`^/dashboard(/|(/\w[\w.-]*)*)$`)

// Proxy forwards the requests of the dashboard to a server. Other users of the machine can reach its port too, so every
// request to the API needs a random key. The key is not a cookie, which browsers would send to every port of the host.
type Proxy struct {
	forward   *httputil.ReverseProxy
	key, code string
	opened    atomic.Bool
}

// NewProxy returns a proxy that sends requests to server through a transport that authenticates them.
func NewProxy(server *url.URL, transport http.RoundTripper) *Proxy {
	return &Proxy{key: rand.Text(), code: rand.Text(), forward: &httputil.ReverseProxy{
		Transport: transport,
		ErrorLog:  log.New(io.Discard, "", 0), // A page that closes its stream is not an error.
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(server)
			// The origin is the proxy's, and was checked there.
			for _, name := range []string{"Authorization", "Cookie", "Origin", "Sec-Fetch-Site"} {
				r.Out.Header.Del(name)
			}
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			if _, ok := errors.AsType[*core.Error](err); !ok {
				err = core.Errorf(core.CodeUnavailable, "cannot reach the Radial server at %s: %w", server.Redacted(), err)
			}
			armhttp.WriteError(w, err)
		},
	}}
}

// PagePath returns the path of the page with the key, which the page takes from the fragment.
func (p *Proxy) PagePath() string { return Path + "#key=" + p.key }

// OpenPath returns a path that redirects to [Proxy.PagePath] once. It is for the arguments of the browser's process,
// which other users can read for as long as it runs.
func (p *Proxy) OpenPath() string { return "/open/" + p.code }

// ServeHTTP implements [http.Handler].
func (p *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	err := loopback.Check(r)
	switch {
	case err != nil:
		err = core.Errorf(core.CodeForbidden, "radial dashboard serves only its own page, at the address that it has printed")
	case equal(r.URL.Path, p.OpenPath()) && !p.opened.Swap(true):
		http.Redirect(w, r, p.PagePath(), http.StatusFound)
		return
	case r.Method == http.MethodGet && filePath().MatchString(r.URL.EscapedPath()):
	case !equal(r.Header.Get("Authorization"), "Bearer "+p.key):
		err = core.Errorf(core.CodeUnauthorized, "this page has no valid key: open the whole address that radial dashboard has printed")
	case returnsSecrets(r.URL.Path):
		err = core.Errorf(core.CodeForbidden, "the dashboard does not show secrets: use the command line")
	}
	if err != nil {
		armhttp.WriteError(w, err)
		return
	}
	p.forward.ServeHTTP(w, r)
}

func equal(got, secret string) bool {
	return subtle.ConstantTimeCompare([]byte(got), []byte(secret)) == 1
}

// returnsSecrets reports whether a path names one of the actions whose purpose is to return secrets.
func returnsSecrets(urlPath string) bool {
	action := path.Base(urlPath)
	return strings.EqualFold(action, "listSecrets") || strings.EqualFold(action, "listOutputsWithSecureValues")
}
