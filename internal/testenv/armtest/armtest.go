// Package armtest provides a fake Azure Resource Manager (ARM) and a fake Entra ID for tests, as one HTTPS server on
// loopback. It stores resources of any type and API version, and imitates the types in [KnownTypes] more closely.
//
//	arm := armtest.Start(t) // It has Subscription, Group, and Application as the owner of everything.
//	options := azure.Options{Credential: arm.Credential(), Cloud: arm.Cloud(), Transport: arm.Client()}
//
// A separate process uses [Server.Env] to sign in. A test arranges the cloud, injects faults and inspects the result:
//
//	arm.Put(id, map[string]any{"location": armtest.Location}) // Somebody else creates a resource.
//	arm.Define("Contoso.Shop/carts", armtest.Type{Create: armtest.AsyncOperation})
//	arm.TakeName("Microsoft.Storage/storageAccounts", "taken")
//	arm.Fail(armtest.Fault{Method: "PUT", Status: 429, RetryAfter: "1", Times: 1})
//	release := arm.Hold(id) // The resource's long operation does not end until release is called.
//	arm.SetDelays(armtest.Late) // Changes take effect only after some requests.
//	ids, writes, secrets := arm.Resources(), arm.Writes(), arm.Secrets()
//
// Managed clusters return kubeconfigs for real API servers:
//
//	aks := arm.AddCluster(t, armtest.ClusterID("prod"), clustertest.Start(t).Config)
//	aks.Rotate(t)                                // Issue a new token and revoke the old one.
//	aks.Replace(t, clustertest.Second(t).Config) // Recreate the cluster under the same ID.
//	aks.Remove()                                 // Return 404 from now on.
package armtest

import (
	"encoding/base64"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"
)

// Subscription, Group and Location describe the resource group that every server has from its start.
const (
	Subscription = "11111111-2222-3333-4444-555555555555"
	Group        = "group"
	Location     = "westeurope"
)

// Tenant, Application and Password are the credentials of the application that every server has from its start.
// Principal is the object ID of its service principal.
const (
	Tenant      = "aaaaaaaa-bbbb-cccc-dddd-eeeeeeeeeeee"
	Application = "99999999-8888-7777-6666-555555555555"
	Password    = "password-of-the-application"
	Principal   = "12121212-3434-5656-7878-909090909090"
)

// GroupID returns the ID of a resource group in [Subscription].
func GroupID(name string) string { return "/subscriptions/" + Subscription + "/resourceGroups/" + name }

// ClusterID returns the ID of a managed cluster in [Group].
func ClusterID(name string) string { return ResourceID(typeCluster, name) }

// ResourceID returns the ID of a top-level resource in [Group].
func ResourceID(resourceType, name string) string {
	return GroupID(Group) + "/providers/" + resourceType + "/" + name
}

// Call is a recorded request to ARM.
type Call struct {
	Method string
	// Path is the request path as sent, consisting of the ID and the action.
	Path       string
	APIVersion string
	Status     int
	// Client is the client ID of the caller, or empty if its token is not valid.
	Client string
	// Body is the body of the request.
	Body string
}

// Timing sets the server's waits.
type Timing struct {
	// Latency delays every response of ARM.
	Latency time.Duration
	// Operation is the duration of a long operation.
	Operation time.Duration
	// RetryAfter is the wait that a long operation asks for. Azure asks for whole seconds. A shorter wait is also
	// sent as Retry-After-Ms, which Microsoft's SDK prefers.
	RetryAfter time.Duration
	// Replication is the time for which a role assignment without a principalType cannot find a new principal.
	Replication time.Duration
}

// Quick is the timing of a new server.
var Quick = Timing{Operation: 10 * time.Millisecond, RetryAfter: 10 * time.Millisecond, Replication: 50 * time.Millisecond}

// Server is a running fake. Its methods are safe for concurrent use.
type Server struct {
	// URL is https://127.0.0.1:port.
	URL string

	server *httptest.Server
	mu     sync.Mutex
	timing Timing
	calls  []Call
	// secrets holds the keys and the cluster credentials that the server has issued.
	secrets []string

	// These maps are keyed by lowercase IDs and types. The resources include subscriptions and groups.
	resources  map[string]*resource
	clusters   map[string]*Cluster
	types      map[string]Type
	operations map[string]*operation
	running    []*operation
	// stored counts the resources that were ever created.
	stored int
	// assigned holds the roles that a test has given, which are not resources.
	assigned      []assignment
	anyRoleExists bool

	directory
	trouble
	lateness
}

// Start starts a server that stops when the test finishes.
func Start(tb testing.TB) *Server {
	s := start(false)
	tb.Cleanup(s.Close)
	return s
}

// New starts a server for a benchmark, which the caller must close. Like Azure, it speaks HTTP/2.
func New() *Server { return start(true) }

func start(http2 bool) *Server {
	s := &Server{
		timing: Quick, resources: map[string]*resource{}, clusters: map[string]*Cluster{}, types: map[string]Type{},
		operations: map[string]*operation{}, directory: newDirectory(), trouble: newTrouble(),
		lateness: lateness{deleted: map[string]*resource{}, registrations: map[string]*registration{}},
	}
	for name, t := range KnownTypes() {
		s.Define(name, t)
	}
	s.AddGroup(GroupID(Group))
	s.Assign(Application, "Owner", "/")
	s.server = httptest.NewUnstartedServer(s)
	s.server.EnableHTTP2 = http2
	s.server.StartTLS()
	s.URL = s.server.URL
	return s
}

// Close stops the server.
func (s *Server) Close() { s.server.Close() }

// Certificate returns the server's certificate in PEM.
func (s *Server) Certificate() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.server.Certificate().Raw})
}

// SetTiming replaces the server's waits.
func (s *Server) SetTiming(t Timing) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.timing = t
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
	if err := os.WriteFile(path, s.Certificate(), 0o644); err != nil {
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

// Calls returns the requests so far, excluding sign-ins.
func (s *Server) Calls() []Call {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.calls)
}

// Writes returns the calls with the method PUT, PATCH or DELETE, including those that failed.
func (s *Server) Writes() []Call {
	return slices.DeleteFunc(s.Calls(), func(c Call) bool { return !isWrite(c.Method) })
}

// ForgetCalls empties the logs of requests and sign-ins.
func (s *Server) ForgetCalls() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.calls, s.signIns = nil, nil
}

// Secrets returns all passwords, assertions, tokens, keys and kubeconfigs that the server has seen or issued, the last
// two also in base64. None may appear in a store, log, response or error.
func (s *Server) Secrets() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := slices.Clone(s.proofs)
	for _, secret := range s.secrets {
		all = append(all, secret, base64.StdEncoding.EncodeToString([]byte(secret)))
	}
	for token := range s.tokens {
		all = append(all, token)
	}
	return all
}

func isWrite(method string) bool {
	return method == http.MethodPut || method == http.MethodPatch || method == http.MethodDelete
}
