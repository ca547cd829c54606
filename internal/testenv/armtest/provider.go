package armtest

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// metadataPath is where ARM describes its cloud, without a token.
const metadataPath = "/metadata/endpoints"

// metadata has the members of API version 2022-09-01 that Terraform's provider needs. Only ARM and Entra ID can be reached.
func (s *Server) metadata() reply {
	return reply{status: http.StatusOK, body: object{
		"name": "Loopback", "resourceManager": s.URL, "microsoftGraphResourceId": "https://graph.microsoft.invalid/",
		"authentication": object{"loginEndpoint": s.URL, "audiences": []string{s.URL}, "tenant": "common", "identityProvider": "AAD"},
		"suffixes":       object{"keyVaultDns": "vault.azure.invalid", "storage": "core.windows.invalid"},
	}}
}

// ProviderEnv returns the variables that point Terraform's provider azurerm to the server. They include no way to sign in.
// The run must trust [Server.CAFile]. A request to a host that is not on loopback ends at a proxy, and fails the test.
func (s *Server) ProviderEnv(tb testing.TB) map[string]string {
	tb.Helper()
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		tb.Errorf("a run tried to reach %s", r.Host)
		w.WriteHeader(http.StatusForbidden)
	}))
	tb.Cleanup(proxy.Close)
	return map[string]string{
		"ARM_METADATA_HOSTNAME": strings.TrimPrefix(s.URL, "https://"),
		"HTTP_PROXY":            proxy.URL, "HTTPS_PROXY": proxy.URL,
	}
}
