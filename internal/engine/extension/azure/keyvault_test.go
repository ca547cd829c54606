package azure

import (
	"net/http"
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"

	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
)

func TestTokensGoOnlyToTheVaultsOwnAddress(t *testing.T) {
	const own = "https://keys.vault.azure.net/"
	for _, c := range []struct {
		cloud           cloud.Configuration
		name, uri, want string
	}{
		{cloud.AzurePublic, "keys", own, own},
		{cloud.AzurePublic, "Keys", "https://user@KEYS.vault.azure.net:443/x?y", own},
		{cloud.AzureChina, "keys", "https://keys.vault.azure.cn/", "https://keys.vault.azure.cn/"},
		{cloud.AzureChina, "keys", own, ""},
		{cloud.AzurePublic, "keys", "https://other.vault.azure.net/", ""},
		{cloud.AzurePublic, "keys", "http://keys.vault.azure.net/", ""},
		{cloud.AzurePublic, "keys", "https://keys.vault.azure.net:8443/", ""},
		{cloud.AzurePublic, "keys", "https://keys.vault.azure.net.example.invalid/", ""},
		{cloud.AzurePublic, "a.b", "https://a.b.vault.azure.net/", ""},
		{cloud.AzurePublic, "keys", "", ""},
	} {
		target, err := New(cloudauth.Azure{Cloud: c.cloud, VaultTransport: &http.Client{}})
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		vault := address{id: "/subscriptions/s/resourceGroups/g/providers/Microsoft.KeyVault/vaults/" + c.name}
		if u, transport := target.vaultAddress(vault, c.uri); transport != nil {
			got = u.String()
		}
		if got != c.want {
			t.Errorf("the vault %s at %q is read from %q, want %q", c.name, c.uri, got, c.want)
		}
	}
}
