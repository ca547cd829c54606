package authority

import (
	"context"

	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
)

// None allows nothing.
var None Authority

// Own is the authority of a program that has its user's own credentials. It adds nothing to a scope, so the resolver of a server
// refuses it every object.
var Own = ForCaller(func(_ context.Context, s extension.Scope) (extension.Scope, error) { return s, nil })

// Admit returns a scope with the guard and the cloud identities that a caller has in it, or refuses it.
type Admit func(context.Context, extension.Scope) (extension.Scope, error)

// ForCaller returns the authority of a deployment or a stack, whose rights differ by scope. It has no settings.
func ForCaller(admit Admit) Authority { return Authority{admit: admit} }

// Resolver returns a resolver whose targets allow only what the authority allows. r may be nil.
func (a Authority) Resolver(r extension.Resolver) extension.Resolver { return resolver{a, r} }

type resolver struct {
	authority Authority
	next      extension.Resolver
}

// Resolve implements [extension.Resolver].
func (r resolver) Resolve(
	ctx context.Context, cache *extension.RunCache, s extension.Scope, secrets extension.Secrets,
) (_ extension.Target, err error) {
	switch a := r.authority; {
	case r.next == nil:
		return nil, extension.NoResolverError(s)
	case extension.IsControlPlane(s): // Its API authorizes each call.
	case a.admit == nil:
		s = cloudauth.Attach(s.WithGuard(a.guard), a.Clouds())
	default:
		if s, err = a.admit(ctx, s); err != nil {
			return nil, err
		}
	}
	return r.next.Resolve(ctx, cache, s, secrets)
}
