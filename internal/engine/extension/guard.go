package extension

import (
	"cmp"
	"context"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// Guard decides which objects of a cluster one run may use with the server's
// credentials. A nil Guard allows nothing. Implementations are comparable, as a
// [Scope] is, and are safe for concurrent use.
type Guard interface {
	// Check returns an error of core.CodeForbidden for an access that is refused.
	// A target calls it before it touches an object, and again with the live object
	// before it returns or changes one.
	Check(ctx context.Context, a Access) error
}

// Access describes one use of an object of a cluster.
type Access struct {
	Cluster string
	// Group and Kind are spelled as the cluster spells them.
	Group, Kind string
	// Namespace is "" for a cluster-scoped kind.
	Namespace, Name string
	// Write is false for a read, and true for an apply, a dry run or a deletion.
	Write bool
	// Object is the desired or the live object, nil when only its name is known.
	Object map[string]any
	// Foreign is true if Object is a live object that Radial did not create.
	Foreign bool
	// Lookup reads the metadata of an object of the core API group in the same
	// cluster. It returns nil if there is none, or if the server may not read it.
	Lookup func(ctx context.Context, resource, namespace, name string) (*Metadata, error)
}

// Metadata is the part of an object's metadata that a [Guard] needs.
type Metadata struct{ Labels, Annotations map[string]string }

// Unrestricted is the guard of root, and of whoever uses their own credentials. It allows everything.
var Unrestricted Guard = unrestricted{}

type unrestricted struct{}

func (unrestricted) Check(context.Context, Access) error { return nil }

// Refuse returns a guard that refuses every access with err.
func Refuse(err error) Guard { return &refusal{err} }

type refusal struct{ err error }

func (r *refusal) Check(context.Context, Access) error { return r.err }

var noGuard = Refuse(core.Errorf(core.CodeForbidden, "the run has no authority in clusters"))

// Check checks an access with g. A nil guard refuses it.
func Check(ctx context.Context, g Guard, a Access) error { return cmp.Or(g, noGuard).Check(ctx, a) }

// IsCluster reports whether the scope is that of a Kubernetes cluster.
func (s Scope) IsCluster() bool {
	return s.Extension == "" || strings.EqualFold(s.Extension, "Kubernetes")
}

// WithGuard returns the scope with a guard, if it is that of a cluster. A nil guard allows nothing.
func (s Scope) WithGuard(g Guard) Scope {
	if s.IsCluster() {
		s.Guard = cmp.Or(g, noGuard)
	}
	return s
}

// NoResolverError returns the error for a scope in a run that has no resolver.
func NoResolverError(s Scope) error {
	return core.Errorf(core.CodeTarget, "cannot use the extension %s: this run has no clusters or extensions", s.Extension)
}

// WithGuard returns a resolver whose Kubernetes targets check every access with g, in place of any guard that a scope has.
func WithGuard(r Resolver, g Guard) Resolver { return withGuard{r, g} }

type withGuard struct {
	resolver Resolver
	guard    Guard
}

// Resolve implements [Resolver].
func (w withGuard) Resolve(ctx context.Context, cache *RunCache, s Scope, secrets Secrets) (Target, error) {
	if w.resolver == nil {
		return nil, NoResolverError(s)
	}
	return w.resolver.Resolve(ctx, cache, s.WithGuard(w.guard), secrets)
}

// WithHeldService returns a resolver whose Kubernetes targets hold the Service with a name, which may be empty.
func WithHeldService(r Resolver, name string) Resolver {
	if name == "" {
		return r
	}
	return withHeldService{r, name}
}

type withHeldService struct {
	resolver Resolver
	name     string
}

// Resolve implements [Resolver].
func (w withHeldService) Resolve(ctx context.Context, cache *RunCache, s Scope, secrets Secrets) (Target, error) {
	if s.IsCluster() {
		s.HeldService = w.name
	}
	return w.resolver.Resolve(ctx, cache, s, secrets)
}
