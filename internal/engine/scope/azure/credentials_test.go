package azure_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"

	"github.com/radial-project/radial/internal/engine/scope/azure"
)

// echoIdentity is an in-memory transport that returns a token containing the request's client_id.
type echoIdentity struct{}

func (echoIdentity) Do(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	fmt.Fprintf(w, `{"access_token":"for-%s","expires_in":3600,"token_type":"Bearer"}`, r.URL.Query().Get("client_id"))
	response := w.Result()
	response.Request = r
	return response, nil
}

// serverIdentity returns the server's identity in a private cloud on loopback.
func serverIdentity(t *testing.T, secret string) (azcore.TokenCredential, error) {
	local := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(local.Close)
	for name, value := range map[string]string{
		"AZURE_TENANT_ID": "tenant", "AZURE_CLIENT_ID": "chosen", "AZURE_CLIENT_SECRET": secret,
		"AZURE_AUTHORITY_HOST": "", "AZURE_CLIENT_CERTIFICATE_PATH": "", "AZURE_FEDERATED_TOKEN_FILE": "",
		"IDENTITY_ENDPOINT": local.URL, "IDENTITY_HEADER": "test",
	} {
		t.Setenv(name, value)
	}
	return azure.ServerCredential(azure.Options{Cloud: azure.Endpoint(local.URL, ""), Transport: echoIdentity{}})
}

func TestClientIDSelectsTheManagedIdentity(t *testing.T) {
	credential, err := serverIdentity(t, "")
	if err != nil {
		t.Fatal(err)
	}
	token, err := credential.GetToken(t.Context(), policy.TokenRequestOptions{Scopes: []string{"api://test/.default"}})
	if err != nil || token.Token != "for-chosen" {
		t.Errorf("got token %q and error %v, want for-chosen", token.Token, err)
	}
}

func TestPrivateCloudNeedsNoAuthorityHost(t *testing.T) {
	if _, err := serverIdentity(t, "secret"); err != nil {
		t.Error(err)
	}
}
