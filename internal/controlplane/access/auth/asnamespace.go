package auth

import (
	"context"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// The stack of a DeploymentTemplate runs long after its request, and writes resources that the request does not name. It therefore
// runs as an identity of its own, which has the roles of the object's namespace and nothing of the controller that sent it.

const (
	// namespacePrefix begins the name of a namespace's identity. No caller can choose it, because it begins with [systemPrefix].
	namespacePrefix = systemPrefix + "radial:namespace:"
	typeStack       = "Microsoft.Resources/deploymentStacks"
)

// NamespaceIdentity returns the identity with which an operation acts for a namespace.
func NamespaceIdentity(n core.Namespace) Identity {
	return Identity{Name: namespacePrefix + n.String(), Method: MethodNamespace, external: true}
}

// NamespaceNamed returns the namespace whose identity has the given name, as it appears in systemData.
func NamespaceNamed(name string) (core.Namespace, bool) {
	text, ok := strings.CutPrefix(name, namespacePrefix)
	if !ok {
		return core.Namespace{}, false
	}
	n, err := core.ParseNamespace(text)
	return n, err == nil
}

// Namespace returns the namespace of a [NamespaceIdentity]. It reports false for any other identity, and for nil.
func (i *Identity) Namespace() (core.Namespace, bool) {
	if i == nil || i.Method != MethodNamespace {
		return core.Namespace{}, false
	}
	return NamespaceNamed(i.Name)
}

// CheckStackOwner returns an error unless the caller may send a stack with the given owner, which may be nil.
func (c *Caller) CheckStackOwner(ctx context.Context, id core.ID, owner *wire.Owner) error {
	w := controllerWrite{caller: c.Identity, decision: c.decision, id: id}
	switch {
	case c.decision.Clusters == nil && owner == nil:
		return nil
	case owner == nil:
		return w.forbidden("the body has no owner")
	case c.decision.Clusters != nil && !w.actsFor(core.Owner(*owner)):
		return w.forbidden("the body's owner is in cluster %s and namespace %q, which does not match the request", owner.Cluster, owner.Namespace)
	case c.decision.Clusters != nil:
		return nil
	}
	return c.authorizer.checkOwner(ctx, c.Identity, id, owner)
}

// As returns the context of a request that goes on with another identity. Its decisions are still audited under the sender.
func (c *Caller) As(ctx context.Context, identity Identity) context.Context {
	other := *c
	other.Identity, other.decision = identity, Decision{}
	return context.WithValue(ctx, callerKey{}, &other)
}

// decideAsNamespace decides an access by a [NamespaceIdentity], which is never root.
func (h *Authorizer) decideAsNamespace(ctx context.Context, n core.Namespace, a Access) (Decision, error) {
	grants, err := h.opts.Assignments.Grants(ctx)
	if err == nil {
		err = h.checkAsNamespace(ctx, grants, n, a)
	}
	if core.IsCode(err, core.CodeForbidden) {
		return Decision{Scope: suggestedScope(a), Reason: core.AsError(err).Message}, nil
	}
	return Decision{Allowed: err == nil, Reason: "the permissions of namespace " + n.String()}, err
}

// checkAsNamespace lets a namespace read what its Recipes may read, and change what its roles cover. No role reaches the
// resources of another namespace's objects, and only one that could change an environment overrides its allowedNamespaces.
func (h *Authorizer) checkAsNamespace(ctx context.Context, grants *Grants, n core.Namespace, a Access) error {
	byRole, reads := grants.allowsNamespace(n, a), a.Verb == Read || a.Verb == Secrets
	denied := core.Errorf(core.CodeForbidden, "namespace %s has no role that may %s at %s. %s", n, a.Verb, displayID(a.ID), grantAdvice(n, a))
	switch {
	case a.Verb == Approve: // The role Owner includes this verb, but whoever writes a template is no second person.
		return core.Errorf(core.CodeForbidden, "namespace %s cannot approve plans: that needs a person with the role Approver", n)
	case !byRole && !reads:
		return denied
	case !a.ID.IsResource() && reads:
		return h.checkNamespaceRead(ctx, grants, n, a)
	case !a.ID.IsResource():
		return nil
	}
	r, _, err := h.opts.Store.Get(ctx, a.ID)
	switch {
	case core.IsCode(err, core.CodeNotFound) && byRole:
		return nil
	case core.IsCode(err, core.CodeNotFound): // Anybody could create the resource before it is read.
		return core.Errorf(core.CodeForbidden, "%s does not exist, or %s", a.ID, denied.Message)
	case err != nil:
		return err
	case core.IsEnvironment(r.ID.Type()) && grants.allowsNamespace(n, Access{Govern, a.ID}):
		return nil
	case reads:
		return h.checkNamespaceUse(ctx, grants, n, a, r)
	case !r.Owner.IsZero() && !n.Contains(r.Owner.ClusterNamespace()):
		return core.Errorf(core.CodeForbidden, "%s belongs to an object of another namespace: choose another name", a.ID)
	}
	return nil
}

// checkInheritedEnvironment refuses a namespace the environment that a resource would get from its application, if the
// namespace could not name that environment itself.
func (h *Authorizer) checkInheritedEnvironment(ctx context.Context, identity Identity, properties map[string]any) error {
	id := idProperty(properties, "application")
	if _, ok := identity.Namespace(); !ok || id.IsZero() || !idProperty(properties, "environment").IsZero() {
		return nil
	}
	app, _, err := h.opts.Store.Get(ctx, h.effectiveAccess(Access{Read, id}).ID)
	if core.IsCode(err, core.CodeNotFound) || err == nil && app.Environment.IsZero() {
		return nil
	} else if err != nil {
		return err
	}
	return h.checkLinks(ctx, identity, id, map[string]any{"environment": app.Environment.String()})
}
