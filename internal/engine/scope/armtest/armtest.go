// Package armtest provides a fake Azure Resource Manager for tests. It is an HTTPS
// server that records every call and returns kubeconfigs for real API servers. After a
// rotation, the API server itself rejects the earlier credentials.
//
//	arm := armtest.Start(t)
//	aks := arm.AddCluster(t, armtest.ClusterID("prod"), clustertest.Start(t).Config)
//	resolver.Type(scope.TypeAzure, azure.New(azure.Options{
//		Credential: arm.Credential(), Cloud: arm.Cloud(), Transport: arm.Client()}))
//
// A test can then change the cluster, inject faults and inspect the calls:
//
//	aks.Rotate(t)                                // Issue a new token and revoke the old one.
//	aks.Replace(t, clustertest.Second(t).Config) // Recreate the cluster under the same ID.
//	aks.Remove()                                 // Return 404 from now on.
//	arm.Fail(armtest.Fault{Status: 429, RetryAfter: "1", Times: 1})
//	calls, secrets := arm.Calls(), arm.Secrets()
//
// A separate process uses [Server.Env] to sign in to the included fake of Entra ID.
package armtest

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"k8s.io/client-go/rest"
)

// Subscription is the subscription of all IDs that this package generates.
const Subscription = "11111111-2222-3333-4444-555555555555"

// Tenant, Application and Password are the credentials that the fake Entra ID accepts.
const (
	Tenant      = "aaaaaaaa-bbbb-cccc-dddd-eeeeeeeeeeee"
	Application = "99999999-8888-7777-6666-555555555555"
	Password    = "password-of-the-application"
)

// ClusterID returns the ID of a managed cluster.
func ClusterID(name string) string {
	return ResourceID("Microsoft.ContainerService/managedClusters", name)
}

// ResourceID returns the ID of a resource of the given type.
func ResourceID(resourceType, name string) string {
	return "/subscriptions/" + Subscription + "/resourceGroups/group/providers/" + resourceType + "/" + name
}

// Call is a recorded request.
type Call struct {
	Method string
	// Path is the request path as sent, consisting of the ID and the action.
	Path       string
	APIVersion string
	Status     int
}

// Fault is an injected response that the server returns instead of credentials.
type Fault struct {
	// ID, if set, limits the fault to one resource.
	ID string
	// Status is the HTTP status. It defaults to 200.
	Status int
	// Code and Message form an ARM error. Body, if set, is sent instead.
	Code, Message string
	Body          string
	// RetryAfter is the Retry-After header, in seconds.
	RetryAfter string
	// Times is the number of requests that fail. Zero means all.
	Times int
}

// These are invalid credential responses for use in [Fault].Body.
const (
	EmptyList = `{"kubeconfigs":[]}`
	BadBase64 = `{"kubeconfigs":[{"name":"clusterAdmin","value":"!!! not base64 !!!"}]}`
)

// Server is a running fake.
type Server struct {
	// URL is https://127.0.0.1:port.
	URL string

	server *httptest.Server
	mu     sync.Mutex
	// clusters and resources are keyed by lowercase ID. Resources have no credentials.
	clusters  map[string]*Cluster
	resources map[string]bool
	faults    []*Fault
	calls     []Call
	secrets   []string
	tokens    map[string]bool
}

// Start starts a server that stops when the test finishes.
func Start(tb testing.TB) *Server {
	tb.Helper()
	s := &Server{clusters: map[string]*Cluster{}, resources: map[string]bool{}, tokens: map[string]bool{}}
	s.server = httptest.NewTLSServer(s)
	s.URL = s.server.URL
	tb.Cleanup(s.server.Close)
	return s
}

// Client returns an HTTP client that trusts the server's certificate.
func (s *Server) Client() *http.Client { return s.server.Client() }

// Cloud returns a configuration that points the Azure SDK to the server, for both ARM and sign-in.
func (s *Server) Cloud() cloud.Configuration {
	return cloud.Configuration{
		ActiveDirectoryAuthorityHost: s.URL + "/",
		Services:                     map[cloud.ServiceName]cloud.ServiceConfiguration{cloud.ResourceManager: {Endpoint: s.URL, Audience: s.URL}},
	}
}

// CAFile writes the server's certificate in PEM and returns the file's path.
func (s *Server) CAFile(tb testing.TB) string {
	tb.Helper()
	path := filepath.Join(tb.TempDir(), "arm.pem")
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.server.Certificate().Raw})
	if err := os.WriteFile(path, text, 0o600); err != nil {
		tb.Fatal(err)
	}
	return path
}

// Env returns the environment variables that make a process trust the server and sign in to it. Use
// [Server.URL] as its ARM endpoint.
func (s *Server) Env(tb testing.TB) []string {
	tb.Helper()
	return []string{
		"SSL_CERT_FILE=" + s.CAFile(tb), "AZURE_AUTHORITY_HOST=" + s.URL + "/",
		"AZURE_TENANT_ID=" + Tenant, "AZURE_CLIENT_ID=" + Application, "AZURE_CLIENT_SECRET=" + Password,
	}
}

// Credential returns a credential for the application that needs no sign-in.
func (s *Server) Credential() azcore.TokenCredential { return credential{s} }

type credential struct{ s *Server }

func (c credential) GetToken(context.Context, policy.TokenRequestOptions) (azcore.AccessToken, error) {
	return azcore.AccessToken{Token: c.s.issue(), ExpiresOn: time.Now().Add(time.Hour)}, nil
}

// AddCluster adds a managed cluster, or another resource with credentials, backed by the API server of config.
// The config must have administrator permissions. The returned kubeconfigs contain the token of a cluster-admin
// ServiceAccount.
func (s *Server) AddCluster(tb testing.TB, id string, config *rest.Config) *Cluster {
	tb.Helper()
	c := &Cluster{s: s, id: id}
	c.Replace(tb, config)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.clusters[strings.ToLower(id)] = c
	return c
}

// AddResource adds a resource that has no credentials and supports only GET.
func (s *Server) AddResource(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.resources[strings.ToLower(id)] = true
}

// Fail injects a fault into subsequent requests.
func (s *Server) Fail(f Fault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.faults = append(s.faults, &f)
}

// Heal removes all faults.
func (s *Server) Heal() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.faults = nil
}

// Calls returns the requests so far, excluding sign-ins.
func (s *Server) Calls() []Call {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.calls)
}

// Secrets returns all tokens and kubeconfigs ever issued, the cluster credentials also in base64. None may
// appear in a store, log, response or error.
func (s *Server) Secrets() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := []string{Password}
	for _, secret := range s.secrets {
		all = append(all, secret, base64.StdEncoding.EncodeToString([]byte(secret)))
	}
	for token := range s.tokens {
		all = append(all, token)
	}
	return all
}

// ServeHTTP implements [http.Handler].
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if strings.HasPrefix(r.URL.Path, "/"+Tenant+"/") || strings.HasPrefix(r.URL.Path, "/common/") {
		s.signIn(w, r)
		return
	}
	call := Call{Method: r.Method, Path: r.URL.Path, APIVersion: r.URL.Query().Get("api-version")}
	status, header, body := s.respond(r, &call)
	call.Status = status
	s.mu.Lock()
	s.calls = append(s.calls, call)
	s.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	for k, v := range header {
		w.Header().Set(k, v)
	}
	w.WriteHeader(status)
	_, _ = w.Write([]byte(body))
}

func (s *Server) respond(r *http.Request, call *Call) (status int, header map[string]string, body string) {
	armError := func(status int, code, message string) (int, map[string]string, string) {
		b, _ := json.Marshal(map[string]any{"error": map[string]any{"code": code, "message": message}})
		return status, nil, string(b)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	token, _ := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	if !s.tokens[token] {
		return armError(http.StatusUnauthorized, "InvalidAuthenticationToken", "The access token is invalid.")
	}
	if call.APIVersion == "" {
		return armError(http.StatusBadRequest, "MissingApiVersionParameter",
			"The api-version query parameter (?api-version=) is required for all requests.")
	}
	id, action := strings.ToLower(r.URL.Path), ""
	if r.Method == http.MethodPost {
		i := strings.LastIndexByte(id, '/')
		id, action = id[:i], id[i+1:]
	}
	for i, f := range s.faults {
		if f.ID != "" && !strings.EqualFold(f.ID, id) {
			continue
		}
		if f.Times == 1 {
			s.faults = slices.Delete(s.faults, i, i+1)
		} else if f.Times > 1 {
			f.Times--
		}
		status, header, body := armError(max(f.Status, http.StatusOK), f.Code, f.Message)
		if f.Body != "" {
			body = f.Body
		}
		if f.RetryAfter != "" {
			header = map[string]string{"Retry-After": f.RetryAfter}
		}
		return status, header, body
	}
	c := s.clusters[id]
	switch {
	case c == nil && !s.resources[id]:
		return armError(http.StatusNotFound, "ResourceNotFound", "The Resource '"+r.URL.Path+"' was not found.")
	case r.Method == http.MethodGet:
		return http.StatusOK, nil, `{"id":` + strconv.Quote(id) + `,"properties":{"provisioningState":"Succeeded"}}`
	case c != nil && r.Method == http.MethodPost &&
		(action == "listclusteradmincredential" || action == "listclusterusercredential" || action == "listcredentials"):
		// JSON uses base64 for []byte.
		b, _ := json.Marshal(map[string]any{"kubeconfigs": []any{map[string]any{"name": action, "value": c.kubeconfig}}})
		return http.StatusOK, nil, string(b)
	}
	return armError(http.StatusBadRequest, "InvalidAction", "The action is not known for the resource.")
}

// signIn implements the part of Entra ID that issues tokens to an application.
func (s *Server) signIn(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	base := s.URL + "/" + Tenant
	if strings.HasSuffix(r.URL.Path, "/.well-known/openid-configuration") {
		_ = json.NewEncoder(w).Encode(map[string]string{
			"issuer": base + "/v2.0", "authorization_endpoint": base + "/oauth2/v2.0/authorize", "token_endpoint": base + "/oauth2/v2.0/token"})
		return
	}
	_ = r.ParseForm()
	known := r.Form.Get("client_id") == Application && (r.Form.Get("client_secret") == Password || r.Form.Get("client_assertion") != "")
	if !known || !strings.HasSuffix(r.URL.Path, "/oauth2/v2.0/token") || r.Form.Get("grant_type") != "client_credentials" {
		w.WriteHeader(http.StatusUnauthorized)
		_ = json.NewEncoder(w).Encode(map[string]string{
			"error": "invalid_client", "error_description": "AADSTS7000215: Invalid client secret provided.",
		})
		return
	}
	_ = json.NewEncoder(w).Encode(map[string]any{"token_type": "Bearer", "expires_in": 3600, "access_token": s.issue()})
}

// issue creates a token for the application.
func (s *Server) issue() string {
	token := randomToken()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tokens[token] = true
	return token
}
