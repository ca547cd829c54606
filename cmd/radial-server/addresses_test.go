package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/provisioning/bundled"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/template"
)

func TestFlagsDecideWhichAddressesUsersReach(t *testing.T) {
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	host := server.Listener.Addr().String()
	kubeconfig := fmt.Sprintf(`{"current-context":"c","contexts":[{"name":"c","context":{"cluster":"k","user":"u"}}],
		"clusters":[{"name":"k","cluster":{"server":%q}}],"users":[{"name":"u","user":{"token":"t"}}]}`, server.URL)
	// A request that is allowed gets as far as the server's untrusted certificate.
	const reached, refused = "unknown authority", "--allow-private-addresses"
	for name, c := range map[string]struct {
		o                   options
		clusters, templates string
	}{
		"by default":      {options{templateHosts: []string{"*"}}, refused, refused},
		"developer mode":  {options{developerMode: true}, reached, reached},
		"a template host": {options{templateHosts: []string{host}}, refused, reached},
		"allowed":         {options{templateHosts: []string{"*"}, addresses: addressOptions{allowed: []string{host}}}, reached, reached},
	} {
		t.Run(name, func(t *testing.T) {
			want := func(text string, err error) {
				t.Helper()
				if err == nil || !strings.Contains(err.Error(), text) {
					t.Errorf("got %v, want %q", err, text)
				}
			}
			if err := c.o.addresses.parse(c.o.developerMode); err != nil {
				t.Fatal(err)
			}
			resolver, err := newTargetResolver(c.o, nil)
			if err != nil {
				t.Fatal(err)
			}
			scope := extension.Scope{Extension: "Kubernetes", Type: "UserOwned"}
			_, err = resolver.Resolve(t.Context(), nil, scope, extension.Secrets{"kubeConfig": kubeconfig})
			want(c.clusters, err)
			fetcher := templateFetcher(c.o, nil, bundled.Templates{})
			_, err = fetcher.Fetch(t.Context(), oci.Reference{Path: host + "/r:1"})
			want(c.templates, err)
			_, err = deploymentOptions(c.o, fetcher, resolver, nil).Link(t.Context(), template.Link{URI: server.URL})
			want(c.templates, err)
		})
	}
}
