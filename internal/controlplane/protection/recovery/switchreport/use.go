package switchreport

import (
	"cmp"
	"context"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/cluster"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/core"
)

// This file tells whether a workload has used the data of a Recipe. In doubt, one has.

// WasUnused reports whether no workload has used the data of a deleted resource.
func (s *Service) WasUnused(ctx context.Context, of record.Identity) (bool, error) {
	stored, err := s.RemovalTable.Get(ctx, removalName(of))
	return stored.Summary.Data.IsUnused(stored.Summary.Time), record.IgnoreNotFound(err)
}

// NoteUse tells the targets of the connections of a provisioned resource that they are used, and in whose place.
func (s *Service) NoteUse(ctx context.Context, user core.Resource) (failure error) {
	edges, _ := s.Provider.Outline(user)
	edges = slices.DeleteFunc(edges, func(e core.Edge) bool { return e.Kind != core.EdgeConnection })
	data, err := abandonment.Of(user)
	if err != nil {
		return err
	}
	switches := data.Switches()
	for _, target := range distinctTargets(edges) {
		e, names := abandonment.UserConnected{User: user.ID}, abandonment.ConnectionsTo(target, edges)
		for _, sw := range switches {
			if slices.Contains(names, sw.Connection) && !sw.From.Equal(target) {
				e.SwitchedFrom = append(e.SwitchedFrom, sw.From)
			}
		}

		err := s.apply(ctx, target, e)
		failure = cmp.Or(failure, record.IgnoreRace(err)) // A run of the target looks for its users itself.
	}
	return failure
}

// distinctTargets returns the target of each edge, without repetitions.
func distinctTargets(edges []core.Edge) (targets []core.ID) {
	seen := map[string]bool{}
	for _, e := range edges {
		if key := e.To.Key(); !seen[key] {
			seen[key] = true
			targets = append(targets, e.To)
		}
	}
	return targets
}

// takeBackUse tells the targets of a workload that is about to be deleted if it has never started.
func (s *Service) takeBackUse(ctx context.Context, user core.Resource) (failure error) {
	if user.Owner.Kind != "Deployment" {
		return nil
	}

	edges, _ := s.Provider.Outline(user)
	for _, target := range distinctTargets(edges) {
		err := s.applyFrom(ctx, target, func(_ core.Resource, data abandonment.State) abandonment.Event {
			return abandonment.UserDeleted{User: user.ID, NeverStarted: data.OnlyUser().Equal(user.ID) && s.OnlyUserNeverStarted(ctx, data)}
		})
		failure = cmp.Or(failure, record.IgnoreRace(err))
	}
	return failure
}

// OnlyUserNeverStarted reports whether young data has had one user: a Deployment whose first revision has no ready pod yet.
func (s *Service) OnlyUserNeverStarted(ctx context.Context, data abandonment.State) bool {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()

	user, _ := s.Records.Resource(ctx, data.OnlyUser())
	if user.Owner.Kind != "Deployment" || !data.IsNew(s.Now()) {
		return false
	}
	in, err := cluster.NewConnections(s.Resolver).Get(ctx, record.NamespaceOf(user.Owner).Cluster)
	if err != nil {
		return false
	}
	u, err := in.In(user.Owner.Namespace, cluster.DeployResource).Get(ctx, user.Owner.Name, metav1.GetOptions{})
	if err != nil || string(u.GetUID()) != user.Owner.UID {
		return false
	}

	ready, _, _ := unstructured.NestedInt64(u.Object, "status", "readyReplicas")
	conditions, _, _ := unstructured.NestedSlice(u.Object, "status", "conditions")
	stuck := slices.ContainsFunc(conditions, func(c any) bool {
		return slices.Contains([]string{"NewReplicaSetCreated", "ReplicaSetUpdated", "ProgressDeadlineExceeded"}, core.StringAt(c, "reason"))
	})
	return stuck && ready == 0 && u.GetAnnotations()["deployment.kubernetes.io/revision"] == "1"
}
