package httpclient

import (
	"net/url"
	"testing"
)

func TestNoProxyAlsoMatchesANameThatEndsInADot(t *testing.T) {
	t.Setenv("HTTP_PROXY", "http://proxy.example.test:3128")
	t.Setenv("NO_PROXY", ".cluster.local,.absolute.test.,files.test:8080")
	for host, want := range map[string]bool{
		"source-controller.flux-system.svc.cluster.local.": false, "a.svc.cluster.local": false, "a.absolute.test.": false,
		"files.test.:8080": false, "files.test.": true, "example.test.": true, "example.test": true,
	} {
		if got := IsProxied(&url.URL{Scheme: "http", Host: host}); got != want {
			t.Errorf("%s: going to the proxy is %t, want %t", host, got, want)
		}
	}
}
