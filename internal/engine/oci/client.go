package oci

import (
	"net/http"
	"net/url"
	"path"
	"strings"
	"sync"

	"oras.land/oras-go/v2/registry/remote/auth"

	"github.com/radial-project/radial/internal/platform/httpclient"
)

// fetchesPerTokenCache limits the cache of registry tokens, which never evicts and
// would otherwise grow with every repository that a user names.
const fetchesPerTokenCache = 128

// clients creates registry clients that share connections and anonymous tokens.
type clients struct {
	http *http.Client

	mu      sync.Mutex
	fetches int
	tokens  auth.Cache
}

func newClients(addresses *httpclient.Policy) *clients {
	return &clients{http: httpclient.New(httpclient.Options{
		Addresses: addresses, Timeout: timeout, MaxBytes: maxTemplate, Redirects: registryRedirects,
	})}
}

func (c *clients) forFetch() *auth.Client {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.fetches%fetchesPerTokenCache == 0 {
		c.tokens = auth.NewCache()
	}
	c.fetches++
	return &auth.Client{Client: c.http, Cache: c.tokens}
}

// registryRedirects lets a blob come from another server, such as a CDN, because
// its digest is verified. A manifest may come from the same route of a mirror.
func registryRedirects(first, next *url.URL) error {
	route, reference := path.Split(first.Path)
	mirror := strings.HasPrefix(next.Path, "/v2/") && strings.HasSuffix(next.Path, "/manifests/"+reference)
	if strings.HasSuffix(route, "/blobs/") || strings.HasSuffix(route, "/manifests/") && mirror {
		return nil
	}
	return httpclient.SameOrigin(first, next)
}
