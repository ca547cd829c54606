package cloudauth

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// Cloud names a cloud as commands and routes do.
type Cloud string

// The clouds.
const (
	InAzure  Cloud = arm.CloudAzure
	InAWS    Cloud = arm.CloudAWS
	InGoogle Cloud = arm.CloudGoogle
)

// Title returns the name of the cloud for messages.
func (c Cloud) Title() string {
	return map[Cloud]string{InAzure: "Azure", InAWS: "AWS", InGoogle: "Google Cloud"}[c]
}

// TokenLifetime is how long a token of an environment is valid.
const TokenLifetime = 15 * time.Minute

// ErrNotGranted is wrapped by the error for an environment that has no credential for a cloud.
var ErrNotGranted = errors.New("no credential is granted")

// Credential says as whom an environment signs in to a cloud. Its fields are those of [arm.CredentialProperties].
type Credential struct {
	Cloud Cloud  `json:"cloud"`
	Name  string `json:"name"`
	Kind  string `json:"kind"`

	TenantID       string `json:"tenantId,omitempty"`
	ClientID       string `json:"clientId,omitempty"`
	RoleARN        string `json:"roleARN,omitempty"`
	AccessKeyID    string `json:"accessKeyId,omitempty"`
	Provider       string `json:"provider,omitempty"`
	ServiceAccount string `json:"serviceAccount,omitempty"`

	// Key is the secret of a credential that is not federated. It must not be logged, or stored unsealed.
	Key string `json:"-"`
	// KeyVersion changes with Key, and reveals nothing of it.
	KeyVersion string `json:"keyVersion,omitempty"`
}

// Federated reports whether the cloud trusts the environment's own tokens, so that the credential has no key.
func (c Credential) Federated() bool {
	return c.Kind == arm.CredentialWorkloadIdentity || c.Kind == arm.CredentialIRSA || c.Kind == arm.CredentialWorkloadIdentityFederation
}

// Account returns the AWS account of a role, or "" for other credentials. Elsewhere the ID of a resource includes its account.
func (c Credential) Account() string {
	if parts := strings.Split(c.RoleARN, ":"); len(parts) > 4 {
		return parts[4]
	}
	return ""
}

// Identity is the identity of an environment in one cloud. It must not outlive its run.
type Identity struct {
	Credential
	// Subject is the subject of the environment's tokens.
	Subject string
	Scope   Providers
	// AzureEnvironment is the name that Terraform's providers have for a sovereign cloud, or empty.
	AzureEnvironment string
	Tokens
}

// Tokens signs in with a credential. Every method registers its result for redaction, and its errors have the cloud's reason
// and the next step. Implementations are safe for concurrent use.
type Tokens interface {
	// Assertion returns a new short-lived token with the environment's subject, if the credential is federated and still granted.
	Assertion(ctx context.Context) (string, error)
	// AccessToken returns a token of Azure or Google Cloud for an OAuth scope.
	AccessToken(ctx context.Context, scope string) (string, error)
	// AWSKey returns a key of AWS. The region selects the endpoint of STS.
	AWSKey(ctx context.Context, region string) (AWSKey, error)
	// RegistryLogin returns the login for the cloud's own container registry at a host.
	RegistryLogin(ctx context.Context, host string, as Principal) (username, password string, err error)
}

// AWSKey signs requests to AWS.
type AWSKey struct{ ID, Secret, SessionToken string }

// Principal names another application or role that trusts the environment's tokens. The zero value means the credential's own.
type Principal struct{ TenantID, ClientID, RoleARN string }

// IdentityOf asks a broker, which may be nil, for the identity of an environment in a cloud.
func IdentityOf(ctx context.Context, b Broker, environment core.Resource, cloud Cloud) (Identity, error) {
	if b == nil || environment.ID.IsZero() {
		return Identity{}, core.Errorf(core.CodeForbidden, "%w for %s, because this run has no environment of a Radial server",
			ErrNotGranted, cloud.Title())
	}
	return b.Identity(ctx, environment, cloud)
}

// SessionName returns the name under which AWS logs the calls of the environment with a subject.
func SessionName(subject string) string { return subject[strings.LastIndex(subject, ":")+1:] }

// ExternalAccount is the credential file with which Google's libraries use workload identity federation.
type ExternalAccount struct {
	Type             string `json:"type"`
	Audience         string `json:"audience"`
	SubjectTokenType string `json:"subject_token_type"`
	TokenURL         string `json:"token_url"`
	ImpersonationURL string `json:"service_account_impersonation_url,omitempty"`
	Source           struct {
		// File holds the environment's token.
		File string `json:"file"`
	} `json:"credential_source"`
}

// ExternalAccount returns the file for a federated credential of Google Cloud. An endpoint replaces those of Google.
func (c Credential) ExternalAccount(endpoint string) ExternalAccount {
	account := ExternalAccount{
		Type: "external_account", Audience: "//iam.googleapis.com/" + c.Provider, SubjectTokenType: "urn:ietf:params:oauth:token-type:jwt",
		TokenURL: cmp.Or(endpoint, "https://sts.googleapis.com") + "/v1/token",
	}
	if c.ServiceAccount != "" {
		account.ImpersonationURL = cmp.Or(endpoint, "https://iamcredentials.googleapis.com") +
			"/v1/projects/-/serviceAccounts/" + c.ServiceAccount + ":generateAccessToken"
	}
	return account
}
