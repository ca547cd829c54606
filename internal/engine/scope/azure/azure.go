// Package azure finds the clusters of AzureResourceManager scopes. It fetches a cluster's credentials from
// Azure Resource Manager (ARM) for each run and never stores them. It asks with the identity of the run's environment or,
// where the operator allows that, with the server's own.
//
// A [Source] fetches the kubeconfig for one ARM resource type.
package azure

import (
	"cmp"
	"context"
	"crypto/x509"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/arm"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// Source gets the kubeconfig of ARM resources of one type.
type Source interface {
	// Kubeconfig fetches Admin or User credentials with the identity of c. Errors name the ID, the action and
	// the status, and must not quote the rest of the response.
	Kubeconfig(ctx context.Context, c *Client, id *arm.ResourceID, credentialType string) ([]byte, error)
}

// Options configures a [Finder].
type Options struct {
	// Credential signs in to Azure. It defaults to the identity that the server's environment names.
	Credential azcore.TokenCredential
	// Cloud selects the Azure cloud and defaults to the public one. See [Endpoint].
	Cloud cloud.Configuration
	// Transport sends the requests. It defaults to a client from package httpclient.
	Transport policy.Transporter
	// Roots verify Azure's endpoints for the default Transport; nil means the system's certificate authorities.
	Roots *x509.CertPool
	// Retry configures retries after 429 and 5xx responses. The default is three retries, honoring a
	// Retry-After of up to a minute.
	Retry policy.RetryOptions
	// Allow lists the ID prefixes, such as subscriptions or resource groups, for which the server's identity is used. If
	// empty, it is used for every ID.
	Allow []string
	// EnvironmentsOnly disables the server's identity, so that only runs with an environment's identity find clusters.
	EnvironmentsOnly bool
	Kubernetes       kubernetes.Options
	// Tune, if set, applies process-wide client settings.
	Tune func(*rest.Config)
}

// Finder implements [scope.Finder]. It is safe for concurrent use.
type Finder struct {
	o  Options
	mu sync.Mutex
	// signIn is o without the default retries, which are for calls to ARM.
	signIn  Options
	sources map[string]namedSource
}

type namedSource struct {
	name string
	Source
}

var _ scope.Finder = (*Finder)(nil)

// New returns a finder for managed clusters (AKS) and fleet hubs.
func New(o Options) *Finder {
	o.Transport = orDefault(o.Transport, o.Roots)
	f := &Finder{o: o, signIn: o, sources: map[string]namedSource{}}
	f.o.Retry.MaxRetries = cmp.Or(o.Retry.MaxRetries, 3)
	f.o.Retry.MaxRetryDelay = cmp.Or(o.Retry.MaxRetryDelay, time.Minute)
	f.RegisterSource("Microsoft.ContainerService/managedClusters",
		actionSource{APIVersion: "2025-05-01", Admin: "listClusterAdminCredential", User: "listClusterUserCredential"})
	f.RegisterSource("Microsoft.ContainerService/fleets", actionSource{APIVersion: "2025-03-01", User: "listCredentials"})
	return f
}

// RegisterSource registers the source for an ARM resource type, replacing any previous one.
func (f *Finder) RegisterSource(resourceType string, s Source) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.sources[strings.ToLower(resourceType)] = namedSource{resourceType, s}
}

// credentialKey identifies a request for credentials within a run.
type credentialKey struct{ id, credentialType, environment string }

// Find implements [scope.Finder].
func (f *Finder) Find(ctx context.Context, s extension.Scope, _ extension.Secrets) (scope.Location, error) {
	id, err := parse(s.ID)
	if err != nil {
		return scope.Location{}, err
	}
	f.mu.Lock()
	source, ok := f.sources[strings.ToLower(id.ResourceType.String())]
	var known []string
	for _, n := range f.sources {
		known = append(known, n.name)
	}
	f.mu.Unlock()
	if !ok {
		slices.Sort(known)
		return scope.Location{}, core.Errorf(core.CodeInvalidTemplate, "the scope %s has type %s, which provides no cluster "+
			"credentials (supported: %s)", s.ID, id.ResourceType, strings.Join(known, ", ")).WithTarget(s.ID)
	}
	credentialType := cmp.Or(s.CredentialType, credentialAdmin)
	as, err := f.identity(ctx, s)
	if err != nil {
		return scope.Location{}, err
	}
	return scope.Location{
		Key: credentialKey{strings.ToLower(s.ID), strings.ToLower(credentialType), as.Environment.Key()},
		Connect: func(ctx context.Context) (*kubernetes.Cluster, error) {
			return f.connect(ctx, source, as, id, s.ID, credentialType)
		},
	}, nil
}

func (f *Finder) connect(
	ctx context.Context, source Source, as identity, id *arm.ResourceID, scopeID, credentialType string,
) (*kubernetes.Cluster, error) {
	client, err := newClient(as, f.o.Retry, scopeID)
	if err != nil {
		return nil, err
	}
	kubeconfig, err := source.Kubeconfig(ctx, client, id, credentialType)
	if err != nil {
		return nil, err
	}
	if kubeconfig, err = replaceKubelogin(ctx, as, kubeconfig, scopeID); err != nil {
		return nil, err
	}
	redact.Add(ctx, string(kubeconfig))
	config, err := scope.ReadKubeconfig(kubeconfig, "")
	if err != nil {
		return nil, core.Errorf(core.CodeTarget, "the credentials of %s cannot be used: %w (credentialType %s)", scopeID, err, credentialType).
			WithTarget(scopeID)
	}
	redact.Add(ctx, []any{config.BearerToken, config.Password, string(config.KeyData)})
	if f.o.Tune != nil {
		f.o.Tune(config)
	}
	return kubernetes.New(scope.ClusterName(scopeID), config, f.o.Kubernetes)
}

// segment matches a valid segment of an ARM ID. It is strict because the ID becomes a request path.
var segment = lazyregexp.New(`^[\p{L}\p{Nd}_.()-]{1,260}$`)

// parse parses a resource ID.
func parse(text string) (*arm.ResourceID, error) {
	invalid := func(why string) error {
		return core.Errorf(core.CodeInvalidTemplate, "the scope %q %s: expected "+
			"/subscriptions/<id>/resourceGroups/<name>/providers/Microsoft.ContainerService/managedClusters/<name>", text, why).WithTarget(text)
	}
	parts := strings.Split(strings.TrimPrefix(text, "/"), "/")
	for _, p := range parts {
		if !segment().MatchString(p) || strings.Trim(p, ".") == "" {
			return nil, invalid("is not an Azure resource ID")
		}
	}
	id, err := arm.ParseResourceID(text)
	if err != nil || id.SubscriptionID == "" || id.ResourceGroupName == "" || id.Name == "" {
		return nil, invalid("is not an Azure resource ID")
	}
	return id, nil
}

// allows reports whether the server's identity may be used for an ID.
func (f *Finder) allows(id string) bool {
	return len(f.o.Allow) == 0 || slices.ContainsFunc(f.o.Allow, func(prefix string) bool {
		return strings.HasPrefix(foldCase(id)+"/", foldCase(strings.TrimSuffix(prefix, "/"))+"/")
	})
}

// foldCase lowers the case of an id. It keeps letters such as the Kelvin sign, whose
// lower case belongs to another letter, so that they cannot match an allowed name.
func foldCase(id string) string {
	return strings.Map(func(c rune) rune {
		if lower := unicode.ToLower(c); unicode.ToUpper(lower) == c {
			return lower
		}
		return c
	}, id)
}

// Endpoint returns the configuration of the cloud with the given ARM endpoint, such as a sovereign cloud. The
// authority is the sign-in host of a private cloud, and defaults to AZURE_AUTHORITY_HOST or the public host.
func Endpoint(endpoint, authority string) cloud.Configuration {
	endpoint = strings.TrimSuffix(endpoint, "/")
	for _, c := range []cloud.Configuration{cloud.AzurePublic, cloud.AzureGovernment, cloud.AzureChina} {
		if strings.EqualFold(c.Services[cloud.ResourceManager].Endpoint, endpoint) || endpoint == "" {
			return c
		}
	}
	return cloud.Configuration{
		ActiveDirectoryAuthorityHost: authority,
		Services: map[cloud.ServiceName]cloud.ServiceConfiguration{
			cloud.ResourceManager: {Endpoint: endpoint, Audience: endpoint},
		},
	}
}
