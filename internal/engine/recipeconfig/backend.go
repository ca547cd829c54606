package recipeconfig

import (
	"cmp"
	"context"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
)

// Backend says where Terraform state is stored. The zero value selects the control plane's store.
type Backend struct {
	// Type is s3, azurerm, gcs or kubernetes.
	Type           string `json:"type,omitempty"`
	Endpoint       string `json:"endpoint,omitempty"`
	Bucket         string `json:"bucket,omitempty"`
	Region         string `json:"region,omitempty"`
	StorageAccount string `json:"storageAccountName,omitempty"`
	Container      string `json:"containerName,omitempty"`
	KeyPrefix      string `json:"keyPrefix,omitempty"`
	Cluster        string `json:"cluster,omitempty"`
	Namespace      string `json:"namespace,omitempty"`
}

// Encryption says how S3 must encrypt the state. It is not part of a [Backend], because a change does not move the state.
type Encryption struct {
	// Encrypt asks for a key that S3 manages, unless KMSKeyID names one.
	Encrypt  bool   `json:"encrypt,omitempty"`
	KMSKeyID string `json:"kmsKeyId,omitempty"`
}

// BackendAccess is a backend with the means to use it. It must not be logged, or stored unsealed.
type BackendAccess struct {
	Backend
	Encryption
	Credentials map[string]string `json:"credentials,omitempty"`
	// Identity signs in if the settings name no secret. It is never stored.
	Identity cloudauth.Tokens `json:"-"`
	// Guard limits the Kubernetes Secrets that the authors of the settings may use. It is never stored.
	Guard extension.Guard `json:"-"`
}

// Backend returns the environment's backend for Terraform state.
func (c *Config) Backend(ctx context.Context) (b BackendAccess, err error) {
	s, err := c.section(ctx, "terraform")
	if err != nil {
		return b, err
	}
	var settings struct {
		Backend struct {
			Backend
			Encryption
			Secret string `json:"secret"`
		} `json:"backend"`
	}
	if err := s.decode(s.settings, &settings); err != nil || settings.Backend.Backend == (Backend{}) {
		return b, err
	}
	b.Backend, b.Encryption = settings.Backend.Backend, settings.Backend.Encryption
	secret := settings.Backend.Secret
	required, known := map[string][][2]string{
		"s3":         {{"bucket", b.Bucket}, {"region", b.Region}},
		"azurerm":    {{"storageAccountName", b.StorageAccount}, {"containerName", b.Container}},
		"gcs":        {{"bucket", b.Bucket}},
		"kubernetes": {{"namespace", b.Namespace}},
	}[b.Type]
	if !known {
		return b, s.invalid("backend.type must be s3, azurerm, gcs or kubernetes")
	}
	if b.Type != "s3" && b.Encryption != (Encryption{}) {
		return b, s.invalid("backend.encrypt and backend.kmsKeyId apply only to a backend of type s3")
	}
	for _, field := range required {
		if field[1] == "" {
			return b, s.invalid("a backend of type %s needs backend.%s", b.Type, field[0])
		}
	}
	switch {
	case b.Type == "kubernetes":
		b.Cluster = cmp.Or(b.Cluster, c.scope.Cluster)
		b.Guard, err = c.BackendGuard(ctx)
	case secret == "":
		b.Identity, err = c.BackendIdentity(ctx, b.Type)
	default:
		b.Credentials, err = c.Secret(ctx, secret)
	}
	return b, err
}

// BackendIdentity returns the environment's identity in the cloud of a type of backend. It also applies to a backend that the
// settings no longer name.
func (c *Config) BackendIdentity(ctx context.Context, backendType string) (cloudauth.Tokens, error) {
	cloud := map[string]cloudauth.Cloud{"s3": cloudauth.InAWS, "azurerm": cloudauth.InAzure, "gcs": cloudauth.InGoogle}[backendType]
	identity, err := c.identity(ctx, cloud)
	if err != nil {
		return nil, core.Errorf(core.CodeOf(err), "the backend of type %s has no backend.secret, and %w", backendType, err)
	}
	return identity.Tokens, nil
}

// BackendGuard returns the guard for a state in a Kubernetes Secret. It also applies to a backend that the settings no longer name.
func (c *Config) BackendGuard(ctx context.Context) (extension.Guard, error) {
	s, _ := c.section(ctx, "terraform") // If the settings are unreadable, their holder is the environment or has no known author.
	return c.policy.ForSecret(ctx, c.environment, s.holder)
}
