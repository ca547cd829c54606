package topology_test

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controlplane/view/graph"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

func TestPictureAndGraphLeadFromAnIdentityThroughItsGrantsToCloudResources(t *testing.T) {
	f := start(t)
	const (
		plane          = "/planes/azure/azurecloud"
		group          = "/subscriptions/1111/resourceGroups/shop-prod/providers/"
		account, vault = group + "Microsoft.Storage/storageAccounts/files", group + "Microsoft.KeyVault/vaults/theirs"
		identity       = group + "Microsoft.ManagedIdentity/userAssignedIdentities/web"
		assignment     = "/providers/Microsoft.Authorization/roleAssignments/0a1b"
		files, web     = shop + extenders + "files", shop + extenders + "web"
	)
	f.provision(files, created(plane+account))
	result := created(plane+identity, plane+account+assignment, plane+vault+assignment)
	result.Identity = &arm.WorkloadIdentity{Kind: arm.GrantAzure, ID: identity, Output: identity, ServiceAccount: "web",
		Grants: []arm.ConnectionGrant{
			{Connection: "files", Role: "Storage Blob Data Reader", Scope: account, Output: account + assignment},
			{Connection: "vault", Role: "Key Vault Secrets User", Scope: vault, Output: vault + assignment},
		}}
	f.provision(web, result)

	v := f.watch("?application=" + shopApp)
	output := func(to string) arm.TopologyEdge { return arm.TopologyEdge{To: plane + to, Kind: arm.EdgeOutput} }
	v.awaitEdges(web+"/recipes/current", output(identity))
	v.awaitEdges(plane+identity, output(account+assignment), output(vault+assignment))
	v.awaitEdges(plane+vault+assignment, arm.TopologyEdge{To: plane + vault, Kind: string(core.EdgeDependency)})
	v.awaitHealth(plane+vault, arm.HealthUnknown, "neither manages nor watches")
	v.awaitHealth(web, arm.HealthReady, "")
	for id, want := range map[string]string{
		account:              "cloud files Microsoft.Storage/storageAccounts shop-prod",
		identity:             "identity web Microsoft.ManagedIdentity/userAssignedIdentities ServiceAccount web",
		account + assignment: "grant Storage Blob Data Reader Microsoft.Authorization/roleAssignments for connection files",
	} {
		if n := v.node(plane + id); strings.Join([]string{n.Layer, n.Name, n.Type, n.Detail}, " ") != want {
			t.Errorf("%s is %+v, want %s", id, n, want)
		}
	}

	root := core.MustParseID(shopApp)
	read, err := client.New(f.URL, client.Options{}).Graph(t.Context(), root, servertest.APIVersion, true)
	f.must(err)
	for source, nodes := range map[string][]arm.GraphResource{"graph": read.Resources, "stream": f.watchGraph(f.URL, shopApp).await(web)} {
		text := graph.Format("", root, nodes)
		for _, want := range []string{
			"Resources:\n  files (Microsoft.Storage/storageAccounts)\n",
			"Grants:\n  Key Vault Secrets User on theirs (Microsoft.KeyVault/vaults)\n  Storage Blob Data Reader on files",
		} {
			if !strings.Contains(text, want) {
				t.Errorf("the %s lacks %q:\n%s", source, want, text)
			}
		}
	}
}
