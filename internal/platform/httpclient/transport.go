package httpclient

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/net/http/httpproxy"
)

const (
	connectTimeout = 10 * time.Second
	maxHeaderBytes = 64 << 10
	// maxProxiedHosts limits the connection pools that a client keeps behind a proxy.
	maxProxiedHosts = 32
)

// proxyFromEnvironment returns the function that selects the proxy of a URL. An entry of NO_PROXY also matches the absolute form of
// a name, which ends in a dot.
func proxyFromEnvironment() func(*url.URL) (*url.URL, error) {
	proxy := httpproxy.FromEnvironment().ProxyFunc()
	return func(u *url.URL) (*url.URL, error) {
		if name, absolute := strings.CutSuffix(u.Hostname(), "."); absolute {
			if through, err := proxy(&url.URL{Scheme: u.Scheme, Host: net.JoinHostPort(name, port(u))}); through == nil {
				return nil, err
			}
		}
		return proxy(u)
	}
}

// IsProxied reports whether the requests for a URL go to a proxy.
func IsProxied(u *url.URL) bool {
	proxy, _ := proxyFromEnvironment()(u) // The request itself reports an error.
	return proxy != nil
}

func newTransport(p *Policy, config *tls.Config) http.RoundTripper {
	proxy := proxyFromEnvironment()
	t := baseTransport(config)
	if p == nil {
		t.Proxy = func(r *http.Request) (*url.URL, error) { return proxy(r.URL) }
		return t
	}
	t.DialContext = p.Dial
	return &guard{
		policy: p, tls: config, direct: t, proxy: proxy,
		lookup: net.DefaultResolver.LookupNetIP, proxied: map[string]*http.Transport{},
	}
}

func baseTransport(config *tls.Config) *http.Transport {
	return &http.Transport{
		DialContext:            (&net.Dialer{Timeout: connectTimeout}).DialContext,
		TLSClientConfig:        config.Clone(),
		TLSHandshakeTimeout:    connectTimeout,
		ForceAttemptHTTP2:      true,
		HTTP2:                  &http.HTTP2Config{SendPingTimeout: 30 * time.Second},
		MaxResponseHeaderBytes: maxHeaderBytes,
		MaxIdleConns:           100,
		MaxIdleConnsPerHost:    25,
		IdleConnTimeout:        time.Minute,
		OnProxyConnectResponse: func(_ context.Context, _ *url.URL, _ *http.Request, r *http.Response) error {
			switch r.StatusCode {
			case http.StatusOK:
				return nil
			case http.StatusForbidden:
				return refuse("the proxy forbids the connection: allow it there; "+
					"a proxy that filters by name also needs hosts that users name in %s", allowHint)
			}
			return &safeError{text: "the proxy responded with " + Status(r.StatusCode)}
		},
	}
}

// Dial checks each address after name resolution and just before the connection,
// so a name cannot resolve to one address for the check and to another for the use.
func (p *Policy) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	d := net.Dialer{Timeout: connectTimeout, Control: func(_, resolved string, _ syscall.RawConn) error {
		to, _ := netip.ParseAddrPort(resolved) // An invalid address is not public.
		return p.check(host, port, to.Addr())
	}}
	return d.DialContext(ctx, network, address)
}

// guard is a transport that applies a policy, with or without a proxy.
type guard struct {
	policy *Policy
	tls    *tls.Config
	direct *http.Transport
	proxy  func(*url.URL) (*url.URL, error)
	lookup func(ctx context.Context, network, host string) ([]netip.Addr, error)

	mu      sync.Mutex
	proxied map[string]*http.Transport // by scheme and host
}

func (g *guard) RoundTrip(r *http.Request) (*http.Response, error) {
	proxy, err := g.proxy(r.URL)
	if err == nil && proxy == nil {
		return g.direct.RoundTrip(r)
	}
	var pinned *http.Request
	if err == nil {
		pinned, err = g.pin(r)
	}
	if err != nil {
		if r.Body != nil {
			_ = r.Body.Close()
		}
		return nil, err
	}
	response, err := g.proxyTransport(proxy, r.URL).RoundTrip(pinned)
	if err == nil {
		response.Request = r
	}
	return response, err
}

// pin addresses a request to a checked IP address, because a proxy that is given
// a name resolves it again and may get another result. Names that the operator
// allowed are left to the proxy.
func (g *guard) pin(r *http.Request) (*http.Request, error) {
	host, port := r.URL.Hostname(), port(r.URL)
	if ip, err := netip.ParseAddr(host); err == nil {
		return r, g.policy.check(host, port, ip)
	}
	if g.policy.allowsName(host, port) {
		return r, nil
	}
	ips, err := g.lookup(r.Context(), "ip", host)
	if err != nil || len(ips) == 0 {
		return nil, refuse("the server cannot resolve %.260q to check its address: "+
			"if only the proxy can, ask an administrator to add the name to %s", host, allowHint)
	}
	for _, ip := range ips {
		if err := g.policy.check(host, port, ip); err != nil {
			return nil, err
		}
	}
	// IPv4 is preferred, since many proxies have no route for IPv6.
	ip := ips[max(0, slices.IndexFunc(ips, func(ip netip.Addr) bool { return ip.Unmap().Is4() }))]
	pinned := r.Clone(r.Context())
	pinned.Host = cmp.Or(r.Host, r.URL.Host)
	pinned.URL.Host = net.JoinHostPort(ip.Unmap().String(), port)
	if r.URL.Scheme == "http" {
		// Without this, net/http builds the request line from the Host header.
		pinned.URL.Opaque = "//" + pinned.URL.Host + cmp.Or(r.URL.EscapedPath(), "/")
	}
	return pinned, nil
}

// proxyTransport returns the transport to one host behind the proxy. Each host has its own, which verifies
// certificates for the name and not for the pinned address.
func (g *guard) proxyTransport(proxy, to *url.URL) *http.Transport {
	g.mu.Lock()
	defer g.mu.Unlock()
	key := to.Scheme + "://" + to.Host
	if t := g.proxied[key]; t != nil {
		return t
	}
	if len(g.proxied) >= maxProxiedHosts {
		for _, t := range g.proxied {
			t.CloseIdleConnections()
		}
		clear(g.proxied)
	}
	t := baseTransport(g.tls)
	t.Proxy = http.ProxyURL(proxy)
	t.TLSClientConfig.ServerName = cmp.Or(g.tls.ServerName, to.Hostname())
	// An https proxy is verified against the system's CAs, not a user's TLS settings.
	t.DialTLSContext = (&tls.Dialer{NetDialer: &net.Dialer{Timeout: connectTimeout}}).DialContext
	g.proxied[key] = t
	return t
}
