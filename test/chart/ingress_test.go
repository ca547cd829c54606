//go:build integration

package chart

import (
	"fmt"
	"strings"
	"testing"
)

func TestPublicAddressReachesTheServerWithTLS(t *testing.T) {
	t.Parallel()
	objects := render(t, "platform", `
server: {service: {port: 8443}}
ingress: {enabled: true, host: a.example.com, tlsSecret: public, className: traefik,
  annotations: {nginx.ingress.kubernetes.io/proxy-body-size: 20m}}
httpRoute: {enabled: true, host: b.example.com, parentRefs: [{name: edge}]}
`)
	for kind, wanted := range map[string][]string{
		"Ingress":          {"backend-protocol:HTTPS", "proxy-body-size:20m", "host:a.example.com", "secretName:public"},
		"Service":          {"serverstransport:platform-radial-server@kubernetescrd", `app-protocols:{"https":"HTTPS"}`},
		"ServersTransport": {"serverName:radial-server.platform.svc", "[radial-server-tls]"},
		"Deployment":       {"path:/readyz port:api"},
		"HTTPRoute":        {"[b.example.com]", "name:edge", "port:8443", "request:0s"},
		"BackendTLSPolicy": {"hostname:radial-server.platform.svc", "name:radial-server-tls-ca"},
	} {
		got := fmt.Sprint(find(t, objects, kind, "radial-server").Object)
		for _, want := range wanted {
			if !strings.Contains(got, want) {
				t.Errorf("the %s lacks %s: %s", kind, want, got)
			}
		}
	}

	for value, want := range map[string]string{"ingress.enabled=true": "ingress.host", "httpRoute.enabled=true": "httpRoute.parentRefs"} {
		if _, message, _ := helm(t.Context(), t, "template", chartDir, "--set", value); !strings.Contains(message, want) {
			t.Errorf("%s: got %q, want an error that names %s", value, message, want)
		}
	}
}
