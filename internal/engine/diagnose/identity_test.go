package diagnose

import (
	"context"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/testenv/workloadtest"
)

const (
	azureGroup   = "/subscriptions/1111/resourceGroups/shop/providers/"
	azureAccount = azureGroup + "Microsoft.Storage/storageAccounts/files"
)

// withStatus is a plane whose resources all have one status.
type withStatus struct {
	plane
	status map[string]any
}

func (p withStatus) Resource(ctx context.Context, id core.ID) (*arm.Resource, error) {
	r, err := p.plane.Resource(ctx, id)
	if err == nil {
		r.Properties["status"] = p.status
	}
	return r, err
}

func TestExplanationListsIdentityGrantsAndCloudResources(t *testing.T) {
	const identity = azureGroup + "Microsoft.ManagedIdentity/userAssignedIdentities/web"
	const assignment = azureAccount + "/providers/Microsoft.Authorization/roleAssignments/0a1b"
	var outputs []any
	for _, id := range []string{identity, identity + "/federatedIdentityCredentials/kubernetes", assignment, azureAccount} {
		outputs = append(outputs, map[string]any{"id": id, "radiusManaged": id != azureAccount})
	}
	outputs = append(outputs, map[string]any{"id": assignment + "2c", "radiusManaged": true, "planned": true},
		map[string]any{"id": "/planes/aws/aws/accounts/1/regions/global/providers/Terraform.AWS/aws_s3_bucket/files"},
		map[string]any{"id": "/planes/gcp/gcp/projects/shop/providers/Terraform.Google/google_pubsub_topic/orders"})
	p := withStatus{plane{"web": {state: core.StateSucceeded}}, map[string]any{"outputResources": outputs, "identity": arm.WorkloadIdentity{
		ID: identity, Output: identity, Namespace: "shop", ServiceAccount: "web",
		Grants: []arm.ConnectionGrant{{Connection: "files", Role: "Reader", Scope: azureAccount, Output: assignment}},
	}}}
	const want = `
In the cloud, as recorded:
  - Identity web: the pods of ServiceAccount shop/web sign in as it
  - Grant Reader: on Microsoft.Storage/storageAccounts "files", for connection files
  - Microsoft.Storage/storageAccounts files: the recipe of web lists it
  - Microsoft.Authorization/roleAssignments 0a1b2c: it is planned for web, and Azure has not confirmed that it exists
  - Terraform.AWS/aws_s3_bucket files: the recipe of web lists it
  - Terraform.Google/google_pubsub_topic orders: the recipe of web lists it
`
	if got := Text(wantRoot(t, sourcesOf(nil, p), extender("web"), workloadtest.Root{})); !strings.HasSuffix(got, want) {
		t.Errorf("got:\n%s\nwant it to end with:%s", got, want)
	}
}

func TestFailedDeletionIsNotSaidToBeRetriedForAWorkload(t *testing.T) {
	deletion, write := arm.Operation{Verb: string(core.VerbDelete)}, arm.Operation{Verb: string(core.VerbPut)}
	for _, c := range []struct {
		owner *link
		op    arm.Operation
		want  bool
	}{
		{nil, write, false},
		{&link{Cause: arm.Cause{Kind: "Deployment"}}, write, true},
		{&link{Cause: arm.Cause{Kind: "Deployment"}}, deletion, false},
		{&link{Cause: arm.Cause{Kind: "Recipe"}}, deletion, true},
		{&link{Cause: arm.Cause{Kind: "Recipe", Reason: ReasonNotFound}}, deletion, false},
	} {
		if got := (parts{owner: c.owner}).isRetried(c.op); got != c.want {
			t.Errorf("a %s with the owner %+v is retried: %v, want %v", c.op.Verb, c.owner, got, c.want)
		}
	}
}

func TestRefusalByAzureIsTheRootCause(t *testing.T) {
	refusal := arm.Error{Code: "Conflict", Message: "the name is taken: choose another", Target: "account",
		AdditionalInfo: []arm.ErrorInfo{{Type: azureid.InfoResource, Info: []byte(`{"id":"` + azureAccount + `"}`)}},
		Details:        []arm.Error{{Code: "StorageAccountAlreadyTaken", Message: "StorageAccountAlreadyTaken"}}}
	operations := failedWith(core.CodeRecipeDeployment, "", refusal)
	wantRoot(t, sourcesOf(nil, plane{"db": {state: core.StateFailed, operations: operations}}), extender("db"), workloadtest.Root{
		Reason: "Conflict", Object: "Microsoft.Storage/storageAccounts files", Says: "choose another", Next: "radial operation retry op",
	})
}
