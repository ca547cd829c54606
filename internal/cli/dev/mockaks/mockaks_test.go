package mockaks

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/platform/httpclient"
)

func TestOnlyTheServerGetsTheCredentialAndNothingIsReportedAsGone(t *testing.T) {
	s, err := Start(t.Context(), func(context.Context) ([]byte, error) { return []byte("key"), nil })
	if err != nil {
		t.Fatal(err)
	}
	roots, err := httpclient.Roots(s.CA)
	if err != nil {
		t.Fatal(err)
	}
	client := httpclient.New(httpclient.Options{Roots: roots})

	const signIn, list = "/tenant/oauth2/v2.0/token", "/listClusterAdminCredential"
	const credential = `"value":"a2V5"`
	for name, c := range map[string]struct {
		method, path, token, form string
		status                    int
		body                      string
	}{
		"the server signs in":        {"POST", signIn, "", "client_secret=" + s.clientSecret, 200, s.accessToken},
		"another client does not":    {"POST", signIn, "", "client_secret=other", 401, "with --mock-aks=false"},
		"nor one without a secret":   {"POST", signIn, "", "", 401, "with --mock-aks=false"},
		"the cluster's credential":   {"POST", ClusterID + list, s.accessToken, "", 200, credential},
		"an id in another case":      {"POST", strings.ToLower(ClusterID) + list, s.accessToken, "", 200, credential},
		"a request without a token":  {"POST", ClusterID + list, "", "", 401, "InvalidAuthenticationToken"},
		"another cluster":            {"POST", ClusterID + "2" + list, s.accessToken, "", 422, "NotEmulated"},
		"the deletion of a resource": {"DELETE", ClusterID, s.accessToken, "", 422, "NotEmulated"},
	} {
		t.Run(name, func(t *testing.T) {
			request, err := http.NewRequestWithContext(t.Context(), c.method, s.URL+c.path, strings.NewReader(c.form))
			if err != nil {
				t.Fatal(err)
			}
			request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
			request.Header.Set("Authorization", "Bearer "+c.token)

			response, err := client.Do(request)
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			body, err := io.ReadAll(response.Body)
			if err != nil {
				t.Fatal(err)
			}
			if response.StatusCode != c.status || !strings.Contains(string(body), c.body) {
				t.Errorf("got %d %s, want %d with %s", response.StatusCode, body, c.status, c.body)
			}
		})
	}
}
