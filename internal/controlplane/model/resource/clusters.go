package resource

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// This file decides the home of a resource that a member cluster requests through a template or through a recipe.

// Requester is a namespace for which a stack or a recipe writes resources. The zero value means any other writer.
type Requester struct {
	core.Namespace
	// Inventory is the stack or the resource whose outputs list those resources.
	Inventory core.ID
}

func (r Requester) isInMember(server string) bool {
	return r.Name != "" && !core.SameCluster(r.Cluster, server)
}

// chooseHome returns the home that a resource has after a write. The requester becomes its home if a Recipe there could use the
// environment too. A resource that has outputs keeps its place, because a move would lose its data.
func (w *write) chooseHome(ctx context.Context) (core.Namespace, error) {
	home := recipe.HomeOf(w.Stored)
	requester, environment := w.req.requester, w.subject.Placement.StoredEnvironment
	if w.Stored.ID.IsZero() && !w.Undeletion.Record.IsZero() {
		return w.Undeletion.Home, nil
	}
	if !requester.isInMember(w.p.Cluster) || environment.ID.IsZero() || w.p.Admits == nil {
		return home, nil
	}

	outputs, err := w.p.Store.Outputs(ctx, w.ID)
	if err != nil || slices.ContainsFunc(outputs, IsManaged) {
		return home, err
	}
	env, err := recipe.ReadEnvironment(ctx, environment, recipe.NoPacks)
	if err != nil || core.SameCluster(env.Cluster, requester.Cluster) || w.p.Admits(environment, requester.Namespace) != nil {
		return core.Namespace{}, nil // The run reports what is wrong with the environment.
	}

	if w.runsRecipe() {
		if tied, err := w.isTiedTo(ctx, core.ClusterFor("", env.Cluster, w.p.Cluster)); tied || err != nil {
			return core.Namespace{}, err
		}
	}
	return requester.Namespace, nil
}

// isTiedTo reports whether a resource must be made in a cluster, because something that it works with is there already: a resource that it
// refers to, a container of its template or, for a container, any resource of its template.
func (w *write) isTiedTo(ctx context.Context, cluster string) (bool, error) {
	siblings, err := w.p.Store.Outputs(ctx, w.req.requester.Inventory)
	if err != nil {
		return false, err
	}

	var peers []core.ID
	for _, edge := range w.Write.Edges {
		peers = append(peers, edge.To)
	}
	for _, o := range siblings {
		if o.ID.Plane == w.ID.Plane && (isContainer(o.ID) || isContainer(w.ID)) {
			peers = append(peers, w.p.CanonicalID(o.ID))
		}
	}

	isThere := func(o core.Output) bool {
		return o.Managed && strings.EqualFold(o.ID.Plane.Type, "kubernetes") && core.SameCluster(o.ID.Plane.Name, cluster)
	}
	for _, id := range peers {
		if outputs, err := w.p.Store.Outputs(ctx, id); err != nil || slices.ContainsFunc(outputs, isThere) {
			return err == nil, err
		}
	}
	return false, nil
}

func isContainer(id core.ID) bool { return strings.HasSuffix(lower(id.Type()), "/containers") }

func (w *write) recordHome() error {
	next := &w.Write.Resource
	if !w.runsRecipe() || w.subject.Home == recipe.HomeOf(*next) {
		return nil
	}

	status, err := ReadStatus(*next)
	if err != nil {
		return err
	}
	status.Home = w.subject.Home
	next.Status, err = status.Encode()
	return err
}

// misplacement returns the warning for a resource whose recipe runs in another cluster than its DeploymentTemplate is in, or "".
func (p *Provider) misplacement(r core.Resource, status Status) string {
	if p.NamespaceNamed == nil || status.Inputs == nil || !r.Owner.IsZero() {
		return ""
	}
	requester, byTemplate := p.NamespaceNamed(r.SystemData.LastModifiedBy)
	at, err := core.ParseNamespace(status.Inputs.Location)
	if !byTemplate || err != nil || core.SameCluster(at.Cluster, requester.Cluster) {
		return ""
	}
	return fmt.Sprintf("it is provisioned in cluster %q, so workloads beside its DeploymentTemplate in cluster %q may not reach it "+
		"(docs/guides/member-clusters.md)", at.Cluster, requester.Cluster)
}

// IsOrphan reports whether the owner of a resource or a stack is in a removed cluster. It can then neither request nor release it.
func (p *Provider) IsOrphan(ctx context.Context, r core.Resource) bool {
	return !r.Owner.IsZero() && p.ClusterRemoved != nil && p.ClusterRemoved(ctx, r.Owner.Cluster)
}
