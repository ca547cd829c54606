package deploy

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/engine/azureid"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/text/document"
)

// kubeConfigEntry is the key of cluster credentials in an import's configuration and secrets.
const kubeConfigEntry = "kubeConfig"

// destination describes where the resources of an import are deployed.
type destination struct {
	mu      sync.Mutex // guards scope and config after the target is resolved
	scope   extension.Scope
	secrets extension.Secrets
	// config is the import's configuration without its scope and secrets.
	config map[string]any
	// namespace is used if neither the object nor the import specifies one. It comes from the request or the
	// target.
	namespace string
	// target and configID are set by targets.resolve.
	target   extension.Target
	configID string
}

// resultScope returns the destination's scope in the form used in results.
func (p *destination) resultScope() *Scope {
	s, _ := p.snapshot()
	return toResultScope(s)
}

func toResultScope(s extension.Scope) *Scope {
	if s.Type == "" {
		cluster := s.Cluster
		if cluster == "" && strings.EqualFold(s.Extension, providerKubernetes) {
			cluster = core.LocalCluster
		}
		return &Scope{Type: "Cluster", ID: cluster}
	}
	return &Scope{Type: s.Type, ID: s.ID, Fingerprint: s.Fingerprint}
}

// readDestination builds a destination from an import's configuration.
func readDestination(q *Request, x *template.Extension, config map[string]any) (*destination, error) {
	scope, err := x.Scope(config)
	if err != nil {
		return nil, err
	}
	return newDestination(q, x, scope, config)
}

// recordedDestination resolves the destination of a resource as a result has described it.
func (r *run) recordedDestination(ctx context.Context, a Affected) (*destination, error) {
	var scope *template.Scope
	if s := a.Scope; s != nil && slices.Contains([]string{template.ScopeAzure, template.ScopeRadial, template.ScopeUserOwned}, s.Type) {
		scope = &template.Scope{Type: s.Type, ID: s.ID, Fingerprint: s.Fingerprint}
		for name, v := range a.Config {
			if strings.EqualFold(name, "credentialType") {
				scope.CredentialType, _ = v.(string)
			}
		}
	}
	p, err := newDestination(&r.req, &template.Extension{Alias: a.Extension, Provider: a.Extension, Version: a.Version}, scope, a.Config)
	if err != nil {
		return nil, err
	}
	return p, r.targets.resolve(ctx, p)
}

// storedDestination resolves the destination of an inventory entry. The entries of one scope share the outcome, so that a cluster
// that does not respond times out only once.
func (r *run) storedDestination(ctx context.Context, h Handle) (*destination, error) {
	if h.inControlPlane() {
		p, _, err := r.locate(ctx, r.api, h.Ref.ID.String())
		return p, err
	}
	return r.resolveOnce(ctx, h.Scope, func(ctx context.Context) (*destination, error) {
		p := &destination{scope: h.Scope}
		switch {
		case h.Scope.Type == template.ScopeUserOwned:
			p.secrets, _ = suppliedCredentials(r.req.Secrets, h.Scope.Fingerprint) // The resolver reports missing credentials.
		case !strings.EqualFold(h.Scope.Extension, providerKubernetes):
			p.secrets = r.req.secretsFor(h.Scope.Extension)
		}
		return p, r.targets.resolve(ctx, p)
	})
}

// resolveOnce returns the outcome of the first call of resolve for a comparable key, even if that has failed.
func (r *run) resolveOnce(ctx context.Context, key any, resolve func(context.Context) (*destination, error)) (*destination, error) {
	type outcome struct {
		p   *destination
		err error
	}
	var o outcome
	err := core.Wait(ctx, func(ctx context.Context) (err error) { // Every resource waits here while the target is disconnected.
		o, err = extension.Once(ctx, &r.targets.local, key, func() (o outcome, _ error) {
			o.p, o.err = resolve(ctx)
			return o, nil
		})
		return err
	})
	return o.p, cmp.Or(err, o.err)
}

// newDestination builds the destination of an import. Its scope is nil if it has none.
func newDestination(q *Request, x *template.Extension, scope *template.Scope, config map[string]any) (_ *destination, err error) {
	kube := strings.EqualFold(x.Provider, providerKubernetes)
	p := &destination{config: map[string]any{}, secrets: extension.Secrets{}}
	if kube && scope == nil {
		p.scope, p.namespace = q.Base, q.Base.Namespace
	}
	p.scope.Extension, p.scope.Version = x.Provider, x.Version
	if scope != nil {
		p.scope.Type, p.scope.ID, p.scope.Cluster, p.scope.Fingerprint = scope.Type, scope.ID, "", scope.Fingerprint
		if scope.Type == template.ScopeUserOwned {
			if err := checkKubeConfig(q, x, scope); err != nil {
				return nil, err
			}
			if scope.KubeConfig != "" {
				p.secrets[kubeConfigEntry] = scope.KubeConfig
			} else if p.secrets, err = suppliedCredentials(q.Secrets, scope.Fingerprint); err != nil {
				return nil, err
			}
		}
		if scope.Type == template.ScopeAzure {
			p.scope.Environment = q.environmentFor(scope.ID)
		}
		if strings.EqualFold(scope.CredentialType, "User") {
			p.scope.CredentialType = "User"
		}
	}
	if err := p.configure(q, x, config, scope != nil); err != nil {
		return nil, err
	}
	return p, nil
}

// configure splits an import's configuration into the destination's scope, config and secrets.
func (p *destination) configure(q *Request, x *template.Extension, config map[string]any, scoped bool) error {
	kube := strings.EqualFold(x.Provider, providerKubernetes)
	rest := map[string]any{}
	for name, v := range config {
		text, isText := v.(string)
		if v == nil || isText && text == "" {
			continue
		}
		switch lower := strings.ToLower(name); {
		case lower == "scope", lower == "clustertype", lower == "managedclusterid", lower == "kubeconfig" && scoped:
			continue
		case containsFold(x.Secure, name):
			p.secrets[name] = v
			continue
		case lower == "namespace" && kube:
			if !isText {
				return x.Errorf("the namespace of import %q must be a string", x.Alias)
			}
			p.scope.Namespace = text
		case lower == "credentialtype":
		case lower == "context" && q.Kind != "":
			return x.Errorf("import %q sets a %s: leave it empty, because the environment determines where a recipe's resources are deployed",
				x.Alias, name)
		default:
			rest[name] = v
		}
		p.config[name] = v
	}
	if !kube {
		for name, v := range q.secretsFor(x.Provider) {
			if _, set := config[name]; !set {
				p.secrets[name] = v
			}
		}
	}
	if len(rest) > 0 {
		b, err := json.Marshal(rest)
		if err != nil {
			return x.Errorf("invalid configuration of import %q: %v", x.Alias, err)
		}
		p.scope.Config = string(b)
	}
	return nil
}

// suppliedCredentials finds the credentials of a UserOwned scope by its fingerprint. They are never stored, so
// each request must supply them.
func suppliedCredentials(secrets map[string]extension.Secrets, fingerprint string) (extension.Secrets, error) {
	for _, name := range []string{fingerprint, ""} {
		if given, ok := secrets[name]; ok {
			return given, nil
		}
	}
	return nil, core.Errorf(extension.CodeCredentialsNeeded, "the kubeConfig of the cluster with fingerprint %s is not stored "+
		"and was not supplied with this request: supply it and try again; the cluster was not changed", fingerprint)
}

// secretsFor returns the secret configuration that the request supplies for the named extension. It never
// returns the fallback kubeconfig under the empty key.
func (q *Request) secretsFor(name string) extension.Secrets {
	for k, v := range q.Secrets {
		if k != "" && strings.EqualFold(k, name) {
			return v
		}
	}
	return nil
}

// dropSecretConfig removes from the stored configuration the entries that the target declares secret, even if
// the template does not.
func (p *destination) dropSecretConfig(pointers []string) {
	if len(pointers) == 0 {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	rest := map[string]any{}
	if p.scope.Config == "" || document.Unmarshal([]byte(p.scope.Config), &rest) != nil {
		return
	}
	rest = omitPaths(rest, pointers...)
	p.config, p.scope.Config = omitPaths(p.config, pointers...), ""
	if len(rest) > 0 {
		p.scope.Config = string(mustJSON(rest))
	}
}

// snapshot returns the scope to store and the configuration to report.
func (p *destination) snapshot() (extension.Scope, map[string]any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.scope, p.config
}

// checkKubeConfig rejects a kubeConfig in a recipe, whose target the environment determines, and a plain-text
// kubeConfig, because templates are stored and returned to clients.
func checkKubeConfig(q *Request, x *template.Extension, s *template.Scope) error {
	if q.Kind != "" {
		return x.Errorf("import %q sets a kubeConfig: leave it empty, because the environment determines where a recipe's "+
			"resources are deployed", x.Alias)
	}
	if !s.Secure && s.KubeConfig != "" && len(x.Unknown) == 0 {
		return x.Errorf("import %q has a kubeConfig in plain text: declare a parameter of type securestring and pass the kubeConfig "+
			"through it, so that it is never stored", x.Alias)
	}
	return nil
}

// locate returns the destination and the recorded ID of a resource that is named by its public ID, without an import. api is the
// control plane, and may be nil.
func (r *run) locate(ctx context.Context, api ResourceAPI, publicID string) (*destination, core.ID, error) {
	id, err := azureid.ParsePublicID(publicID)
	switch {
	case err != nil:
		return nil, id, err
	case azureid.IsARMID(publicID):
		p, err := r.azureDestination(ctx)
		return p, id, err
	case api == nil:
		return nil, id, noControlPlaneError(publicID)
	}
	return &destination{target: extension.ControlPlane{API: api}}, id, nil
}

// azureDestination resolves Azure with the identity of the run's environment.
func (r *run) azureDestination(ctx context.Context) (*destination, error) {
	if r.req.Azure.Environment.IsZero() {
		return nil, core.Errorf(core.CodeInvalidTemplate, "this run reaches Azure with the identity of an environment, but has none: %s",
			azureid.NameAnEnvironment)
	}
	p := &destination{scope: azureid.Scope(r.req.Azure.Environment)}
	p.scope.Config = r.req.Azure.Config
	return p, r.targets.resolve(ctx, p)
}

// await returns the outcome of an operation of the destination's target. If that has not finished, it leaves to wait whether
// and how to block. Without wait, it blocks.
func (p *destination) await(
	ctx context.Context, ref extension.Ref, pending extension.Pending, wait func(block func() error) error,
) (extension.State, error) {
	s, err := p.target.AwaitOperation(ctx, ref, pending, wait == nil)
	if wait != nil && errors.Is(err, pending) {
		err = wait(func() (err error) {
			s, err = p.target.AwaitOperation(ctx, ref, pending, true)
			return err
		})
	}
	return s, err
}

// targets resolves each scope once per run, so that its credentials are requested only once.
type targets struct {
	resolver extension.Resolver
	// shared is passed to the resolver. Targets are cached in local, because another deployment of the same run
	// may have a more permissive resolver.
	shared *extension.RunCache
	local  extension.RunCache

	mu sync.Mutex
	// used holds the credentials of the resolved UserOwned scopes, by fingerprint.
	used map[string]extension.Secrets
}

type targetKey struct {
	scope   extension.Scope
	secrets [sha256.Size]byte
}

func newTargets(r extension.Resolver, shared *extension.RunCache) *targets {
	return &targets{resolver: r, shared: cmp.Or(shared, &extension.RunCache{}), used: map[string]extension.Secrets{}}
}

// resolve sets a destination's target and configID. Failures are not cached, because the scope may be created
// later in the run.
func (t *targets) resolve(ctx context.Context, p *destination) error {
	for _, v := range p.secrets {
		redact.Add(ctx, v)
	}
	key := targetKey{scope: p.scope}
	if len(p.secrets) > 0 {
		b, err := json.Marshal(p.secrets) // Marshal sorts the keys.
		if err != nil {
			return err
		}
		key.secrets = sha256.Sum256(b)
	}
	target, err := extension.Once(ctx, &t.local, key, func() (extension.Target, error) {
		return t.resolver.Resolve(ctx, t.shared, p.scope, p.secrets)
	})
	if err != nil {
		return err
	}
	var configID string
	err = core.Wait(ctx, func(ctx context.Context) (err error) { // Every resource waits here while the target is disconnected.
		configID, err = extension.Once(ctx, &t.local, key, func() (string, error) { return target.ConfigID(ctx) })
		return err
	})
	if err != nil {
		return err
	}
	if want := p.scope.Fingerprint; want != "" && want != configID {
		// The credentials are for another cluster. A later request with the right ones can still succeed.
		return core.Errorf(extension.CodeWrongTarget, "the supplied kubeConfig points to another cluster (fingerprint %s) "+
			"than the scope (%s): supply the kubeConfig of the scope's cluster; neither cluster was changed", configID, want)
	}
	p.target, p.configID, p.namespace = target, configID, cmp.Or(p.namespace, target.DefaultNamespace())
	if p.scope.Type == template.ScopeUserOwned {
		t.mu.Lock()
		t.used[configID] = p.secrets
		t.mu.Unlock()
		p.scope.Fingerprint = configID
	}
	return nil
}
