package missing

import (
	"cmp"
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/cluster"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/volumeexpiry"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/volumeprotection"
	"github.com/radial-project/radial/internal/controlplane/view/finding"
	"github.com/radial-project/radial/internal/core"
)

// Findings implements [finding.Source].List for the resources that lack their server or their PVC.
func (s *Service) Findings(ctx context.Context, q finding.Query) (all []arm.Finding, _ error) {
	records, err := s.newestRecords(ctx, q)
	if err != nil {
		return nil, err
	}

	clusters, failed := cluster.NewConnections(s.Resolver), finding.ClusterErrors{}
	listed := namespaces{clusters, clusters.NewSurvey(core.ID{})}
	for _, r := range records {
		stored, live, err := s.Store.Get(ctx, r.Resource.ID)
		if record.IgnoreNotFound(err) != nil {
			return all, err
		}
		isIdle := r.Resource.Is(stored) && live == nil // An operation may be replacing what is missing.
		hasFailed := slices.ContainsFunc(r.ClusterNames(), func(name string) bool { return failed[name] != nil })
		if !isIdle || hasFailed || !q.Covers(finding.SubjectOf(stored)) {
			continue
		}

		lacks, name, err := listed.lackPartOf(ctx, r)
		if err != nil {
			failed[name] = err
		}
		if !lacks {
			continue
		}

		found, err := s.describe(ctx, stored)
		switch {
		case core.IsCode(err, core.CodeTarget):
			failed[name] = err
		case err != nil:
			return all, err
		case found.Reason != "":
			all = append(all, found)
		}
	}
	return all, failed.OrNil()
}

// newestRecords returns the newest record of each readable resource that a query may cover, in the order of their ids.
func (s *Service) newestRecords(ctx context.Context, q finding.Query) (all []*record.Record, _ error) {
	records, err := s.Records.All.Get(ctx)
	reads := auth.Viewer(ctx)
	for _, r := range records {
		if id := r.Resource.ID; q.MayCover(id) && !q.IsElsewhere(id) && !deployment.IsStack(id) && reads(id) {
			all = append(all, r)
		}
	}

	slices.SortFunc(all, func(a, b *record.Record) int {
		return cmp.Or(cmp.Compare(a.Resource.ID.Key(), b.Resource.ID.Key()), b.Written.Compare(a.Written))
	})
	return slices.CompactFunc(all, func(a, b *record.Record) bool { return a.Resource.ID.Equal(b.Resource.ID) }), err
}

// namespaces lists each namespace once, so that a database which lacks nothing costs no request of its own.
type namespaces struct {
	clusters *cluster.Connections
	survey   *cluster.Survey
}

// lackPartOf reports whether a StatefulSet or a PVC of a record is missing. inCluster is where it is missing, or which cluster has failed.
func (n namespaces) lackPartOf(ctx context.Context, r *record.Record) (lacks bool, inCluster string, _ error) {
	type part struct {
		resource schema.GroupVersionResource
		at       record.Ref
	}
	var parts []part
	for _, set := range r.Sets {
		parts = append(parts, part{cluster.SetResource, set.Ref})
	}
	for _, claim := range r.ExpectedClaims() {
		parts = append(parts, part{cluster.ClaimResource, claim})
	}

	for _, p := range parts {
		exists, err := n.have(ctx, p.resource, p.at)
		if err != nil {
			return false, p.at.Cluster, err
		}
		if !exists {
			return true, p.at.Cluster, nil
		}
	}
	return false, "", nil
}

// have reports whether an object exists, and is not being deleted.
func (n namespaces) have(ctx context.Context, resource schema.GroupVersionResource, at record.Ref) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, finding.RequestTimeout)
	defer cancel()
	if _, err := n.clusters.Get(ctx, at.Cluster); err != nil {
		return false, err
	}

	objects, err := n.survey.List(ctx, at.NamespaceID, resource)
	return slices.ContainsFunc(objects, func(u unstructured.Unstructured) bool {
		return u.GetName() == at.Name && u.GetDeletionTimestamp() == nil
	}), err
}

// describe says what a resource lacks. The reason of the result is empty if that is nothing, or if package pvcmonitor reports it.
func (s *Service) describe(ctx context.Context, r core.Resource) (none arm.Finding, _ error) {
	p, objects, err := s.findDatabases(ctx, r)
	objects = slices.DeleteFunc(objects, func(o Object) bool { return o.InUse })
	if len(objects) == 0 {
		return none, err
	}

	o := objects[max(slices.IndexFunc(objects, Object.HasLostClaim), 0)]
	f, err := s.factsOf(ctx, p, o)
	found := f.describe()
	found.Subject = finding.SubjectOf(r)
	found.Subject.Namespace = cmp.Or(r.Owner.Namespace, record.RefOf(o.ID).Namespace)
	return found, err
}

func (s *Service) factsOf(ctx context.Context, p *volumeprotection.Data, o Object) (facts, error) {
	f := facts{Object: o, resource: p.Resource.ID, retained: p.Resource.Tags[radapp.TagRetained] != ""}
	rights, err := s.Permissions.RightsOf(ctx, p.Clusters, o.From)
	if err != nil {
		return f, err
	}
	f.maySeeEntry = rights.Allows(auth.Read)

	settings, err := s.Records.SettingsFor(ctx, o.From)
	f.expires = volumeexpiry.PurgeTime(o.Kept, settings)
	return f, err
}
