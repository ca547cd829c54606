package azure_test

import (
	"strings"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/engine/scope/armtest"
	"github.com/radial-project/radial/internal/engine/scope/azure"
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
