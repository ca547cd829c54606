// Package mockaks presents the development cluster as an AKS cluster, so that scopes of the type AzureResourceManager can be
// tried without an Azure account. It emulates two things on loopback: Entra ID's sign-in with a client secret, and the actions
// of Azure Resource Manager that return a cluster's kubeconfig.
package mockaks

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"path"
	"strings"
	"time"

	"k8s.io/client-go/util/cert"
)

// ClusterID is the id of the only cluster of the mock.
const ClusterID = "/subscriptions/" + nilID + "/resourceGroups/dev/providers/Microsoft.ContainerService/managedClusters/dev"

// nilID is the id of the subscription, the tenant and the client.
const nilID = "00000000-0000-0000-0000-000000000000"

// Server is a running mock.
type Server struct {
	// URL is https://127.0.0.1:PORT.
	URL string
	// CA verifies the server's certificate, in PEM.
	CA []byte

	// The secrets are new at each start, because the cluster's kubeconfig is that of an administrator.
	clientSecret, accessToken string
	kubeconfig                func(context.Context) ([]byte, error)
}

// Start serves until ctx is canceled. The mock calls kubeconfig for each request for the cluster's credentials.
func Start(ctx context.Context, kubeconfig func(context.Context) ([]byte, error)) (*Server, error) {
	chain, key, err := cert.GenerateSelfSignedCertKey("127.0.0.1", nil, nil)
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(chain, key)
	if err != nil {
		return nil, err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}

	s := &Server{
		URL: "https://" + listener.Addr().String(), CA: chain, clientSecret: rand.Text(), accessToken: rand.Text(), kubeconfig: kubeconfig,
	}
	routes := http.NewServeMux()
	routes.HandleFunc("GET /{tenant}/v2.0/.well-known/openid-configuration", s.describeTenant)
	routes.HandleFunc("POST /{tenant}/oauth2/v2.0/token", s.signIn)
	routes.HandleFunc("/", s.listCredentials)
	server := &http.Server{Handler: routes, ReadHeaderTimeout: time.Minute, TLSConfig: &tls.Config{Certificates: []tls.Certificate{pair}}}

	go func() { _ = server.ServeTLS(listener, "", "") }() // It returns when the server is closed.
	context.AfterFunc(ctx, func() { _ = server.Close() })
	return s, nil
}

// Env returns the variables with which the Azure SDK signs in to the mock. The empty ones override a user's settings that would
// lead the SDK elsewhere.
func (s *Server) Env() []string {
	return []string{
		"AZURE_AUTHORITY_HOST=" + s.URL + "/", "AZURE_TENANT_ID=" + nilID, "AZURE_CLIENT_ID=" + nilID, "AZURE_CLIENT_SECRET=" + s.clientSecret,
		"AZURE_FEDERATED_TOKEN_FILE=", "AZURE_REGIONAL_AUTHORITY_NAME=", "MSAL_FORCE_REGION=",
	}
}

type object = map[string]any

func (s *Server) describeTenant(w http.ResponseWriter, r *http.Request) {
	tenant := s.URL + "/" + r.PathValue("tenant")
	reply(w, http.StatusOK, object{
		"issuer": tenant + "/v2.0", "authorization_endpoint": tenant + "/oauth2/v2.0/authorize", "token_endpoint": tenant + "/oauth2/v2.0/token",
	})
}

func (s *Server) signIn(w http.ResponseWriter, r *http.Request) {
	if !equal(r.PostFormValue("client_secret"), s.clientSecret) {
		reply(w, http.StatusUnauthorized, object{
			"error":             "invalid_client",
			"error_description": "The mock of AKS accepts only the server's own identity. To reach Azure, start Radial with --mock-aks=false.",
		})
		return
	}
	reply(w, http.StatusOK, object{"token_type": "Bearer", "access_token": s.accessToken, "expires_in": time.Hour.Seconds()})
}

// listCredentials answers every request to Azure Resource Manager. It never answers 404, which would tell a stack that a real
// cluster and its objects are gone.
func (s *Server) listCredentials(w http.ResponseWriter, r *http.Request) {
	if !equal(r.Header.Get("Authorization"), "Bearer "+s.accessToken) {
		fail(w, http.StatusUnauthorized, "InvalidAuthenticationToken", "The mock of AKS has not issued this token.")
		return
	}

	action := path.Base(r.URL.Path)
	listsCredentials := strings.EqualFold(action, "listClusterAdminCredential") || strings.EqualFold(action, "listClusterUserCredential")
	if r.Method != http.MethodPost || !listsCredentials || !strings.EqualFold(path.Dir(r.URL.Path), ClusterID) {
		fail(w, http.StatusUnprocessableEntity, "NotEmulated",
			fmt.Sprintf("The mock of AKS only lists the credentials of %s. To reach Azure, start Radial with --mock-aks=false.", ClusterID))
		return
	}

	kubeconfig, err := s.kubeconfig(r.Context())
	if err != nil {
		fail(w, http.StatusInternalServerError, "InternalServerError", err.Error())
		return
	}
	reply(w, http.StatusOK, object{"kubeconfigs": []object{{"name": "clusterAdmin", "value": kubeconfig}}}) // JSON has bytes in base64.
}

func equal(given, secret string) bool {
	return subtle.ConstantTimeCompare([]byte(given), []byte(secret)) == 1
}

func fail(w http.ResponseWriter, status int, code, message string) {
	reply(w, status, object{"error": object{"code": code, "message": message}})
}

func reply(w http.ResponseWriter, status int, body object) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // Only a client that has left makes this fail.
}
