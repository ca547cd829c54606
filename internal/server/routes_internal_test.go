package server

import (
	"testing"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
)

func TestARouteThatMayWriteMustDeclareItsBoundary(t *testing.T) {
	accepts := func(method string, endpoint auth.Endpoint) (accepted bool) {
		defer func() { accepted = recover() == nil }()
		new(Server).addRoute("things", auth.Methods{method: endpoint})
		return
	}

	for method, want := range map[string]bool{"GET": true, "HEAD": true, "PUT": false, "PATCH": false, "POST": false, "DELETE": false} {
		if got := accepts(method, auth.Endpoint{}); got != want {
			t.Errorf("%s without a boundary: accepted is %t, want %t", method, got, want)
		}
		if !accepts(method, auth.Endpoint{}.Within(boundary.Exempt)) {
			t.Errorf("%s is refused although it declares its boundary", method)
		}
	}
}
