package auth

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/application"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
)

// A controller acts for everybody who may write objects in its cluster. Its
// requests are therefore decided for the namespace of the object, never for the
// controller itself. A namespace may use the resources that its objects own, the
// resource groups that were made for it, the resources whose owners allow it, and
// whatever the roles assigned to it cover.

// askedFor reads for which namespace a controller sends a request. A controller of
// a release that does not say so is held to its cluster alone.
func askedFor(h http.Header) (core.Namespace, error) {
	text := h.Get(wire.HeaderOwnerNamespace)
	if text == "" {
		return core.Namespace{}, nil
	}
	n, err := core.ParseNamespace(text)
	if err != nil {
		return n, core.Errorf(core.CodeBadRequest, "the header %s cannot be read: %w", wire.HeaderOwnerNamespace, err)
	}
	return n, nil
}

// askers are the namespaces for which a decision that rests on the role Controller
// counts: the one that the request names, or any of the controller's clusters.
func askers(who Identity, d Decision) []core.Namespace {
	var all []core.Namespace
	for _, c := range d.Clusters {
		switch {
		case who.For.IsZero():
			all = append(all, core.Namespace{Cluster: c})
		case core.SameCluster(c, who.For.Cluster):
			return []core.Namespace{who.For}
		}
	}
	return all
}

// ofNamespace decides a read for the namespaces that a controller asks for. d is
// the decision that the role Controller alone gave.
func (h *Authorizer) ofNamespace(ctx context.Context, who Identity, a Access, d Decision) (Decision, error) {
	grants, err := h.o.Assignments.Grants(ctx)
	if err != nil {
		return Decision{}, err
	}
	reason := "the role Controller is for " + clusterList(d.Clusters) + ", and the request is for namespace " + who.For.String()
	for _, n := range askers(who, d) {
		err := h.readable(ctx, grants, n, a)
		switch core.CodeOf(err) {
		case "", core.CodeNotFound:
			d.notFound = err
			return d, nil
		case core.CodeForbidden:
			reason = core.AsError(err).Message
		default:
			return Decision{}, err
		}
	}
	return Decision{Scope: d.Scope, Reason: reason}, nil
}

func clusterList(clusters []string) string {
	if len(clusters) == 1 {
		return "cluster " + clusters[0]
	}
	return "clusters " + strings.Join(clusters, ", ")
}

// readable returns nil when a namespace may have an access, NotFound when it may
// learn that the resource does not exist, and Forbidden otherwise.
func (h *Authorizer) readable(ctx context.Context, grants *Grants, n core.Namespace, a Access) error {
	if !a.ID.IsResource() {
		if n.IsLocal() || len(a.ID.Scopes) == 0 || grants.toNamespace(n, a) {
			return nil
		}
		return notFor(n, a)
	}
	r, _, err := h.o.Store.Get(ctx, a.ID)
	switch {
	case core.IsCode(err, core.CodeNotFound) && !grants.mayConcern(n, a.ID):
		return notFor(n, a)
	case err != nil:
		return err
	case application.IsEnvironment(r.ID.Type()) && a.Verb == Read:
		return application.MayUse(r, n)
	case r.Admits(n):
		return nil
	case !r.Owner.IsZero() && a.Verb == Secrets:
		// No role opens these secrets to a namespace: the owning object decides.
		return core.Errorf(core.CodeForbidden, "%s belongs to an object of another namespace. "+
			"A Recipe allows namespaces of its own cluster in spec.allowedNamespaces", a.ID).WithTarget(a.ID.String())
	case grants.toNamespace(n, a):
		return nil
	case r.Owner.IsZero() && !Governs(r.ID.Type()):
		app, claims := r.Application, ownsApplication
		if application.IsApplication(r.ID.Type()) {
			app, claims = r.ID, mayJoin
		}
		mine, err := h.madeFor(ctx, n, r.ID.Scope(), r.Environment, app, claims)
		if err != nil || mine {
			return err
		}
	}
	return notFor(n, a)
}

// notFor refuses an access to a namespace, and names the grant that would allow it.
func notFor(n core.Namespace, a Access) error {
	if n.Name == "" {
		return core.Errorf(core.CodeForbidden, "%s belongs to no object of cluster %s", shown(a.ID), n.Cluster).WithTarget(a.ID.String())
	}
	return core.Errorf(core.CodeForbidden, "%s does not belong to namespace %s. %s", shown(a.ID), n, grantAdvice(n, a)).
		WithTarget(a.ID.String())
}

// grantAdvice is a sentence with the command that gives a namespace an access.
func grantAdvice(n core.Namespace, a Access) string {
	return fmt.Sprintf("An Owner can allow it with `radial role assign namespace:%s %s --scope %s`", n, Least(a.Verb), shown(a.ID.Scope()))
}

// madeFor reports whether a resource group was made for a namespace. The group must
// have the name that the controller derives from cluster, environment and
// application, and the namespace must have a claim to it. A group without
// an application is made for the first namespace that asks.
func (h *Authorizer) madeFor(ctx context.Context, n core.Namespace, group, environment, app core.ID, claims claim) (bool, error) {
	if environment.IsZero() || app.IsZero() || !app.Scope().Equal(group) ||
		!group.Equal(core.GroupID(core.ImplicitGroup(n.Cluster, environment.Name(), app.Name()))) {
		return false, nil
	}
	if n.Name == "" {
		return true, nil
	}
	r, _, err := h.o.Store.Get(ctx, app)
	if !core.IsCode(err, core.CodeNotFound) {
		return err == nil && claims(r, n), err
	}
	stored, _, err := h.o.Store.Get(ctx, group)
	switch {
	case core.IsCode(err, core.CodeNotFound):
		return true, nil
	case err != nil || !stored.Implicit && !strings.EqualFold(app.Name(), n.Name):
		return false, err
	}
	// An application of the other type can have the same name, and so the same group.
	for _, t := range []string{application.TypeApplication, application.TypeApplicationNext} {
		page, err := h.o.Store.List(ctx, store.Query{Scope: group, Type: t, Limit: 100})
		// Applications beyond the first page are not checked, so they count as foreign.
		if err != nil || page.Next != "" || slices.ContainsFunc(page.Resources, func(r core.Resource) bool { return !claims(r, n) }) {
			return false, err
		}
	}
	return true, nil
}

// claim reports whether an application counts as that of a namespace.
type claim func(app core.Resource, n core.Namespace) bool

// mayJoin is the claim that lets a namespace add resources to an application: it is
// called like the namespace, or deploys into it. Nobody can therefore keep a
// namespace out of its default application by naming that first.
func mayJoin(app core.Resource, n core.Namespace) bool {
	return strings.EqualFold(app.ID.Name(), n.Name) || deploysInto(app, n)
}

// ownsApplication is the claim that opens the application's resources without an
// owner. It takes both conditions, because a stranger can bring about either one.
func ownsApplication(app core.Resource, n core.Namespace) bool {
	return strings.EqualFold(app.ID.Name(), n.Name) && deploysInto(app, n)
}

// deploysInto reports whether an application names a namespace as its own or, if it
// names none, is called like the namespace.
func deploysInto(app core.Resource, n core.Namespace) bool {
	var properties map[string]any
	if json.Unmarshal(app.Properties, &properties) != nil {
		return false
	}
	return strings.EqualFold(cmp.Or(recipe.NamespaceOf(properties), app.ID.Name()), n.Name)
}

// mayConcern reports, from the id alone, whether a resource could be one that a
// namespace may read. It decides for resources that do not exist, and spares the
// change stream a read for most changes. Every id may concern the local cluster,
// because the names of its groups have no prefix.
func (g *Grants) mayConcern(n core.Namespace, id core.ID) bool {
	return n.IsLocal() || application.IsEnvironment(id.Type()) ||
		core.HasClusterPrefix(id.Group(), n.Cluster) || g.toNamespace(n, Access{Read, id})
}

// toNamespace reports whether a role that is assigned to a namespace allows an
// access.
func (g *Grants) toNamespace(n core.Namespace, a Access) bool {
	id := a.ID.Key()
	return slices.ContainsFunc(g.namespaces, func(as namespaceGrant) bool {
		return n.Contains(as.namespace) && as.Role.Allows(a.Verb) && above(as.scope, id)
	})
}
