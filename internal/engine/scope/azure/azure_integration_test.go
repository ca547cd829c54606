//go:build integration

package azure_test

import (
	"context"
	"encoding/base64"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/arm"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/engine/scope/azure"
	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func TestMain(m *testing.M) { clustertest.Engine.Main(m) }

var owner = core.MustParseID("/planes/radius/local/resourceGroups/g/providers/Microsoft.Resources/deploymentStacks/s")

func newFixture(t *testing.T) *fixture {
	t.Helper()
	cluster := clustertest.Start(t)
	t.Parallel()
	return &fixture{t, armtest.Start(t), cluster.Namespace(t, "azure")}
}

func (b *fixture) resolve(cache *extension.RunCache, r extension.Resolver, s extension.Scope) extension.Target {
	b.Helper()
	target, err := r.Resolve(b.Context(), cache, s, nil)
	if err != nil {
		b.Fatal(err)
	}
	return target
}

func (b *fixture) posts() int {
	n := 0
	for _, c := range b.arm.Calls() {
		if c.Method == http.MethodPost {
			n++
		}
	}
	return n
}

func configMap(name string, data map[string]any) extension.Resource {
	return extension.Resource{Type: "core/ConfigMap", APIVersion: "v1", Owner: owner,
		Properties: map[string]any{"metadata": map[string]any{"name": name}, "data": data}}
}

func exists(t *testing.T, config *rest.Config, namespace, name string) bool {
	t.Helper()
	client, err := clientset.NewForConfig(config)
	if err != nil {
		t.Fatal(err)
	}
	_, err = client.CoreV1().ConfigMaps(namespace).Get(t.Context(), name, metav1.GetOptions{})
	return err == nil
}

// checkNoSecrets fails the test if text contains a credential.
func (b *fixture) checkNoSecrets(what, text string) {
	b.Helper()
	for _, secret := range b.arm.Secrets() {
		if strings.Contains(text, secret) {
			b.Errorf("%s contains a credential", what)
		}
	}
}

func TestCredentialsAreFetchedOncePerRun(t *testing.T) {
	b := newFixture(t)
	id := armtest.ClusterID("Prod")
	aks := b.arm.AddCluster(t, id, clustertest.Start(t).Config)
	run := &extension.RunCache{}
	r := b.newResolver()
	target := b.resolve(run, r, b.scope(id))
	created, err := target.Apply(t.Context(), configMap("a", map[string]any{"k": "v"}))
	if err != nil {
		t.Fatal(err)
	}
	client, err := clientset.NewForConfig(clustertest.Start(t).Config)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := client.CoreV1().ConfigMaps(b.namespace).Get(t.Context(), "a", metav1.GetOptions{}); err != nil {
		t.Fatalf("the resource is not in the cluster: %v", err)
	}
	other := b.scope(id)
	other.Namespace = "other"
	b.resolve(run, r, other)
	b.resolve(run, r, b.scope(strings.ToUpper(id[:20])+id[20:])) // IDs are case-insensitive.
	calls := b.arm.Calls()
	if len(calls) != 1 || calls[0].Method != http.MethodPost || calls[0].Path != id+"/listClusterAdminCredential" ||
		calls[0].APIVersion == "" {
		t.Errorf("got ARM calls %+v, want one POST for the ID", calls)
	}
	user := b.scope(id)
	user.CredentialType = "User"
	b.resolve(run, r, user)
	if calls := b.arm.Calls(); len(calls) != 2 || calls[1].Path != id+"/listClusterUserCredential" {
		t.Errorf("got ARM calls %+v, want a second one for user credentials", calls)
	}
	if plane := created.Ref.ID.Plane; plane.Type != "kubernetes" || !strings.HasPrefix(plane.Name, "Prod-") ||
		plane.Name != scope.ClusterName(strings.ToLower(id)[:len(id)-4]+"Prod") {
		t.Errorf("got plane %v, want a name derived from the cluster ID", plane)
	}

	// After a rotation, both the current run and a new resolver fetch new credentials.
	aks.Rotate(t)
	if _, err := target.Get(t.Context(), created.Ref); err != nil {
		t.Errorf("the run did not renew its rotated credentials: %v", err)
	}
	later := b.resolve(nil, b.newResolver(), b.scope(id))
	if err := later.Delete(t.Context(), created.Ref); err != nil {
		t.Fatalf("delete with a new resolver: %v", err)
	}
	if _, err := client.CoreV1().ConfigMaps(b.namespace).Get(t.Context(), "a", metav1.GetOptions{}); err == nil {
		t.Error("the object still exists after Delete")
	}
}

func TestConcurrentCallsShareOneRenewal(t *testing.T) {
	b := newFixture(t)
	aks := b.arm.AddProxiedCluster(t, armtest.ClusterID("c"), clustertest.Start(t).Config)
	run := &extension.RunCache{}
	target := b.resolve(run, b.newResolver(), b.scope(aks.ID()))
	if _, err := target.ConfigID(t.Context()); err != nil {
		t.Fatal(err)
	}
	aks.Rotate(t)
	done := make(chan error)
	for i := range 6 {
		go func() {
			_, err := target.Apply(t.Context(), configMap("c"+string(rune('a'+i)), nil))
			done <- err
		}()
	}
	for range 6 {
		if err := <-done; err != nil {
			t.Error(err)
		}
	}
	if n := b.posts(); n != 2 {
		t.Errorf("got %d credential requests after one rotation, want 2", n)
	}
	// If the cluster also rejects the renewed credentials, the call fails instead of looping.
	aks.SetKubeconfig([]byte(strings.ReplaceAll(string(aks.Kubeconfig()), "token: ", "token: x")))
	bad := b.resolve(nil, b.newResolver(), b.scope(aks.ID()))
	_, err := bad.ConfigID(t.Context())
	wantError(t, err, core.CodeTarget, "returned 401", "renew")
	b.checkNoSecrets("the error", err.Error())
	if n := b.posts(); n != 4 {
		t.Errorf("got %d credential requests in total, want 4", n)
	}
}

// AKS returns a client certificate if tokens are disabled.
func TestClientCertificateIsAccepted(t *testing.T) {
	b := newFixture(t)
	aks := b.arm.AddCluster(t, armtest.ClusterID("c"), clustertest.Start(t).Config)
	kubeconfig, err := os.ReadFile(clustertest.Start(t).Kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	aks.SetKubeconfig(kubeconfig)
	target := b.resolve(nil, b.newResolver(), b.scope(aks.ID()))
	if _, err := target.Apply(t.Context(), configMap("by-certificate", nil)); err != nil ||
		!exists(t, clustertest.Start(t).Config, b.namespace, "by-certificate") {
		t.Error(err)
	}
}

func TestARMErrorsAreDistinctAndRedacted(t *testing.T) {
	b := newFixture(t)
	id := armtest.ClusterID("c")
	aks := b.arm.AddCluster(t, id, clustertest.Start(t).Config)
	good := aks.Kubeconfig()
	const action = "listClusterAdminCredential"
	seen := map[string]string{}
	for name, c := range map[string]struct {
		fault armtest.Fault
		code  core.Code
		parts []string
	}{
		"403": {armtest.Fault{
			Status: 403, Code: "AuthorizationFailed", Message: "The client has no authorization to perform action.",
		}, core.CodeForbidden, []string{"403", "AuthorizationFailed", "grant"}},
		"404": {armtest.Fault{Status: 404, Code: "ResourceNotFound", Message: "The Resource was not found."},
			extension.CodeScopeGone, []string{"404", "does not exist"}},
		"404 of the group": {armtest.Fault{Status: 404, Code: "ResourceGroupNotFound", Message: "Resource group could not be found."},
			extension.CodeScopeGone, []string{"404"}},
		"inaccessible subscription": {armtest.Fault{Status: 404, Code: "SubscriptionNotFound", Message: "The subscription could not be found."},
			core.CodeTarget, []string{"404", "access to the subscription"}},
		"404 of a proxy": {armtest.Fault{Status: 404, Body: "not here"}, core.CodeTarget, []string{"404", "without an explanation"}},
		"429": {armtest.Fault{Status: 429, Code: "TooManyRequests", Message: "Too many.", RetryAfter: "3600"},
			core.CodeTarget, []string{"429", "in 3600 seconds"}},
		"empty list": {armtest.Fault{Body: armtest.EmptyList}, core.CodeTarget, []string{"200", "is empty"}},
		"bad base64": {armtest.Fault{Body: armtest.BadBase64}, core.CodeTarget, []string{"200", "base64"}},
		"not a list": {armtest.Fault{Body: `[]`}, core.CodeTarget, []string{"200", "not a list"}},
		"no local accounts": {armtest.Fault{
			Status: 400, Code: "BadRequest",
			Message: "Getting static credential is not allowed because this cluster is set to disable local accounts.",
		}, core.CodeTarget, []string{"400", "local accounts"}},
		"500": {armtest.Fault{Status: 500, Code: "InternalServerError", Message: "Oops."},
			core.CodeTarget, []string{"500", "later"}},
	} {
		b.arm.Fail(c.fault)
		_, err := b.newResolver().Resolve(t.Context(), nil, b.scope(id), nil)
		b.arm.Heal()
		wantError(t, err, c.code, append(c.parts, id, action)...)
		if err == nil {
			t.Fatalf("%s: Resolve succeeded, want an error", name)
		}
		if other := seen[err.Error()]; other != "" {
			t.Errorf("%s and %s produce the same error", name, other)
		}
		seen[err.Error()] = name
		b.checkNoSecrets("the error of "+name, err.Error())
	}
	text := func(from, to string) []byte { return []byte(strings.ReplaceAll(string(good), from, to)) }
	for name, c := range map[string]struct {
		kubeconfig []byte
		parts      []string
	}{
		"exec plug-in": {[]byte(`{"apiVersion":"v1","kind":"Config","current-context":"c",
			"contexts":[{"name":"c","context":{"cluster":"k","user":"u"}}],
			"clusters":[{"name":"k","cluster":{"server":"` + clustertest.RejectingURL(t) + `"}}],
			"users":[{"name":"u","user":{"exec":{"apiVersion":"client.authentication.k8s.io/v1","command":"kubelogin",
				"interactiveMode":"Never"}}}]}`), []string{`exec plug-in "kubelogin"`}},
		"no kubeconfig": {[]byte("{{{ not yaml"), []string{"is not a kubeconfig"}},
		"plain http":    {text("https://", "http://"), []string{"https"}},
	} {
		aks.SetKubeconfig(c.kubeconfig)
		_, err := b.newResolver().Resolve(t.Context(), nil, b.scope(id), nil)
		wantError(t, err, core.CodeTarget, append(c.parts, id)...)
		if err != nil {
			b.checkNoSecrets("the error of "+name, err.Error())
		}
	}
	aks.SetKubeconfig(good)

	t.Run("429 is retried according to Retry-After", func(t *testing.T) {
		b.arm.Fail(armtest.Fault{Status: 429, RetryAfter: "1", Times: 2, Code: "TooManyRequests"})
		before, start := b.posts(), time.Now()
		if _, err := b.newResolver().Resolve(t.Context(), nil, b.scope(id), nil); err != nil {
			t.Fatal(err)
		}
		if n := b.posts() - before; n != 3 {
			t.Errorf("got %d requests, want 3", n)
		}
		if took := time.Since(start); took < 2*time.Second {
			t.Errorf("waited %s, want at least two Retry-After delays of one second", took)
		}
	})
	t.Run("ARM is unreachable", func(t *testing.T) {
		dead := b.newResolver(func(o *azure.Options) { o.Cloud = azure.Endpoint(clustertest.RejectingURL(t), "") })
		_, err := dead.Resolve(t.Context(), nil, b.scope(id), nil)
		wantError(t, err, core.CodeTarget, id, action, "no response")
	})
	t.Run("the context is canceled", func(t *testing.T) {
		ctx, cancel := context.WithCancelCause(t.Context())
		cancel(errors.New("it was canceled"))
		if _, err := b.newResolver().Resolve(ctx, nil, b.scope(id), nil); err == nil || !strings.Contains(err.Error(), "it was canceled") {
			t.Errorf("got %v, want the cause of the cancellation", err)
		}
	})
}

// staticSource is a Source that returns a fixed kubeconfig.
type staticSource struct{ kubeconfig []byte }

func (d staticSource) Kubeconfig(context.Context, *azure.Client, *arm.ResourceID, string) ([]byte, error) {
	return d.kubeconfig, nil
}

// finder resolves every scope to the same cluster.
type finder struct{ scope.Finder }

func (f finder) Find(ctx context.Context, s extension.Scope, secrets extension.Secrets) (scope.Location, error) {
	s.ID = armtest.ClusterID("c")
	return f.Finder.Find(ctx, s, secrets)
}

func TestSourceAndFinderAreReplaceable(t *testing.T) {
	b := newFixture(t)
	b.arm.AddCluster(t, armtest.ClusterID("c"), clustertest.Start(t).Config)
	options := azure.Options{Cloud: b.arm.Cloud(), Transport: b.arm.Client(), Credential: b.arm.Credential()}
	works := func(t *testing.T, f scope.Finder, id string) {
		t.Helper()
		r := b.newResolver()
		r.Type(scope.TypeAzure, f)
		if _, err := b.resolve(nil, r, b.scope(id)).Preview(t.Context(), configMap("x", nil)); err != nil {
			t.Fatal(err)
		}
	}
	t.Run("by ARM resource type", func(t *testing.T) {
		f := azure.New(options)
		before := len(b.arm.Calls())
		f.RegisterSource("Microsoft.Test/clusters", staticSource{armtest.Kubeconfig(t, clustertest.Start(t).Config)})
		works(t, f, armtest.ResourceID("Microsoft.Test/clusters", "t"))
		if len(b.arm.Calls()) != before {
			t.Error("ARM was called instead of the registered source")
		}
	})
	t.Run("built-in fleet source", func(t *testing.T) {
		fleet := b.arm.AddCluster(t, armtest.ResourceID("Microsoft.ContainerService/fleets", "f"), clustertest.Start(t).Config)
		works(t, azure.New(options), fleet.ID())
		if calls := b.arm.Calls(); calls[len(calls)-1].Path != fleet.ID()+"/listCredentials" {
			t.Errorf("got path %s, want the fleet's listCredentials action", calls[len(calls)-1].Path)
		}
	})
	t.Run("by scope type", func(t *testing.T) {
		works(t, finder{azure.New(options)}, armtest.ClusterID("elsewhere"))
	})
}

func TestServerSignsInFromEnvironment(t *testing.T) {
	cluster := clustertest.Start(t)
	arm := armtest.Start(t)
	b := &fixture{t, arm, cluster.Namespace(t, "azure")}
	aks := arm.AddCluster(t, armtest.ClusterID("c"), cluster.Config)
	asServer := func(o *azure.Options) { o.Credential = nil }
	t.Setenv("AZURE_TENANT_ID", armtest.Tenant)
	t.Setenv("AZURE_CLIENT_ID", armtest.Application)
	t.Run("workload identity", func(t *testing.T) {
		token := filepath.Join(t.TempDir(), "token")
		if err := os.WriteFile(token, []byte(base64.RawURLEncoding.EncodeToString([]byte("signed by the cluster"))), 0o600); err != nil {
			t.Fatal(err)
		}
		t.Setenv("AZURE_FEDERATED_TOKEN_FILE", token)
		b.resolve(nil, b.newResolver(asServer), b.scope(aks.ID()))
	})
	t.Run("secret", func(t *testing.T) {
		t.Setenv("AZURE_CLIENT_SECRET", armtest.Password)
		b.resolve(nil, b.newResolver(asServer), b.scope(aks.ID()))
	})
	t.Run("refused", func(t *testing.T) {
		t.Setenv("AZURE_CLIENT_SECRET", "wrong-secret-of-the-application")
		_, err := b.newResolver(asServer).Resolve(t.Context(), nil, b.scope(aks.ID()), nil)
		wantError(t, err, core.CodeTarget, aks.ID(), "cannot sign in to Azure", "AZURE_TENANT_ID")
		if err != nil && strings.Contains(err.Error(), "wrong-secret") {
			t.Errorf("the error contains the secret: %v", err)
		}
	})
}
