package undelete

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/cluster"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// CheckNamespaces refuses to bring data into a namespace that has been made anew, unless the caller could deploy there.
func (s *Service) CheckNamespaces(ctx context.Context, cs *cluster.Connections, r *record.Record) error {
	for _, at := range r.Namespaces {
		same, exists, err := cs.IsSame(ctx, at)
		switch caller := auth.From(ctx); {
		case err != nil:
			return err
		case !exists:
			return Refused("namespace %[1]s does not exist in cluster %[2]s: create it with `kubectl create namespace %[1]s`, or restore it",
				at.Namespace, at.Cluster)
		case same, caller == nil, s.Confine == nil:
			continue
		}
		governed := r.Environment.ID
		if governed.IsZero() {
			governed = r.Group.ID
		}
		guard, err := s.Confine.ForCaller(ctx, auth.From(ctx).Identity, governed)
		if err == nil && guard != extension.Unrestricted {
			err = cs.Open[at.Cluster].Target.CheckRead(ctx, guard, schema.GroupKind{Kind: record.ClaimKind}, at.Namespace, "")
		}
		if err != nil {
			return core.Errorf(core.CodeOf(err), "cannot undelete into namespace %s, which has been recreated: %w", at.Namespace, err)
		}
	}
	return nil
}

// Preview makes the checks of the operation beforehand. It returns the resource that has the record's id now, or zero.
func (s *Service) Preview(
	ctx context.Context, from *record.Record, named []string,
) (stored core.Resource, u admission.Undeletion, err error) {
	id := from.Resource.ID
	if stored, err = s.Records.Resource(ctx, id); err != nil {
		return stored, u, err
	}
	p := s.Protection.DataOf(stored, nil)
	if stored.ID.IsZero() {
		p.Resource = core.Resource{ID: id, Environment: from.Environment.ID}
	} else if now := deployment.EnvironmentOf(stored); !now.Equal(from.Environment.ID) {
		return stored, u, Refused("%s is now in another environment than its data was: delete it first", id.Name())
	} else if p.Outputs, err = s.Store.Outputs(ctx, id); err != nil {
		return stored, u, err
	}
	if from.Deferred != nil {
		if stored.State == core.StateSucceeded && !from.IsOfStack() {
			err = Refused("%s has other data now: revert the change that abandoned %s, or delete the resource first", id.Name(), from.Deferred)
		}
		return stored, admission.Undeletion{Record: from.Row.ID, Home: from.Home}, err
	}

	if err := p.Inspect(ctx); err != nil {
		return stored, u, err
	}
	e, err := planRequested(ctx, p, from, named)
	if err != nil {
		return stored, u, err
	}
	data, err := abandonment.Of(stored)
	if err != nil {
		return stored, u, err
	}
	awaited, err := p.Clusters.AwaitedVolumes(ctx, from)
	u = admission.Undeletion{Record: s.Records.Table.ID(from.Name), Changes: e.changes(), Awaited: len(awaited) > 0, Home: from.Home}
	u.Reverses = p.Settings.KeepsRemovedData() && data.IsReversedBy(from.MembersOf(e.returning), s.Now())
	for _, v := range e.returning {
		if slices.Contains(named, v.Name) || len(e.restarted) > 0 {
			u.Volumes = append(u.Volumes, core.KubernetesID(v.Cluster, "", "", "PersistentVolume", v.Name))
		}
		if slices.Contains(named, v.Name) && from.ClaimOf(v).CustomResource == "" {
			u.Claims = append(u.Claims, record.ClaimID(v.ClaimRef()))
		}
	}
	return stored, u, err
}
