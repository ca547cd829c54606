// Package tenant defines whom a write counts for wherever the server divides
// something among its users: workers, the store, the audit log. A tenant is a
// namespace or a caller. It is never a resource group, because groups are free
// to create. The name of a tenant grants no rights.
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

// Of returns the tenant of a write whose owner is in the given namespace. A write
// made by an operation counts for that operation's tenant. Any other counts for
// the owner's namespace or, if the owner is zero, for the caller.
func Of(ctx context.Context, owner core.Namespace) string {
	if name, _ := ctx.Value(operationKey{}).(string); name != "" {
		return name
	}
	if !owner.IsZero() {
		return "namespace:" + owner.Cluster + "/" + owner.Name
	}
	if user, ok := ctx.Value(callerKey{}).(string); ok {
		return OfCaller(user)
	}
	return Anonymous
}

// OfCaller returns the tenant of an authenticated user name. All ServiceAccounts
// of a namespace are one tenant, because they are free to create as well.
func OfCaller(user string) string {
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
