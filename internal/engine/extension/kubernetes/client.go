package kubernetes

import (
	"context"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// wrapper is a target that delegates to another.
type wrapper interface {
	Unwrap(context.Context) (extension.Target, error)
}

// Resolve returns the Target of a Kubernetes scope, without the wrappers that the resolver adds.
func Resolve(ctx context.Context, resolver extension.Resolver, scope extension.Scope) (*Target, error) {
	return ResolveIn(ctx, resolver, nil, scope)
}

// ResolveIn is [Resolve] for a run whose targets share a cache.
func ResolveIn(ctx context.Context, resolver extension.Resolver, cache *extension.RunCache, scope extension.Scope) (*Target, error) {
	return resolveAs[*Target](ctx, resolver, cache, scope)
}

func resolveAs[T any](
	ctx context.Context, resolver extension.Resolver, cache *extension.RunCache, scope extension.Scope,
) (none T, _ error) {
	target, err := resolver.Resolve(ctx, cache, scope, nil)
	for err == nil {
		switch t := target.(type) {
		case T:
			return t, nil
		case wrapper:
			target, err = t.Unwrap(ctx)
		default:
			err = core.Errorf(core.CodeTarget, "cluster %q does not provide the Kubernetes API", scope.Cluster)
		}
	}
	return none, err
}

// Client returns the cluster's client. It is not guarded, so the target must be unrestricted.
func (t *Target) Client() (dynamic.Interface, error) {
	if t.guard != extension.Unrestricted {
		return nil, core.Errorf(core.CodeForbidden, "cannot use all of cluster %q with the authority of a confined run", t.c.name)
	}
	return t.c.dynamic, nil
}

// ClientForSecret returns the cluster's client, provided that the guard allows writing the named Secret in the
// target's namespace. The client itself is not guarded.
func (t *Target) ClientForSecret(ctx context.Context, name string) (dynamic.Interface, error) {
	gvk, k, err := t.c.lookup(ctx, schema.GroupVersionKind{Version: "v1", Kind: "Secret"})
	if err != nil {
		return nil, err
	}
	o := &unstructured.Unstructured{}
	o.SetGroupVersionKind(gvk)
	o.SetNamespace(t.namespace)
	o.SetName(name)
	if err := t.authorize(ctx, t.newHandle(gvk, k, o), extension.Access{Write: true}); err != nil {
		return nil, err
	}
	return t.c.dynamic, nil
}
