// Package tenant determines which tenant a write is charged to wherever the server shares capacity among its
// users: workers, the store and the audit log. A tenant is a namespace or a caller. It is never a resource
// group, because a user can create any number of those. The name of a tenant grants no permissions.
package tenant

import (
	"cmp"
	"context"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/share"
)

// Anonymous is the tenant of writes without an owner and without an
// authenticated caller: those of developer mode and of the server itself.
const Anonymous = share.Anonymous

type operationKey struct{}

// Of returns the tenant of a write whose owner is in the given namespace. A write by an operation is charged to
// that operation's tenant. Any other is charged to the owner's namespace or, if the owner is zero, to the
// caller.
func Of(ctx context.Context, owner core.Namespace) string {
	if name, _ := ctx.Value(operationKey{}).(string); name != "" {
		return name
	}
	if !owner.IsZero() {
		return share.Namespace(owner)
	}
	return cmp.Or(share.TenantOf(ctx), Anonymous)
}

// WithCaller returns the context of a request by an authenticated user.
func WithCaller(ctx context.Context, user string) context.Context {
	return share.WithTenant(ctx, share.Caller(user))
}

// WithOperation returns the context in which an operation runs.
func WithOperation(ctx context.Context, op core.Operation) context.Context {
	if op.Tenant != "" {
		ctx = share.WithTenant(ctx, op.Tenant)
	}
	return context.WithValue(ctx, operationKey{}, op.Tenant)
}
