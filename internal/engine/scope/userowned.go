package scope

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"strings"

	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// kubeConfigSecret is the name of the secret that holds a UserOwned scope's kubeconfig.
const kubeConfigSecret = "kubeConfig"

// UserOwned finds a cluster by a kubeconfig supplied with the request. Only the cluster's config ID is stored,
// as the scope's fingerprint. Later kubeconfigs must point to the same cluster.
type UserOwned struct {
	Kubernetes kubernetes.Options
	// Tune, if set, applies process-wide client settings.
	Tune func(*rest.Config)
}

type userKey struct {
	kubeconfig           [sha256.Size]byte
	context, fingerprint string
}

// Find implements [Finder].
func (u UserOwned) Find(_ context.Context, s extension.Scope, secrets extension.Secrets) (Location, error) {
	text, _ := lookupFold(secrets, kubeConfigSecret).(string)
	description := "your cluster"
	if s.Fingerprint != "" {
		description = "your cluster " + s.Fingerprint
	}
	if text == "" {
		return Location{}, core.Errorf(extension.CodeCredentialsNeeded,
			"the scope of %s needs its kubeConfig, which is never stored: supply it with each request in a securestring parameter, "+
				"from a key store or in the request's secrets; nothing was changed", description).WithTarget(s.Fingerprint)
	}
	var settings struct {
		Context string `json:"context"`
	}
	if s.Config != "" {
		_ = json.Unmarshal([]byte(s.Config), &settings) // The configuration is validated elsewhere.
	}
	config, err := ReadKubeconfig([]byte(text), settings.Context)
	if err != nil {
		return Location{}, core.Errorf(core.CodeInvalidTemplate, "the kubeConfig of %s cannot be used: %w", description, err)
	}
	if u.Tune != nil {
		u.Tune(config)
	}
	return Location{
		Key:   userKey{sha256.Sum256([]byte(text)), settings.Context, s.Fingerprint},
		Fixed: true,
		Connect: func(ctx context.Context) (*kubernetes.Cluster, error) {
			redact.Add(ctx, append(credentialsOf(config), text))
			return u.connect(ctx, config, s.Fingerprint)
		},
	}, nil
}

// connect connects to the cluster and verifies its fingerprint. The cluster's name is derived from its config
// ID, so resource IDs survive changes of address and credentials.
func (u UserOwned) connect(ctx context.Context, config *rest.Config, fingerprint string) (*kubernetes.Cluster, error) {
	c, err := kubernetes.New("user", config, u.Kubernetes)
	if err != nil {
		return nil, err
	}
	configID, err := c.ConfigID(ctx)
	if err != nil {
		return nil, err
	}
	if fingerprint != "" && configID != "" && configID != fingerprint {
		return nil, core.Errorf(extension.CodeWrongTarget,
			"the kubeConfig points to another cluster than the scope's (the UID of namespace kube-system is %s, expected %s); "+
				"nothing was changed: supply the kubeConfig of the original cluster", configID, fingerprint).WithTarget(fingerprint)
	}
	configID = cmp.Or(configID, fingerprint)
	if configID == "" { // Reading the config ID is forbidden.
		sum := sha256.Sum256([]byte(config.Host + "\x00" + string(config.CAData)))
		configID = hex.EncodeToString(sum[:])
	}
	return c.WithName("user-" + configID[:min(8, len(configID))]), nil
}

// lookupFold returns a map entry by its case-insensitive key.
func lookupFold(m map[string]any, name string) any {
	for k, v := range m {
		if strings.EqualFold(k, name) {
			return v
		}
	}
	return nil
}
