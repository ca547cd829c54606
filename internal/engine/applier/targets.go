package applier

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// KubeConfigEntry is the key of cluster credentials in an import's configuration and secrets.
const KubeConfigEntry = "kubeConfig"

// Destination describes where the resources of an import are deployed.
type Destination struct {
	mu      sync.Mutex // guards scope and config after the target is resolved
	Scope   extension.Scope
	secrets extension.Secrets
	// config is the import's configuration without its scope and secrets.
	config map[string]any
	// Namespace is used if neither the object nor the import specifies one. It comes from the request or the
	// target.
	Namespace string
	// Target and configID are set by [Run.Resolve].
	Target   extension.Target
	ConfigID string
}

// ResultScope returns the destination's scope in the form used in results.
func (p *Destination) ResultScope() *Scope {
	s, _ := p.Snapshot()
	return toResultScope(s)
}

func toResultScope(s extension.Scope) *Scope {
	if s.Type == "" {
		cluster := s.Cluster
		if cluster == "" && strings.EqualFold(s.Extension, ProviderKubernetes) {
			cluster = core.LocalCluster
		}
		return &Scope{Type: "Cluster", ID: cluster}
	}
	return &Scope{Type: s.Type, ID: s.ID, Fingerprint: s.Fingerprint}
}

// Import is the evaluated import of an extension, which says where its resources go.
type Import struct {
	Alias, Provider, Version string
	// Scope is nil if the import has none.
	Scope *extension.DeclaredScope
	// Config is the whole configuration, and Secure names its secret entries.
	Config map[string]any
	Secure []string
	// Errorf returns an error that says where the import is declared.
	Errorf func(format string, args ...any) *core.Error
}

// recordedDestination resolves the destination of a resource as a result has described it.
func (r *Run) recordedDestination(ctx context.Context, a Affected) (*Destination, error) {
	var scope *extension.DeclaredScope
	if s := a.Scope; s != nil && slices.Contains([]string{extension.ScopeCloud, extension.ScopeRadial, extension.ScopeUserOwned}, s.Type) {
		scope = &extension.DeclaredScope{Type: s.Type, ID: s.ID, Fingerprint: s.Fingerprint}
		for name, v := range a.Config {
			if strings.EqualFold(name, "credentialType") {
				scope.CredentialType, _ = v.(string)
			}
		}
	}

	p, err := r.NewDestination(Import{
		Alias: a.Extension, Provider: a.Extension, Version: a.Version, Scope: scope, Config: a.Config,
		Errorf: func(format string, args ...any) *core.Error {
			return core.Errorf(core.CodeInvalidTemplate, format, args...)
		},
	})
	if err != nil {
		return nil, err
	}
	return p, r.Resolve(ctx, p)
}

// storedDestination resolves the destination of an inventory entry. The entries of one scope share the outcome, so that a cluster
// that does not respond times out only once.
func (r *Run) storedDestination(ctx context.Context, h Handle) (*Destination, error) {
	if h.InControlPlane() {
		p, _, err := r.Locate(ctx, r.api, h.Ref.ID.String())
		return p, err
	}

	return r.ResolveOnce(ctx, h.Scope, func(ctx context.Context) (*Destination, error) {
		p := &Destination{Scope: h.Scope}
		switch {
		case h.Scope.Type == extension.ScopeUserOwned:
			p.secrets, _ = suppliedCredentials(r.req.Secrets, h.Scope.Fingerprint) // The resolver reports missing credentials.
		case !strings.EqualFold(h.Scope.Extension, ProviderKubernetes):
			p.secrets = r.req.secretsFor(h.Scope.Extension)
		}
		return p, r.Resolve(ctx, p)
	})
}

// ResolveOnce returns the outcome of the first call of resolve for a comparable key, even if that has failed.
func (r *Run) ResolveOnce(ctx context.Context, key any, resolve func(context.Context) (*Destination, error)) (*Destination, error) {
	type outcome struct {
		p   *Destination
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

// NewDestination builds the destination of an import, which has no target before [Run.Resolve].
func (r *Run) NewDestination(x Import) (_ *Destination, err error) {
	q, scope := &r.req, x.Scope
	kube := strings.EqualFold(x.Provider, ProviderKubernetes)
	p := &Destination{config: map[string]any{}, secrets: extension.Secrets{}}
	if kube && scope == nil {
		p.Scope, p.Namespace = q.Base, q.Base.Namespace
	}

	p.Scope.Extension, p.Scope.Version = x.Provider, x.Version
	if scope != nil {
		p.Scope.Type = scope.Type
		p.Scope.ID = scope.ID
		p.Scope.Cluster = ""
		p.Scope.Fingerprint = scope.Fingerprint
		if scope.Type == extension.ScopeUserOwned {
			if scope.KubeConfig != "" {
				p.secrets[KubeConfigEntry] = scope.KubeConfig
			} else if p.secrets, err = suppliedCredentials(q.Secrets, scope.Fingerprint); err != nil {
				return nil, err
			}
		}
		if scope.Type == extension.ScopeCloud {
			p.Scope.Environment = r.environmentFor(scope.ID)
		}
		if strings.EqualFold(scope.CredentialType, "User") {
			p.Scope.CredentialType = "User"
		}
	}

	if err := p.configure(q, x); err != nil {
		return nil, err
	}
	return p, nil
}

// configure splits an import's configuration into the destination's scope, config and secrets.
func (p *Destination) configure(q *Settings, x Import) error {
	kube := strings.EqualFold(x.Provider, ProviderKubernetes)
	rest := map[string]any{}
	for name, v := range x.Config {
		text, isText := v.(string)
		if v == nil || (isText && text == "") {
			continue
		}
		switch lower := strings.ToLower(name); {
		case lower == "scope", lower == "clustertype", lower == "managedclusterid", lower == "kubeconfig" && x.Scope != nil:
			continue
		case slices.ContainsFunc(x.Secure, func(secure string) bool { return strings.EqualFold(secure, name) }):
			p.secrets[name] = v
			continue
		case lower == "namespace" && kube:
			if !isText {
				return x.Errorf("the namespace of import %q must be a string", x.Alias)
			}
			p.Scope.Namespace = text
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
			if _, set := x.Config[name]; !set {
				p.secrets[name] = v
			}
		}
	}

	if len(rest) > 0 {
		b, err := json.Marshal(rest)
		if err != nil {
			return x.Errorf("invalid configuration of import %q: %v", x.Alias, err)
		}
		p.Scope.Config = string(b)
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
func (s *Settings) secretsFor(name string) extension.Secrets {
	for k, v := range s.Secrets {
		if k != "" && strings.EqualFold(k, name) {
			return v
		}
	}
	return nil
}

// DropSecretConfig removes from the stored configuration the entries that the target declares secret, even if
// the template does not.
func (p *Destination) DropSecretConfig(pointers []string) {
	if len(pointers) == 0 {
		return
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	rest := map[string]any{}
	if p.Scope.Config == "" || document.Unmarshal([]byte(p.Scope.Config), &rest) != nil {
		return
	}

	rest = OmitPaths(rest, pointers...)
	p.config, p.Scope.Config = OmitPaths(p.config, pointers...), ""
	if len(rest) > 0 {
		p.Scope.Config = string(jsonvalue.MustEncode(rest))
	}
}

// Snapshot returns the scope to store and the configuration to report.
func (p *Destination) Snapshot() (extension.Scope, map[string]any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.Scope, p.config
}

// Locate returns the destination and the recorded ID of a resource that is named by its public ID, without an import. api is the
// control plane, and may be nil.
func (r *Run) Locate(ctx context.Context, api extension.ResourceAPI, publicID string) (*Destination, core.ID, error) {
	id, err := r.cloud.ParseID(publicID)
	switch {
	case err != nil:
		return nil, id, err
	case r.cloud.Has(publicID):
		p, err := r.CloudDestination(ctx)
		return p, id, err
	case api == nil:
		return nil, id, NoControlPlaneError(publicID)
	}
	return &Destination{Target: extension.ControlPlane{API: api}}, id, nil
}

// CloudDestination resolves the cloud with the identity of the run's environment.
func (r *Run) CloudDestination(ctx context.Context) (*Destination, error) {
	scope, err := r.cloud.Scope(r.req.Environment)
	if err != nil {
		return nil, err
	}

	scope.Config = r.req.CloudConfig
	p := &Destination{Scope: scope}
	return p, r.Resolve(ctx, p)
}

// await returns the outcome of an operation of the destination's target. If that has not finished, it leaves to wait whether
// and how to block. Without wait, it blocks.
func (p *Destination) await(
	ctx context.Context, ref extension.Ref, pending extension.Pending, wait func(block func() error) error,
) (extension.State, error) {
	s, err := p.Target.AwaitOperation(ctx, ref, pending, wait == nil)
	if wait != nil && errors.Is(err, pending) {
		err = wait(func() (err error) {
			s, err = p.Target.AwaitOperation(ctx, ref, pending, true)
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

// Resolve sets a destination's target and configID. Failures are not cached, because the scope may be created
// later in the run.
func (r *Run) Resolve(ctx context.Context, p *Destination) error {
	t := r.targets
	for _, v := range p.secrets {
		redact.Add(ctx, v)
	}

	key := targetKey{scope: p.Scope}
	if len(p.secrets) > 0 {
		b, err := json.Marshal(p.secrets) // Marshal sorts the keys.
		if err != nil {
			return err
		}
		key.secrets = sha256.Sum256(b)
	}

	target, err := extension.Once(ctx, &t.local, key, func() (extension.Target, error) {
		return t.resolver.Resolve(ctx, t.shared, p.Scope, p.secrets)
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

	if want := p.Scope.Fingerprint; want != "" && want != configID {
		// The credentials are for another cluster. A later request with the right ones can still succeed.
		return core.Errorf(extension.CodeWrongTarget, "the supplied kubeConfig points to another cluster (fingerprint %s) "+
			"than the scope (%s): supply the kubeConfig of the scope's cluster; neither cluster was changed", configID, want)
	}

	p.Target = target
	p.ConfigID = configID
	p.Namespace = cmp.Or(p.Namespace, target.DefaultNamespace())
	if p.Scope.Type == extension.ScopeUserOwned {
		t.mu.Lock()
		t.used[configID] = p.secrets
		t.mu.Unlock()
		p.Scope.Fingerprint = configID
	}
	return nil
}

// NoControlPlaneError returns the error for a resource of the control plane in a run that has none.
func NoControlPlaneError(what string) error {
	return core.Errorf(core.CodeInvalidTemplate,
		"%s: no control plane is available, so templates can only use resources from imports such as Kubernetes", what)
}

// environmentFor returns the environment with whose identity a cluster in the cloud is reached, or "". A stack removes its objects
// with the identity that created them, even after it has moved to another environment.
func (r *Run) environmentFor(cluster string) string {
	q := &r.req
	for i := 0; i < len(q.Previous) && r.prunes; i++ {
		if !bytes.Contains(q.Previous[i].Handle, []byte(`"environment"`)) { // This spares decoding a journal without one.
			continue
		}
		if h, err := ReadHandle(q.Previous[i]); err == nil && h.Scope.Environment != "" && strings.EqualFold(h.Scope.ID, cluster) {
			return h.Scope.Environment
		}
	}

	if q.Environment.IsZero() {
		return ""
	}
	return q.Environment.String()
}
