package azure_test

import (
	"strings"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/engine/scope/azure"
	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/cloudauthtest"
)

// fixture provides a fake ARM and resolvers that use it. The resolvers share no state.
type fixture struct {
	*testing.T
	arm       *armtest.Server
	namespace string
}

func (b *fixture) newResolver(edit ...func(*azure.Options)) *scope.Resolver {
	o := azure.Options{Credential: b.arm.Credential(), Cloud: b.arm.Cloud(), Transport: b.arm.Client(),
		Retry: policy.RetryOptions{RetryDelay: time.Millisecond, MaxRetryDelay: 2 * time.Second}}
	for _, e := range edit {
		e(&o)
	}
	r := scope.NewResolver(nil)
	r.Type(scope.TypeAzure, azure.New(o))
	return r
}

func (b *fixture) scope(id string) extension.Scope {
	return extension.Scope{Extension: "Kubernetes", Type: "AzureResourceManager", ID: id, Namespace: b.namespace}
}

func wantError(t *testing.T, err error, code core.Code, parts ...string) {
	t.Helper()
	if !core.IsCode(err, code) {
		t.Errorf("got %v (code %s), want code %s", err, core.CodeOf(err), code)
		return
	}
	for _, p := range parts {
		if !strings.Contains(err.Error(), p) {
			t.Errorf("error %q does not contain %q", err, p)
		}
	}
}

func TestScopeUsesEnvironmentsIdentityBeforeServers(t *testing.T) {
	const client = "77777777-0000-0000-0000-000000000000"
	arm, id := armtest.Start(t), armtest.ClusterID("c")
	arm.AddApplication(client, "")
	arm.Fail(armtest.Fault{Status: 403, Code: "AuthorizationFailed"}) // The request ends before a cluster is needed.
	environment := func(name string) core.ID { return core.GroupID("g").Resource("Applications.Core/environments", name) }
	source := cloudauthtest.Fixed(cloudauth.Azure{
		Environment: environment("prod"), Credential: arm.CredentialOf(client), Cloud: arm.Cloud(), Transport: arm.Client(),
	})
	everywhere := func(*azure.Options) {}
	never := func(o *azure.Options) { o.EnvironmentsOnly = true }
	elsewhere := func(o *azure.Options) { o.Allow = []string{armtest.GroupID("other")} }
	for name, c := range map[string]struct {
		server                     func(*azure.Options)
		environment, caller, error string
	}{
		"granted":                      {everywhere, "prod", client, `grant this action to the identity of environment "prod"`},
		"granted, without the flag":    {never, "prod", client, "403"},
		"granted, outside the flag":    {elsewhere, "prod", client, "403"},
		"not granted":                  {everywhere, "test", armtest.Application, "grant this action to the server's identity"},
		"not granted, without flag":    {never, "test", "", "no credential for Azure is granted"},
		"not granted, outside flag":    {elsewhere, "test", "", "may not be used"},
		"no environment":               {everywhere, "", armtest.Application, "403"},
		"no environment, without flag": {never, "", "", "--azure-scopes"},
	} {
		arm.ForgetCalls()
		b := &fixture{t, arm, "n"}
		s := b.scope(id)
		if c.environment != "" {
			s.Environment = environment(c.environment).String()
		}
		_, err := b.newResolver(c.server).Resolve(t.Context(), nil, cloudauth.Attach(s, source), nil)
		caller := ""
		for _, call := range arm.Calls() {
			caller += call.Client
		}
		if caller != c.caller || err == nil || !strings.Contains(err.Error(), c.error) {
			t.Errorf("%s: got the caller %q and %v, want %q and %q", name, caller, err, c.caller, c.error)
		}
	}
}

func TestInvalidIDsAreRejectedWithoutCallingARM(t *testing.T) {
	arm := armtest.Start(t)
	b := &fixture{t, arm, "n"}
	storage := armtest.ResourceID("Microsoft.Storage/storageAccounts", "s")
	arm.AddResource(storage)
	_, err := b.newResolver().Resolve(t.Context(), nil, b.scope(storage), nil)
	wantError(t, err, core.CodeInvalidTemplate, storage, "Microsoft.Storage/storageAccounts",
		"Microsoft.ContainerService/managedClusters", "Microsoft.ContainerService/fleets")
	for _, id := range []string{"", "/", "c1", "/subscriptions/s", "/subscriptions/s/resourceGroups/g",
		armtest.ClusterID(".."), armtest.ClusterID("c?x=y"), armtest.ClusterID("c/../../d"), armtest.ClusterID("c#f"), armtest.ClusterID("c%2f"),
		"/planes/radius/local/resourceGroups/g/providers/Applications.Core/environments/e"} {
		_, err := b.newResolver().Resolve(t.Context(), nil, b.scope(id), nil)
		wantError(t, err, core.CodeInvalidTemplate)
	}
	allowed := b.newResolver(func(o *azure.Options) {
		o.Allow = []string{"/subscriptions/" + armtest.Subscription + "/resourceGroups/gro"}
	})
	_, err = allowed.Resolve(t.Context(), nil, b.scope(armtest.ClusterID("c")), nil)
	wantError(t, err, core.CodeForbidden, "may not be used", "resourceGroups/gro")
	if calls := arm.Calls(); len(calls) != 0 {
		t.Errorf("got ARM calls %+v for rejected IDs, want none", calls)
	}
}
