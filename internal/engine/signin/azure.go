package signin

import (
	"context"
	"encoding/json"
	"net/url"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"

	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/platform/httpclient"
)

// acrUser is the user name that goes with a refresh token of Azure Container Registry.
const acrUser = "00000000-0000-0000-0000-000000000000"

// AzureEnvironment returns the name that Terraform's providers have for the server's sovereign cloud, or "" for another cloud.
func (c *Client) AzureEnvironment() string {
	switch strings.TrimSuffix(c.o.Azure.ActiveDirectoryAuthorityHost, "/") + "/" {
	case cloud.AzureGovernment.ActiveDirectoryAuthorityHost:
		return "usgovernment"
	case cloud.AzureChina.ActiveDirectoryAuthorityHost:
		return "china"
	}
	return ""
}

// Azure returns the session as the identity of templates.
func (s *Session) Azure(scope cloudauth.Providers) cloudauth.Azure {
	return cloudauth.Azure{
		Environment: s.subject.Environment, Credential: s, Cloud: s.client.o.Azure, Transport: s.client.resourceManager,
		VaultTransport: s.client.named, TenantID: s.credential.TenantID, ClientID: s.credential.ClientID,
		Subscription: scope.Subscription, ResourceGroup: scope.ResourceGroup,
	}
}

// GetToken implements [azcore.TokenCredential].
func (s *Session) GetToken(ctx context.Context, options policy.TokenRequestOptions) (token azcore.AccessToken, err error) {
	err = s.signIn(ctx, func() error {
		if s.azure == nil {
			credential, err := s.azureCredential()
			if err != nil {
				return err
			}
			s.azure = credential
		}
		token, err = s.azure.GetToken(ctx, options)
		s.hide(ctx, token.Token)
		return err
	})
	return token, err
}

// azureCredential returns the SDK's credential. Instance discovery is off, because the operator has named the authority.
func (s *Session) azureCredential() (azcore.TokenCredential, error) {
	c := s.credential
	o := policy.ClientOptions{Cloud: s.client.o.Azure, Transport: s.recording(s.client.entra), Retry: s.client.o.AzureRetry}
	if c.Federated() {
		return azidentity.NewClientAssertionCredential(c.TenantID, c.ClientID, s.assertion,
			&azidentity.ClientAssertionCredentialOptions{ClientOptions: o, DisableInstanceDiscovery: true})
	}
	return azidentity.NewClientSecretCredential(c.TenantID, c.ClientID, c.Key,
		&azidentity.ClientSecretCredentialOptions{ClientOptions: o, DisableInstanceDiscovery: true})
}

// acrLogin exchanges a token that is valid only for registries for the refresh token of one registry.
func (s *Session) acrLogin(ctx context.Context, host string) (username, password string, err error) {
	token, err := s.AccessToken(ctx, "https://containerregistry.azure.net/.default")
	if err != nil {
		return "", "", err
	}
	form := url.Values{"grant_type": {"access_token"}, "service": {host}, "tenant": {s.credential.TenantID}, "access_token": {token}}
	var answer struct {
		RefreshToken string `json:"refresh_token"`
	}
	err = s.signIn(ctx, func() error {
		r, err := newPost(ctx, "https://"+host+"/oauth2/exchange", formType, form.Encode())
		if err != nil {
			return err
		}
		body, err := s.send(s.client.named, r)
		if err == nil && (json.Unmarshal(body, &answer) != nil || answer.RefreshToken == "") {
			return httpclient.ErrNotUnderstood
		}
		s.hide(ctx, answer.RefreshToken)
		return err
	})
	return acrUser, answer.RefreshToken, err
}
