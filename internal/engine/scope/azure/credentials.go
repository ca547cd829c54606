package azure

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"os"
	"sync"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"

	"github.com/radial-project/radial/internal/core/redact"
)

// Credentials signs in to Azure.
type Credentials interface {
	// For returns the principal for a run's calls. It sends no requests.
	For(ctx context.Context) (Principal, error)
}

// Principal is the identity that calls Azure.
type Principal struct {
	Credential azcore.TokenCredential
	// Identity distinguishes principals, so that they never share cluster credentials.
	Identity string
}

// Server returns credentials for the server's own identity. It uses the first that is configured: a client
// secret or certificate in the environment, workload identity, or managed identity. It never runs a program
// such as the Azure CLI.
func Server(c cloud.Configuration, transport policy.Transporter) Credentials {
	return &server{cloud: c, transport: transport}
}

type server struct {
	cloud      cloud.Configuration
	transport  policy.Transporter
	mu         sync.Mutex
	credential azcore.TokenCredential
}

// For implements [Credentials].
func (s *server) For(context.Context) (Principal, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.credential != nil {
		return Principal{Credential: s.credential}, nil
	}
	o, private := clientOptions(s.cloud, s.transport)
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
		options := &azidentity.ManagedIdentityCredentialOptions{ClientOptions: o}
		if id := os.Getenv("AZURE_CLIENT_ID"); id != "" {
			options.ID = azidentity.ClientID(id) // It selects a user-assigned identity.
		}
		add(azidentity.NewManagedIdentityCredential(options))
	}
	if len(chain) == 0 {
		return Principal{}, errors.Join(errs...)
	}
	c, err := azidentity.NewChainedTokenCredential(chain, nil)
	if err != nil {
		return Principal{}, err
	}
	s.credential = c
	return Principal{Credential: c}, nil
}

// OnBehalfOf signs in as the requesting user by exchanging their token for an ARM token, so that a template
// reaches only that user's clusters. The server authenticates with a secret or a federated token.
type OnBehalfOf struct {
	// UserToken is the token that Entra ID issued to the user for this server's application.
	UserToken      string
	Tenant, Client string
	Secret         string
	// Federated reads the server's own assertion; it is used when Secret is "".
	Federated func(context.Context) (string, error)
	Cloud     cloud.Configuration
	Transport policy.Transporter
	// Retry configures sign-in retries. The zero value is the SDK's default.
	Retry policy.RetryOptions
	// Fallback is used for runs without a user. If it is nil, such runs fail.
	Fallback Credentials
}

// For implements [Credentials].
func (b OnBehalfOf) For(ctx context.Context) (Principal, error) {
	token := b.UserToken
	if token == "" {
		if b.Fallback != nil {
			return b.Fallback.For(ctx)
		}
		return Principal{}, errors.New("this server calls Azure on behalf of users, but the request has no user token: sign in with Entra ID")
	}
	redact.Add(ctx, token)
	o, private := clientOptions(b.Cloud, b.Transport)
	o.Retry = b.Retry
	options := &azidentity.OnBehalfOfCredentialOptions{ClientOptions: o, DisableInstanceDiscovery: private}
	var c *azidentity.OnBehalfOfCredential
	var err error
	if b.Secret != "" {
		c, err = azidentity.NewOnBehalfOfCredentialWithSecret(b.Tenant, b.Client, token, b.Secret, options)
	} else {
		c, err = azidentity.NewOnBehalfOfCredentialWithClientAssertions(b.Tenant, b.Client, token, b.Federated, options)
	}
	if err != nil {
		return Principal{}, err
	}
	sum := sha256.Sum256([]byte(token))
	return Principal{Credential: c, Identity: hex.EncodeToString(sum[:])}, nil
}

// Fixed returns credentials that always use c.
func Fixed(c azcore.TokenCredential) Credentials { return fixed{c} }

type fixed struct{ c azcore.TokenCredential }

// For implements [Credentials].
func (f fixed) For(context.Context) (Principal, error) { return Principal{Credential: f.c}, nil }

// clientOptions returns the options for signing in. If the authority is not a known Azure cloud, private is
// true and instance discovery must be disabled.
func clientOptions(c cloud.Configuration, t policy.Transporter) (o policy.ClientOptions, private bool) {
	o = policy.ClientOptions{Cloud: c, Transport: orDefault(t)}
	host := c.ActiveDirectoryAuthorityHost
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
