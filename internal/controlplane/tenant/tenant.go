// Package tenant determines which tenant a write is charged to wherever the server shares capacity among its
// users: workers, the store and the audit log. A tenant is a namespace or a caller. It is never a resource
// group, because a user can create any number of those. The name of a tenant grants no permissions.
package tenant

import (
	"context"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// Anonymous is the tenant of writes without an owner and without an
// authenticated caller: those of developer mode and of the server itself.
const Anonymous = "anonymous"

type (
	callerKey    struct{}
	operationKey struct{}
)

// Of returns the tenant of a write whose owner is in the given namespace. A write by an operation is charged to
// that operation's tenant. Any other is charged to the owner's namespace or, if the owner is zero, to the
// caller.
func Of(ctx context.Context, owner core.Namespace) string {
	if name, _ := ctx.Value(operationKey{}).(string); name != "" {
		return name
	}
	if !owner.IsZero() {
		return "namespace:" + owner.Cluster + "/" + owner.Name
	}
	if user, ok := ctx.Value(callerKey{}).(string); ok {
		return ofCaller(user)
	}
	return Anonymous
}

// ofCaller returns the tenant of an authenticated user name. All ServiceAccounts of a namespace are one tenant,
// because a user can create any number of them.
func ofCaller(user string) string {
	if account, ok := strings.CutPrefix(user, "system:serviceaccount:"); ok {
		namespace, _, _ := strings.Cut(account, ":")
		return "serviceaccounts:" + namespace
	}
	return "user:" + user
}

// WithCaller returns the context of a request by an authenticated user.
func WithCaller(ctx context.Context, user string) context.Context {
	return context.WithValue(ctx, callerKey{}, user)
}

// WithOperation returns the context in which an operation runs.
func WithOperation(ctx context.Context, op core.Operation) context.Context {
	return context.WithValue(ctx, operationKey{}, op.Tenant)
}
