package tfstate

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/recipeconfig"
)

// hostRecorder answers every request itself, with a token, and records its host.
type hostRecorder []string

func (h *hostRecorder) RoundTrip(r *http.Request) (*http.Response, error) {
	*h = append(*h, r.URL.Host)
	response := httptest.NewRecorder()
	response.Header().Set("Content-Type", "application/json")
	_, _ = response.WriteString(`{"access_token":"t"}`)
	return response.Result(), nil
}

func TestBackendsAreReachedInTheirSovereignClouds(t *testing.T) {
	const government = "https://login.microsoftonline.us/"
	s3 := func(region string) recipeconfig.Backend {
		return recipeconfig.Backend{Type: "s3", Bucket: "b", Region: region}
	}
	azure := recipeconfig.Backend{Type: "azurerm", StorageAccount: "a", Container: "c"}
	for _, c := range []struct {
		backend                  recipeconfig.Backend
		ofServer, ofSecret, want string
	}{
		{s3("eu-west-1"), "", "", "s3.eu-west-1.amazonaws.com"},
		{s3("us-gov-west-1"), "", "", "s3.us-gov-west-1.amazonaws.com"},
		{s3("cn-north-1"), "", "", "s3.cn-north-1.amazonaws.com.cn"},
		{s3("eusc-de-east-1"), "", "", "s3.eusc-de-east-1.amazonaws.eu"},
		{azure, "", "", "login.microsoftonline.com a.blob.core.windows.net"},
		{azure, government, "", "login.microsoftonline.us a.blob.core.usgovcloudapi.net"},
		{azure, "", "https://login.chinacloudapi.cn", "login.chinacloudapi.cn a.blob.core.chinacloudapi.cn"},
		{azure, government, "https://login.microsoftonline.com", "login.microsoftonline.com a.blob.core.windows.net"},
	} {
		m, hosts := New(Options{AzureAuthority: c.ofServer}), &hostRecorder{}
		m.client = &http.Client{Transport: hosts}
		o, err := m.openBlob(t.Context(), recipeconfig.BackendAccess{Backend: c.backend, Credentials: map[string]string{
			"accessKeyId": "i", "secretAccessKey": "k", "tenantId": "t", "clientId": "c", "clientSecret": "s", "authorityHost": c.ofSecret,
		}}, "w")
		if err == nil {
			_, err = o.get(t.Context())
		}
		if err != nil || !slices.Equal(*hosts, strings.Fields(c.want)) {
			t.Errorf("got requests to %v and %v, want %s", *hosts, err, c.want)
		}
	}
}
