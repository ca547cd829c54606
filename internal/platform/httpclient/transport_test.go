package httpclient

import (
	"context"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/rest"
)

// get reads a whole response and returns the explained error, or "ok".
func get(c *http.Client, address string) string {
	response, err := c.Get(address)
	if err == nil {
		defer response.Body.Close()
		_, err = io.Copy(io.Discard, response.Body)
	}
	if err != nil {
		return Explain(err).Error()
	}
	return "ok"
}

// startProxy starts a proxy that reports each request URI and always tunnels to target.
func startProxy(t *testing.T, target *httptest.Server) (*url.URL, chan string) {
	requested := make(chan string, 8)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requested <- r.RequestURI
		if r.Method != http.MethodConnect {
			return
		}
		to, err := net.Dial("tcp", target.Listener.Addr().String())
		if err != nil {
			return
		}
		from, _, _ := w.(http.Hijacker).Hijack()
		defer from.Close()
		fmt.Fprint(from, "HTTP/1.1 200 OK\r\n\r\n")
		go func() { _, _ = io.Copy(to, from); _ = to.Close() }()
		_, _ = io.Copy(from, to)
	}))
	t.Cleanup(proxy.Close)
	return &url.URL{Scheme: "http", Host: proxy.Listener.Addr().String()}, requested
}

func TestProxyReceivesOnlyCheckedAddresses(t *testing.T) {
	target := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.Host != "example.com" || r.TLS.ServerName != "example.com" {
			t.Errorf("got Host %s and server name %s, want example.com", r.Host, r.TLS.ServerName)
		}
	}))
	defer target.Close()
	roots := x509.NewCertPool()
	roots.AddCert(target.Certificate())
	for name, c := range map[string]struct{ allow, url, resolves, want, requested string }{
		"https is pinned":         {"127.0.0.1", "https://example.com", "127.0.0.1", "ok", "127.0.0.1:443"},
		"http is pinned":          {"127.0.0.1", "http://example.com/a?b", "127.0.0.1", "ok", "http://127.0.0.1:80/a?b"},
		"the name is verified":    {"127.0.0.1", "https://other.test", "127.0.0.1", "another host name", "127.0.0.1:443"},
		"an allowed name is kept": {"example.com", "https://example.com", "", "ok", "example.com:443"},
		"a refused name":          {"", "https://example.com", "127.0.0.1", AllowFlag, ""},
		"one refused of two":      {"127.0.0.1", "https://example.com", "127.0.0.1 ::1", AllowFlag, ""},
		"a refused address":       {"", target.URL, "", AllowFlag, ""},
		"an unknown name":         {"", "https://example.com", "", AllowFlag, ""},
	} {
		t.Run(name, func(t *testing.T) {
			proxy, requested := startProxy(t, target)
			client := New(Options{Addresses: policyOf(t, c.allow), Roots: roots})
			g := client.Transport.(sizeLimit).next.(*guard)
			g.proxy = func(*url.URL) (*url.URL, error) { return proxy, nil }
			g.lookup = func(context.Context, string, string) (ips []netip.Addr, _ error) {
				for ip := range strings.FieldsSeq(c.resolves) {
					ips = append(ips, netip.MustParseAddr(ip))
				}
				return ips, nil
			}
			if got := get(client, c.url); !strings.Contains(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
			requested <- ""
			if got := <-requested; got != c.requested {
				t.Errorf("the proxy received %q, want %q", got, c.requested)
			}
		})
	}
}

func TestStalledResponsesTimeOut(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/body" {
			w.(http.Flusher).Flush()
		}
		<-r.Context().Done()
	}))
	defer server.Close()
	const timeout = 50 * time.Millisecond
	for _, p := range []*Policy{nil, policyOf(t, "*")} {
		cluster, err := ForCluster(&rest.Config{Timeout: timeout}, p)
		if err != nil {
			t.Fatal(err)
		}
		for _, client := range []*http.Client{cluster, New(Options{Addresses: p, Timeout: timeout})} {
			for _, path := range []string{"/headers", "/body"} {
				if got := get(client, server.URL+path); got != "it did not respond in time" {
					t.Errorf("%s: got %q, want a timeout", path, got)
				}
			}
		}
	}
}

func TestWatchOutlastsTheTimeoutAndRetryAfterIsCapped(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Retry-After", "86400")
	}))
	defer server.Close()
	client, err := ForCluster(&rest.Config{Timeout: time.Nanosecond}, nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := client.Get(server.URL + "?watch=true")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if got := response.Header.Get("Retry-After"); got != "10" {
		t.Errorf("Retry-After is %s, want 10", got)
	}
}
