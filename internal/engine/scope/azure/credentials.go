package azure

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
)

// identity is a way to sign in to Azure. That of the server has no environment.
type identity struct{ cloudauth.Azure }

// String names the identity for a message.
func (i identity) String() string {
	if i.Environment.IsZero() {
		return "the server's identity"
	}
	return fmt.Sprintf("the identity of environment %q", i.Environment.Name())
}

// identity returns the identity of the scope's environment if the run may use it, and otherwise the server's if the
// operator allows that for the scope.
func (f *Finder) identity(ctx context.Context, s extension.Scope) (identity, error) {
	missing := errors.New("the run has no environment")
	if s.Environment != "" {
		a, err := cloudauth.AzureOfScope(ctx, s)
		if !core.IsCode(err, core.CodeForbidden) && !core.IsCode(err, core.CodeNotFound) {
			return identity{a}, err
		}
		missing = err
	}
	switch {
	case f.o.EnvironmentsOnly:
		return identity{}, core.Errorf(core.CodeTarget, "the scope %s cannot be used: %v: deploy it with an environment to which an Azure "+
			"credential is granted, or enable the server's own identity with radial-server --azure-scopes", s.ID, missing).WithTarget(s.ID)
	case !f.allows(s.ID):
		return identity{}, core.Errorf(core.CodeForbidden, "the scope %s may not be used: this server allows only Azure resources under %s, "+
			"except with the identity of an environment (%v)", s.ID, strings.Join(f.o.Allow, ", "), missing).WithTarget(s.ID)
	}
	credential, err := f.credential()
	if err != nil {
		return identity{}, core.Errorf(core.CodeTarget, "the scope %s cannot be used: %w", s.ID, err).WithTarget(s.ID)
	}
	return identity{cloudauth.Azure{Credential: credential, Cloud: f.o.Cloud, Transport: f.o.Transport}}, nil
}

// credential returns the credential of the server's identity. It is created at its first use, and again after a failure.
func (f *Finder) credential() (azcore.TokenCredential, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.signIn.Credential == nil {
		c, err := serverCredential(f.signIn)
		if err != nil {
			return nil, err
		}
		f.signIn.Credential = c
	}
	return f.signIn.Credential, nil
}

// serverCredential returns the credential of the server's own identity, without sending a request. It uses the first
// that is configured: a client secret or certificate in the environment, workload identity, or managed identity. It
// never runs a program such as the Azure CLI.
func serverCredential(options Options) (azcore.TokenCredential, error) {
	o, private := clientOptions(options)
	var chain []azcore.TokenCredential
	var errs []error
	add := func(c azcore.TokenCredential, err error) {
		if err != nil {
			errs = append(errs, err)
			return
		}
		chain = append(chain, c)
	}
	if os.Getenv("AZURE_CLIENT_SECRET") != "" || os.Getenv("AZURE_CLIENT_CERTIFICATE_PATH") != "" {
		add(azidentity.NewEnvironmentCredential(&azidentity.EnvironmentCredentialOptions{ClientOptions: o, DisableInstanceDiscovery: private}))
	}
	if os.Getenv("AZURE_FEDERATED_TOKEN_FILE") != "" {
		add(azidentity.NewWorkloadIdentityCredential(&azidentity.WorkloadIdentityCredentialOptions{
			ClientOptions: o, DisableInstanceDiscovery: private,
		}))
	}
	if len(chain) == 0 && len(errs) == 0 {
		managed := &azidentity.ManagedIdentityCredentialOptions{ClientOptions: o}
		if id := os.Getenv("AZURE_CLIENT_ID"); id != "" {
			managed.ID = azidentity.ClientID(id) // It selects a user-assigned identity.
		}
		add(azidentity.NewManagedIdentityCredential(managed))
	}
	if len(chain) == 0 {
		return nil, errors.Join(errs...)
	}
	return azidentity.NewChainedTokenCredential(chain, nil)
}

// clientOptions returns the options for signing in. If the authority is not a known Azure cloud, private is
// true and instance discovery must be disabled.
func clientOptions(options Options) (o policy.ClientOptions, private bool) {
	o = policy.ClientOptions{Cloud: options.Cloud, Transport: options.Transport, Retry: options.Retry}
	host := o.Cloud.ActiveDirectoryAuthorityHost
	if host == "" {
		host = cmp.Or(os.Getenv("AZURE_AUTHORITY_HOST"), cloud.AzurePublic.ActiveDirectoryAuthorityHost)
		o.Cloud.ActiveDirectoryAuthorityHost = host
	}
	for _, known := range []cloud.Configuration{cloud.AzurePublic, cloud.AzureGovernment, cloud.AzureChina} {
		if host == known.ActiveDirectoryAuthorityHost {
			return o, false
		}
	}
	return o, true
}
