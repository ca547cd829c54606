package recipeconfig

import (
	"context"
	"errors"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/testenv/cloudauthtest"
)

// namedLogins returns logins that say how they were requested.
type namedLogins struct {
	cloudauth.Tokens
	cloud string
}

func (n namedLogins) RegistryLogin(_ context.Context, host string, as cloudauth.Principal) (string, string, error) {
	return n.cloud + " " + host + " " + as.TenantID + as.ClientID + as.RoleARN, "password", nil
}

func TestRegistryLoginsUseTheEnvironmentsIdentity(t *testing.T) {
	granted := cloudauthtest.Programs{}
	for cloud := range IdentityMethods() {
		granted[cloud] = cloudauth.Identity{Tokens: namedLogins{cloud: string(cloud)}}
	}
	store := `{"secret":"` + core.GroupID("g").Resource(typeSecretStore, "store").String() + `"}`
	for _, c := range []struct{ entry, data, want string }{
		{`{"authenticationMethod":"AzureWI","azureWiTenantId":"t","azureWiClientId":"c"}`, "", "azure r.example tc"},
		{`{"authenticationMethod":"AwsIrsa","awsIamRoleArn":"role"}`, "", "aws r.example role"},
		{`{"authenticationMethod":"GoogleWI"}`, "", "gcp r.example "},
		{store, `"tenantId":{"value":"t"},"clientId":{"value":"c"}`, "azure r.example tc"},
		{store, `"roleARN":{"value":"role"}`, "aws r.example role"},
	} {
		reader := &Reader{Load: func(context.Context, core.ID) (core.Resource, error) {
			return core.Resource{Properties: []byte(`{"data":{` + c.data + `}}`)}, nil
		}}
		environment := core.Resource{
			ID:         core.GroupID("g").Resource("Applications.Core/environments", "e"),
			Properties: []byte(`{"recipeConfig":{"bicep":{"authentication":{"r.example":` + c.entry + `}}}}`),
		}
		config := reader.For(anyLink{}, environment, extension.Scope{})
		if access, _ := config.Access(t.Context(), "r.example/recipes/a"); !errors.Is(access.LoginError, cloudauth.ErrNotGranted) {
			t.Errorf("%s without a grant: got %v", c.entry, access.LoginError)
		}
		config.SetClouds(granted)
		if access, err := config.Access(t.Context(), "r.example/recipes/a"); err != nil || access.Username != c.want {
			t.Errorf("%s: got %q, %v, %v, want %q", c.entry, access.Username, access.LoginError, err, c.want)
		}
	}
}
