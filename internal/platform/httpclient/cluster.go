package httpclient

import (
	"cmp"
	"context"
	"crypto/tls"
	"io"
	"net/http"
	"strconv"
	"time"

	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/runtime/share"
)

const (
	// clusterTimeout is a little longer than an API server's own limit of a minute.
	clusterTimeout = 75 * time.Second
	// These limit the response size: userClusterBytes fits the largest object, and trustedClusterBytes a page
	// of them.
	userClusterBytes    = 8 << 20
	trustedClusterBytes = 128 << 20
	// maxRetryAfter limits client-go's delay between attempts, in seconds.
	maxRetryAfter = 10
)

// ForCluster returns a client for a Kubernetes API that follows no redirects.
// The policy is nil for a cluster that the operator configured, which keeps
// client-go's transport with its plug-ins and its reloading of certificates.
func ForCluster(config *rest.Config, addresses *Policy) (*http.Client, error) {
	maxBytes := int64(trustedClusterBytes)
	if addresses != nil {
		tlsConfig, err := rest.TLSConfigFor(config)
		if err != nil {
			return nil, err
		}
		config = rest.CopyConfig(config)
		config.Transport = newTransport(addresses, cmp.Or(tlsConfig, &tls.Config{MinVersion: tls.VersionTLS12}))
		config.TLSClientConfig = rest.TLSClientConfig{}
		maxBytes = userClusterBytes
	}
	transport, err := rest.TransportFor(config)
	if err != nil {
		return nil, err
	}
	return &http.Client{
		Transport:     timeLimit{sizeLimit{transport, maxBytes}, cmp.Or(config.Timeout, clusterTimeout), addresses != nil},
		CheckRedirect: RedirectRule(nil).check,
	}, nil
}

type undecodedKey struct{}

// Undecoded returns the context of a request to a cluster whose response is only passed on, so that only its size is limited.
func Undecoded(ctx context.Context) context.Context {
	return context.WithValue(ctx, undecodedKey{}, true)
}

// timeLimit is a transport that limits requests to a Kubernetes API. Watches are
// exempt: they end with the deadline of the wait that opened them.
type timeLimit struct {
	next    http.RoundTripper
	timeout time.Duration
	// ofUser means that a tenant has supplied the cluster's address, and can supply any number of them.
	ofUser bool
}

// tenantOf returns the tenant that answers for a cluster's events, or "" if the cluster itself does.
func (t timeLimit) tenantOf(r *http.Request) string {
	if !t.ofUser {
		return ""
	}
	return share.TenantOf(r.Context())
}

func (t timeLimit) RoundTrip(r *http.Request) (*http.Response, error) {
	cancel, isWatch := func() {}, r.Method == http.MethodGet && r.URL.Query().Get("watch") == "true"
	if !isWatch {
		ctx, stop := context.WithTimeout(r.Context(), t.timeout)
		r, cancel = r.WithContext(ctx), stop
	}
	response, err := t.next.RoundTrip(r)
	if err != nil {
		cancel()
		return nil, err
	}
	if text := response.Header.Get("Retry-After"); text != "" {
		if seconds, err := strconv.Atoi(text); err == nil {
			response.Header.Set("Retry-After", strconv.Itoa(min(max(seconds, 0), maxRetryAfter)))
		}
	}
	switch {
	case r.Context().Value(undecodedKey{}) != nil:
	case isWatch: // It outlives the request that has opened it, so no budget pays for it.
		response.Body = processEvents.limit(cmp.Or(t.tenantOf(r), r.URL.Host), response.Body)
	default:
		response.Body = BoundJSON(r.Context(), response.Body)
	}
	response.Body = cancelOnClose{response.Body, cancel}
	return response, nil
}

type cancelOnClose struct {
	io.ReadCloser
	cancel func()
}

func (b cancelOnClose) Close() error {
	defer b.cancel()
	return b.ReadCloser.Close()
}
