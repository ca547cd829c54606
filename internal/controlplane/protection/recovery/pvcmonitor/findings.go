package pvcmonitor

import (
	"context"
	"maps"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/cluster"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/controlplane/view/finding"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/deletedclaim"
)

// Findings implements [finding.Source].List. It reads the clusters, so that a command finds a claim that was deleted a moment ago.
func (s *Service) Findings(ctx context.Context, q finding.Query) (all []arm.Finding, _ error) {
	records, err := s.Records.All.Get(ctx)
	if err != nil {
		return nil, err
	}
	covered, err := s.coveredBy(ctx, q, records)
	if err != nil {
		return nil, err
	}
	claims, failed := s.listClaims(ctx, namespacesToList(q, records, covered))

	// A claim only suggests a resource. Its inventory and its pods decide.
	suspects, matcher := map[string]string{}, record.NewMatcher(records)
	for uid, at := range claims {
		if r := matcher.Candidate(uid, at); r != nil && !covered[r.Resource.ID.Key()].ID.IsZero() {
			suspects[r.Resource.ID.Key()] = at.Cluster
		}
	}
	for key, clusterName := range suspects {
		found, err := s.inspect(ctx, covered[key])
		switch {
		case core.IsCode(err, core.CodeTarget):
			failed[clusterName] = err
		case err != nil:
			return all, err
		case len(found.claims) > 0:
			all = append(all, found.findingOf(covered[key]))
		}
	}
	return all, failed.OrNil()
}

func subjectOf(r core.Resource) arm.Subject {
	subject := finding.SubjectOf(r)
	subject.Environment = deployment.EnvironmentOf(r).String() // The row of a stack does not have it.
	return subject
}

func (d deleted) findingOf(r core.Resource) arm.Finding {
	first := d.claims[0]
	f := arm.Finding{
		Subject: subjectOf(r), Reason: radapp.ConditionPVCTerminating, Severity: arm.SeverityWarning,
		Summary: deletedclaim.Summarize(d.claims), NextStep: first.NextStep(r.ID), Command: first.Command(r.ID), Entry: d.entry,
	}
	if r.Owner.IsZero() {
		f.Subject.Namespace = first.Namespace
	}
	return f
}

// coveredBy returns the readable resources and stacks that have a record and that a query covers, by the keys of their ids.
func (s *Service) coveredBy(ctx context.Context, q finding.Query, records map[string]*record.Record) (map[string]core.Resource, error) {
	covered, reads := map[string]core.Resource{}, auth.Viewer(ctx)
	for _, r := range records {
		id := r.Resource.ID
		if _, known := covered[id.Key()]; known || !q.MayCover(id) || q.IsElsewhere(id) || !reads(id) {
			continue
		}
		stored, err := s.Records.Resource(ctx, id)
		if err != nil {
			return nil, err
		}
		if !stored.ID.IsZero() && q.Covers(subjectOf(stored)) {
			covered[id.Key()] = stored
		}
	}
	return covered, nil
}

// namespacesToList returns where some resources have data. For a query that selects all, it names whole clusters, which saves requests.
func namespacesToList(q finding.Query, records map[string]*record.Record, covered map[string]core.Resource) []record.NamespaceID {
	all := map[record.NamespaceID]bool{}
	for _, r := range records {
		if _, isCovered := covered[r.Resource.ID.Key()]; !isCovered {
			continue
		}
		for _, at := range r.Namespaces {
			if q.SelectsAll() {
				at.Namespace = ""
			}
			all[at.NamespaceID] = true
		}
	}
	return slices.Collect(maps.Keys(all))
}

// listClaims returns the deleted claims of some namespaces by their UIDs. It asks a cluster no further once that has failed.
func (s *Service) listClaims(ctx context.Context, namespaces []record.NamespaceID) (map[string]record.Ref, finding.ClusterErrors) {
	all, failed := map[string]record.Ref{}, finding.ClusterErrors{}
	clusters := cluster.NewConnections(s.Resolver)
	for _, at := range namespaces {
		if failed[at.Cluster] != nil {
			continue
		}
		claims, err := deletedClaimsIn(ctx, clusters, at)
		if err != nil {
			failed[at.Cluster] = err
		}
		maps.Copy(all, claims)
	}
	return all, failed
}

func deletedClaimsIn(ctx context.Context, clusters *cluster.Connections, at record.NamespaceID) (map[string]record.Ref, error) {
	ctx, cancel := context.WithTimeout(ctx, finding.RequestTimeout)
	defer cancel()
	c, err := clusters.Get(ctx, at.Cluster)
	if err != nil {
		return nil, err
	}
	claims, _, err := c.ListTerminating(ctx, at.Namespace)
	return claims, err
}
