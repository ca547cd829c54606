package armtest

import (
	"encoding/json"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"
)

// gateway is an authenticating proxy for a real API server. It rejects a revoked token immediately, whereas the
// API server takes ten seconds.
type gateway struct {
	server *httptest.Server
	mu     sync.Mutex
	token  string // This is the only valid token.
}

// AddProxiedCluster is like [Server.AddCluster], but puts a gateway in front of the API server so that
// [Cluster.Rotate] is immediate. The cluster does not support [Cluster.Replace].
func (s *Server) AddProxiedCluster(tb testing.TB, id string, config *rest.Config) *Cluster {
	tb.Helper()
	c := s.proxy(tb, id, config, func() bool { return true })
	s.AddResource(id)
	return c
}

// PlanCluster names the API server of a managed cluster that does not exist yet. Once a request has created the
// cluster, its credentials lead there through a gateway. While the cluster does not exist, the gateway drops every
// connection.
func (s *Server) PlanCluster(tb testing.TB, id string, config *rest.Config) *Cluster {
	tb.Helper()
	return s.proxy(tb, id, config, func() bool { return s.Resource(id) != nil })
}

func (s *Server) proxy(tb testing.TB, id string, config *rest.Config, reachable func() bool) *Cluster {
	tb.Helper()
	transport, err := rest.TransportFor(config)
	if err != nil {
		tb.Fatal(err)
	}
	to, err := url.Parse(config.Host)
	if err != nil {
		tb.Fatal(err)
	}
	f := &gateway{}
	proxy := &httputil.ReverseProxy{Transport: transport, FlushInterval: -1, Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(to)
		r.Out.Header.Del("Authorization")
	}}
	f.server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !reachable() {
			panic(http.ErrAbortHandler)
		}
		f.mu.Lock()
		valid := r.Header.Get("Authorization") == "Bearer "+f.token
		f.mu.Unlock()
		if !valid {
			status := apierrors.NewUnauthorized("Unauthorized").Status()
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(int(status.Code))
			_ = json.NewEncoder(w).Encode(status)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	f.server.EnableHTTP2 = true
	f.server.StartTLS()
	tb.Cleanup(func() {
		f.server.CloseClientConnections()
		f.server.Close()
	})
	c := &Cluster{s: s, id: id, config: config, gateway: f}
	c.rotateGatewayToken(tb)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.clusters[strings.ToLower(id)] = c
	return c
}

// rotateGatewayToken replaces the token that the gateway accepts.
func (c *Cluster) rotateGatewayToken(tb testing.TB) {
	tb.Helper()
	token := randomToken()
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.gateway.server.Certificate().Raw})
	kubeconfig := kubeconfigOf(tb, c.gateway.server.URL, ca, token)
	c.gateway.mu.Lock()
	c.gateway.token = token
	c.gateway.mu.Unlock()
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	c.kubeconfig = kubeconfig
	c.s.secrets = append(c.s.secrets, token, string(kubeconfig))
}
