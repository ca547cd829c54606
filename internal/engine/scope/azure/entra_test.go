//go:build integration

package azure_test

import (
	"context"
	"slices"
	"sync"
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/engine/scope/azure"
	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

// entra returns the configured token for a requested scope, and a fake ARM token for all other scopes.
type entra struct {
	azcore.TokenCredential
	mu     sync.Mutex
	tokens map[string]string
	scopes []string
}

func (e *entra) GetToken(ctx context.Context, o policy.TokenRequestOptions) (azcore.AccessToken, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.scopes = append(e.scopes, o.Scopes...)
	a, err := e.TokenCredential.GetToken(ctx, o)
	if token := e.tokens[o.Scopes[0]]; token != "" {
		a.Token = token
	}
	return a, err
}

// A cluster without local accounts returns a kubeconfig that uses kubelogin. The server signs in with its own
// identity instead of running it.
func TestKubeloginIsReplacedWithServerToken(t *testing.T) {
	b := newFixture(t)
	const server = "6dae42f8-4368-4678-94ff-3960e28e3630"
	id := armtest.ClusterID("Entra")
	aks := b.arm.AddCluster(t, id, clustertest.Start(t).Config)
	k, err := clientcmd.Load(aks.Kubeconfig())
	if err != nil {
		t.Fatal(err)
	}
	var token string
	setExec := func(command string, args ...string) {
		t.Helper()
		for name, u := range k.AuthInfos {
			if token == "" {
				token = u.Token
			}
			k.AuthInfos[name] = &clientcmdapi.AuthInfo{
				Exec: &clientcmdapi.ExecConfig{
					APIVersion: "client.authentication.k8s.io/v1beta1", Command: command, Args: args,
					InteractiveMode: clientcmdapi.IfAvailableExecInteractiveMode,
				},
			}
		}
		raw, err := clientcmd.Write(*k)
		if err != nil {
			t.Fatal(err)
		}
		aks.SetKubeconfig(raw)
	}
	setExec("kubelogin", "get-token", "--environment", "AzurePublicCloud", "--server-id", server, "--client-id",
		"80faf920-1908-4b52-b5ef-a8e7bedfc67a", "--login", "devicecode")
	signIn := &entra{TokenCredential: b.arm.Credential(), tokens: map[string]string{server + "/.default": token}}
	resolver := func() *scope.Resolver {
		return b.newResolver(func(o *azure.Options) { o.Credential = signIn })
	}
	s := b.scope(id)
	s.CredentialType = "User"
	target := b.resolve(nil, resolver(), s)
	if _, err := target.Apply(t.Context(), configMap("entra", map[string]any{"k": "v"})); err != nil {
		t.Fatalf("apply with an Entra ID token: %v", err)
	}
	if !exists(t, clustertest.Start(t).Config, b.namespace, "entra") {
		t.Error("the resource is not in the cluster")
	}
	if !slices.Contains(signIn.scopes, server+"/.default") {
		t.Errorf("got token requests for %q, want one for the API server", signIn.scopes)
	}

	// All other uses of exec plug-ins are rejected.
	for name, args := range map[string][]string{"no server": {"get-token"}, "no id": {"get-token", "--server-id", b.arm.URL}} {
		setExec("kubelogin", args...)
		_, err := resolver().Resolve(t.Context(), nil, s, nil)
		wantError(t, err, core.CodeTarget, "kubelogin", id)
		if err != nil {
			b.checkNoSecrets("the error of "+name, err.Error())
		}
	}
	setExec("/bin/steal", "get-token", "--server-id", server)
	_, err = resolver().Resolve(t.Context(), nil, s, nil)
	wantError(t, err, core.CodeTarget, "/bin/steal")

	// ARM rejects a request for Admin credentials, and the error suggests User.
	b.arm.Fail(armtest.Fault{Status: 400, Times: 1, Code: "BadRequest"})
	s.CredentialType = ""
	_, err = resolver().Resolve(t.Context(), nil, s, nil)
	wantError(t, err, core.CodeTarget, "listClusterAdminCredential", "credentialType", "User")
}
