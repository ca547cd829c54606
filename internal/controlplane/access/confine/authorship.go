package confine

import (
	"cmp"
	"context"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/application"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
)

// Record implements [resource.Options].Authorship for writes by the caller of an HTTP request. A write without
// a caller, such as a recipe's, is treated as a non-root write.
func (p *Policy) Record(ctx context.Context, c resource.Change) (resource.Authorship, error) {
	if caller := auth.From(ctx); caller != nil {
		return p.RecordAs(ctx, &caller.Identity, c)
	}
	return p.RecordAs(ctx, nil, c)
}

// RecordAs returns the authorship of a resource after a write by the given identity, which may be nil. It refuses a write
// that would give its author secrets of others.
func (p *Policy) RecordAs(ctx context.Context, identity *auth.Identity, c resource.Change) (resource.Authorship, error) {
	typ := c.Next.ID.Type()
	if team.IsType(typ) {
		return p.recordTeam(ctx, identity, c)
	}
	if !c.RunsRecipe && !core.IsEnvironment(typ) && !core.IsApplication(typ) && !application.IsRecipePack(typ) &&
		!recipeconfig.NamesSecrets(typ) {
		return resource.Authorship{}, nil
	}
	status, err := resource.ReadStatus(c.Stored)
	if err != nil {
		return resource.Authorship{}, err
	}
	next := resource.Authorship{Writers: resource.WritersOthers}
	root, stillRoot := false, c.Next.Owner.IsZero() && status.Authorship.Writers != resource.WritersOthers
	if identity != nil && (stillRoot || hasAuthors(typ)) {
		if root, err = p.May(ctx, *identity, rootAccess); err != nil {
			return next, err
		}
	}
	if root && stillRoot {
		next.Writers = resource.WritersRoot
	} else if hasAuthors(typ) {
		if next.Authors, err = p.authorsAfter(ctx, identity, root, c); err != nil {
			return next, err
		}
	}
	if core.IsEnvironment(typ) {
		next.Unapproved, err = p.unapprovedNamespaces(ctx, identity, c)
	}
	return next, err
}

// unapprovedNamespaces returns the namespaces of a changed environment that were added by a caller who does not
// govern the plane. A later write by root does not approve them, since root may only have meant to register a
// recipe.
func (p *Policy) unapprovedNamespaces(ctx context.Context, identity *auth.Identity, c resource.Change) ([]string, error) {
	named, approved, err := p.namespacesOf(ctx, c.Next)
	if err != nil {
		return nil, err
	}
	governsPlane := false
	if identity != nil {
		if governsPlane, err = p.May(ctx, *identity, planeAccess); err != nil {
			return nil, err
		}
	}
	if !governsPlane {
		_, approved, err = p.namespacesOf(ctx, c.Stored)
	}
	var entries []string
	for _, n := range without(named, approved) {
		entries = append(entries, entryOf(n))
	}
	return entries, err
}

// namespacesOf returns the namespaces that an environment names, its own first,
// and those of them that are approved.
func (p *Policy) namespacesOf(ctx context.Context, environment core.Resource) (named, approved []core.Namespace, err error) {
	env, err := recipe.ReadEnvironment(ctx, environment, recipe.NoPacks)
	if err != nil {
		return nil, nil, err
	}
	listed, err := application.ListedNamespaces(environment)
	if err != nil {
		return nil, nil, err
	}
	own := namespaceIn(cmp.Or(env.Cluster, p.Cluster), env.Namespace)
	named = parseEntries(append([]string{entryOf(own)}, listed...))
	status, err := resource.ReadStatus(environment)
	return named, without(named, parseEntries(status.Authorship.Unapproved)), err
}

// entryOf returns the stored form of a namespace, which also names the local cluster.
func entryOf(n core.Namespace) string { return n.Cluster + "/" + n.Name }

// parseEntries reads stored entries of the form cluster/namespace. Unlike [core.ParseNamespace] it refuses none,
// because an entry that was dropped from the unapproved ones would count as approved.
func parseEntries(entries []string) []core.Namespace {
	namespaces := make([]core.Namespace, len(entries))
	for i, entry := range entries {
		at := strings.LastIndex(entry, "/")
		namespaces[i] = core.Namespace{Cluster: entry[:max(at, 0)], Name: entry[at+1:]}
	}
	return namespaces
}
