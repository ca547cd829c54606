package arm

// The clouds for which credentials can be registered.
const (
	CloudAzure  = "azure"
	CloudAWS    = "aws"
	CloudGoogle = "gcp"
)

// The kinds of credentials. Those of Azure and AWS are named as in Radius.
const (
	CredentialWorkloadIdentity           = "WorkloadIdentity"
	CredentialServicePrincipal           = "ServicePrincipal"
	CredentialIRSA                       = "IRSA"
	CredentialAccessKey                  = "AccessKey"
	CredentialWorkloadIdentityFederation = "WorkloadIdentityFederation"
	CredentialServiceAccountKey          = "ServiceAccountKey"
)

// CloudIdentityPath is the path of the [CloudIdentity] of the environment in the query parameter environment.
const CloudIdentityPath = "/planes/radius/local/providers/System.Resources/cloudIdentity"

// Clouds returns the clouds for which credentials can be registered.
func Clouds() []string { return []string{CloudAzure, CloudAWS, CloudGoogle} }

// CredentialsPath returns the path of the credentials of a cloud, or "" for an unknown cloud.
func CredentialsPath(cloud string) string {
	switch cloud {
	case CloudAzure:
		return "/planes/azure/azurecloud/providers/System.Azure/credentials"
	case CloudAWS:
		return "/planes/aws/aws/providers/System.AWS/credentials"
	case CloudGoogle:
		return "/planes/gcp/gcp/providers/System.GCP/credentials"
	}
	return ""
}

// Credential says how the environments to which it is granted sign in to a cloud.
type Credential struct {
	ID         string               `json:"id,omitempty"`
	Name       string               `json:"name,omitempty"`
	Type       string               `json:"type,omitempty"`
	Location   string               `json:"location,omitempty"`
	Tags       map[string]string    `json:"tags,omitempty"`
	Properties CredentialProperties `json:"properties"`
}

// CredentialProperties holds the fields of every kind of credential. Each kind has only its own.
type CredentialProperties struct {
	Kind string `json:"kind"`

	// TenantID and ClientID name an application or a managed identity in Azure.
	TenantID string `json:"tenantId,omitempty"`
	ClientID string `json:"clientId,omitempty"`
	// RoleARN and AccessKeyID name a role and a key in AWS.
	RoleARN     string `json:"roleARN,omitempty"`
	AccessKeyID string `json:"accessKeyId,omitempty"`
	// Provider is the resource name of a provider of a workload identity pool in Google Cloud. ServiceAccount is the
	// address of the service account to impersonate, if any. For a key, the server sets it.
	Provider       string `json:"provider,omitempty"`
	ServiceAccount string `json:"serviceAccount,omitempty"`

	// These keys are stored sealed and never returned. ServiceAccountKey is the text of a JSON key.
	ClientSecret      string `json:"clientSecret,omitempty"`
	SecretAccessKey   string `json:"secretAccessKey,omitempty"`
	ServiceAccountKey string `json:"serviceAccountKey,omitempty"`

	Storage *CredentialStorage `json:"storage,omitempty"`

	// The remaining fields are set by the server. Issuer and Audience are those of the tokens of a credential without a key.
	Cloud    string            `json:"cloud,omitempty"`
	Issuer   string            `json:"issuer,omitempty"`
	Audience string            `json:"audience,omitempty"`
	Grants   []CredentialGrant `json:"grants,omitempty"`
}

// CredentialStorage exists for the clients of Radius. Its only kind is Internal.
type CredentialStorage struct {
	Kind       string `json:"kind"`
	SecretName string `json:"secretName,omitempty"`
}

// CredentialGrant lets one environment use a credential. It is also the body of the actions grant and revoke.
type CredentialGrant struct {
	Environment string `json:"environment"`
	// AllowTemplates lets the Contributors of the environment use the credential in their own templates, as its Owners may.
	AllowTemplates bool `json:"allowTemplates,omitempty"`
	// Subject is the subject of the environment's tokens. It is set by the server.
	Subject string `json:"subject,omitempty"`
}

// CloudIdentity is what an environment is in the clouds.
type CloudIdentity struct {
	// Subject is the subject of the environment's tokens.
	Subject string `json:"subject"`
	// Issuer is that of the ServiceAccount tokens of Cluster, in which the server runs. It is empty if the server cannot read it.
	Cluster string `json:"cluster,omitempty"`
	Issuer  string `json:"issuer,omitempty"`
	// Credentials are granted to the environment. They list no other grant.
	Credentials []Credential `json:"credentials"`
}
