package main

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/pprof"

	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/access/auth/aggregation"
	"github.com/radial-project/radial/internal/controlplane/access/auth/gateway"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/kubeconfig"
	"github.com/radial-project/radial/internal/platform/librarylog"
)

// prepareGateway returns the gateway's dependencies that do not need the store.
func prepareGateway(ctx context.Context, c options, log *slog.Logger) (d gateway.Deps, err error) {
	d.Log = log
	if c.developerMode {
		d.Log.Warn("developer mode: the API is open to every program on this machine, without TLS and without authentication")
		return d, nil
	}
	klog.SetSlogLogger(slog.New(librarylog.Handler(d.Log))) // The libraries that watch the cluster's CAs log through klog.
	if c.hasCluster() {
		// An empty path selects the in-cluster configuration.
		config, err := kubeconfig.Load(c.kubeconfig)
		if err != nil {
			return d, fmt.Errorf("cannot load the cluster configuration for authentication: %w", err)
		}
		config = rest.AddUserAgent(config, "radial-server/"+core.Version)
		config.QPS = -1 // Caches limit these calls, and client-side throttling would delay requests.
		d.Cluster = config
	}
	d.Certificates, err = c.gateway.OpenCertificates(ctx, d)
	return d, err
}

// extraRoutes returns the routes that --aggregate and --pprof add.
func extraRoutes(c options) map[string]auth.Methods {
	routes := map[string]auth.Methods{}
	if c.gateway.Aggregate != "" && !c.developerMode {
		routes = aggregation.Routes()
	}
	if c.pprof {
		mux := http.NewServeMux()
		mux.HandleFunc("GET /debug/pprof/", pprof.Index)
		mux.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
		mux.HandleFunc("GET /debug/pprof/trace", pprof.Trace)
		mux.HandleFunc("GET /debug/pprof/symbol", pprof.Symbol)
		profiles := auth.Methods{"GET": auth.RootOnly.To(func(w http.ResponseWriter, r *armhttp.Request) error {
			mux.ServeHTTP(w, r.Request)
			return nil
		})}
		routes["debug/pprof"], routes["debug/pprof/{profile}"] = profiles, profiles
	}
	return routes
}
