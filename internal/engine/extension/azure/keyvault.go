package azure

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/platform/httpclient"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// This file reads the secrets of key vaults. ARM never returns their values, so this is the only request to another host.

// vaultWord matches the name of a vault or of a secret, and the version of a secret.
var vaultWord = lazyregexp.New(`^[0-9A-Za-z-]{1,127}$`)

// getSecret returns the value of a secret, and registers it for redaction.
func (t *Target) getSecret(ctx context.Context, vault address, args map[string]any) (string, error) {
	name, version := core.StringAt(args, azureid.SecretName), core.StringAt(args, azureid.SecretVersion)
	switch {
	case vault.kind() != "microsoft.keyvault/vaults":
		return "", core.Errorf(core.CodeInvalidTemplate, "%s is not a key vault, so it has no secrets", vault)
	case !vaultWord().MatchString(name), version != "" && !vaultWord().MatchString(version):
		return "", core.Errorf(core.CodeInvalidTemplate, "the name and the version of a secret in %s can have only letters, digits and hyphens",
			vault)
	}
	fail := func(code core.Code, format string, args ...any) error {
		return core.Errorf(code, "cannot read the secret %q of %s: "+format, append([]any{name, vault}, args...)...).WithTarget(vault.id)
	}
	live, err := t.read(ctx, vault)
	properties, _ := live["properties"].(map[string]any)
	switch {
	case err != nil:
		return "", err
	case live == nil:
		return "", fail(core.CodeInvalidTemplate, "the vault does not exist: create it, or correct its name and its resource group")
	case properties["enabledForTemplateDeployment"] != true: // As in ARM, the vault's owner must have allowed it.
		return "", fail(core.CodeForbidden, "the vault does not give its secrets to templates: set its enabledForTemplateDeployment to true")
	}
	base, transport := t.vaultAddress(vault, core.StringAt(properties, "vaultUri"))
	if transport == nil {
		return "", fail(core.CodeForbidden, "its vaultUri is not the address of this vault in %s, so Radial sends no token there: "+
			"check the address of Azure Resource Manager", t.vaultDomain())
	}
	secret, err := t.fetchSecret(ctx, transport, base.JoinPath("secrets", name, version))
	switch r := refusalOf(err); {
	case err == nil:
		redact.Add(ctx, secret)
		return secret, nil
	case ctx.Err() != nil:
		return "", context.Cause(ctx)
	case r.status == http.StatusNotFound:
		return "", fail(core.CodeInvalidTemplate, "%w: create the secret first, or correct its name and its version", r)
	case r.status == http.StatusForbidden, r.status == http.StatusUnauthorized:
		return "", fail(core.CodeForbidden, "%w: give the identity %s of environment %q the role Key Vault Secrets User or an access policy "+
			"with get, and check that the secret is enabled and that the vault's firewall admits the server", r, t.identity.ClientID,
			t.identity.Environment.Name())
	case r.status != 0:
		return "", fail(core.CodeTarget, "%w: try again later", r)
	}
	if known := (*core.Error)(nil); errors.As(err, &known) { // Signing in has failed.
		return "", fail(known.Code, "%w", known)
	}
	return "", fail(core.CodeTarget, "%s", httpclient.Explain(err))
}

// vaultDomain returns the domain of the key vaults in the identity's cloud, which is also the audience of their tokens.
func (t *Target) vaultDomain() string {
	return cmp.Or(strings.TrimPrefix(core.StringAt(t.environment(), "suffixes", "keyvaultDns"), "."), "vault.azure.net")
}

// vaultAddress returns the address that ARM has given for a vault, and the transport for it. That is nil unless the address is the
// vault's own in the identity's cloud, or is at the endpoint of ARM, which the operator has chosen.
func (t *Target) vaultAddress(vault address, uri string) (*url.URL, policy.Transporter) {
	given, err := url.Parse(uri)
	if err != nil {
		return nil, nil
	}
	if httpclient.SameOrigin(t.endpoint, given) == nil {
		return t.endpoint.ResolveReference(&url.URL{Path: given.Path}), t.identity.Transport
	}
	_, name := azureid.Name(vault.id)
	own := &url.URL{Scheme: "https", Host: strings.ToLower(name) + "." + t.vaultDomain(), Path: "/"}
	if !vaultWord().MatchString(name) || httpclient.SameOrigin(own, given) != nil {
		return nil, nil
	}
	return own, t.identity.VaultTransport
}

// fetchSecret requests a secret with a token that is valid only for key vaults.
func (t *Target) fetchSecret(ctx context.Context, transport policy.Transporter, u *url.URL) (string, error) {
	token := runtime.NewBearerTokenPolicy(t.identity.Credential, []string{"https://" + t.vaultDomain() + "/.default"}, nil)
	passing := func(resp *http.Response, _ error) bool {
		return resp != nil && (resp.StatusCode == http.StatusTooManyRequests || resp.StatusCode >= http.StatusInternalServerError)
	}
	pipeline := runtime.NewPipeline("radial", core.Version, runtime.PipelineOptions{PerRetry: []policy.Policy{token}},
		&policy.ClientOptions{Transport: transport, Retry: policy.RetryOptions{ShouldRetry: passing}})
	r, err := runtime.NewRequest(ctx, http.MethodGet, u.String()+"?api-version=7.4")
	if err != nil {
		return "", err
	}
	resp, err := pipeline.Do(r)
	if err != nil {
		return "", err
	}
	if resp.StatusCode != http.StatusOK {
		return "", readRefusal(resp)
	}
	var secret struct{ Value *string }
	if runtime.UnmarshalAsJSON(resp, &secret) != nil || secret.Value == nil {
		return "", httpclient.ErrNotUnderstood
	}
	return *secret.Value, nil
}
