package main

import (
	"net/http"
	"net/http/httptest"
	"reflect"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
)

func TestProfilesAreServedOnlyWithTheFlag(t *testing.T) {
	for _, enabled := range []bool{false, true} {
		var routes armhttp.Routes[auth.Endpoint]
		for pattern, methods := range extraRoutes(options{pprof: enabled}) {
			routes.Handle(pattern, methods)
		}
		for _, path := range []string{"/debug/pprof/", "/debug/pprof/heap", "/debug/pprof/symbol"} {
			r, err := armhttp.Parse(httptest.NewRequest("GET", path, nil))
			if err != nil {
				t.Fatal(err)
			}
			w := httptest.NewRecorder()
			endpoint, _, err := routes.Find(r)
			if served := err == nil && endpoint.Serve(w, r) == nil && w.Code == http.StatusOK; served != enabled {
				t.Errorf("%s with --pprof=%v: served is %v (status %d, error %v)", path, enabled, served, w.Code, err)
			}
			if !reflect.DeepEqual(endpoint.Permission, auth.RootOnly) {
				t.Errorf("%s is open to callers other than root", path)
			}
		}
	}
}
