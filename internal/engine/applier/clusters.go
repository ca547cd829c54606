package applier

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
)

// This file decides about the objects of a cluster that was rebuilt or is stopped. One that only does not answer is neither.

// clusterOf returns the name of the cluster in which an object was created, or "".
func clusterOf(a Affected) string {
	if id, err := core.ParseID(a.Output); err == nil {
		return id.Plane.Name
	}
	if a.Scope.Type == "Cluster" {
		return a.Scope.ID
	}
	return ""
}

// wasRebuilt reports whether the other cluster to which the scope of an object now leads is known to have replaced the object's own. It
// has if it is registered under that one's name, if it has sent the request under that name, or if the owner has made both.
func (r *Run) wasRebuilt(m *removal) bool {
	if len(m.scopeLineage) > 0 {
		return r.previous[m.scopeLineage[0].Key()].Managed
	}
	scope, _ := m.dest.Snapshot()
	isRequesters := r.req.RequestedInBase && scope.Type == "" && m.cluster != "" && strings.EqualFold(scope.Cluster, m.cluster)
	return isRequesters || m.dest.Target.IsRegisteredAs(m.cluster)
}

// findStoppedClusters finds the unreachable objects whose cluster is among the removals and is stopped. They go with that cluster, or
// else get an error that says why not.
func (d *deleter) findStoppedClusters(ctx context.Context) {
	content := map[string][]*removal{}
	for _, m := range d.list {
		if len(m.scopeLineage) > 0 && core.IsCode(m.err, core.CodeTarget) {
			key := m.scopeLineage[0].Key()
			content[key] = append(content[key], m)
		}
	}

	for _, cluster := range d.list {
		objects := content[cluster.ref.ID.Key()]
		if len(objects) == 0 || cluster.keep != "" {
			continue
		}
		_, f, err := d.judge(ctx, cluster)
		if err != nil || !f.Stopped {
			continue
		}

		refusal := d.checkStopped(ctx, cluster, f.Candidate, objects)
		for _, m := range objects {
			m.err = refusal
		}
		if refusal == nil {
			for _, m := range slices.Concat(objects, d.childrenOf(cluster)) {
				m.stopped = cluster
			}
		}
	}
}

// childrenOf returns a cluster's children, such as its node pools, which cannot be deleted on their own while it is stopped.
func (d *deleter) childrenOf(cluster *removal) []*removal {
	return slices.DeleteFunc(slices.Clone(d.list), func(m *removal) bool {
		hasChildType := strings.HasPrefix(strings.ToLower(m.ref.Type), strings.ToLower(cluster.ref.Type)+"/")
		return !hasChildType || !slices.ContainsFunc(m.relations.Containers, cluster.ref.ID.Equal)
	})
}

// checkStopped returns nil if a stopped cluster may be deleted with the objects inside.
func (d *deleter) checkStopped(ctx context.Context, cluster *removal, c deletion.Candidate, objects []*removal) error {
	for _, m := range objects {
		if m.keep != "" {
			c.Holds = append(c.Holds, m.name)
		}
	}
	keptIn := d.r.req.KeptIn
	if keptIn != nil {
		kept, err := keptIn(ctx, d.r.req.Owner, cluster.ref.ID, objects[0].ref.ConfigID)
		if err != nil {
			return err
		}
		c.Holds = append(c.Holds, kept...)
	}

	switch v := deletion.Decide(c); {
	case v.Action != deletion.Delete:
		return core.Errorf(core.CodeDeletionRefused, "its cluster %s is stopped, and stays because %s: start the cluster, and try again",
			cluster.name, v.Reason)
	case keptIn == nil:
		return core.Errorf(core.CodeDeletionRefused, "its cluster %s is stopped: start it or, to delete it with everything inside, "+
			"retry with --delete-stopped-clusters", cluster.name)
	}
	return nil
}

// confirmStoppedClusters takes back the deletion of what was to go with a stopped cluster, unless that cluster is gone.
func (d *deleter) confirmStoppedClusters() {
	for _, m := range d.list {
		switch cluster := m.stopped; {
		case cluster == nil, m.err != nil, m.verdict.Action != deletion.Delete:
		case errors.Is(cluster.err, ErrWaiting):
			m.err = ErrWaiting
		case cluster.err != nil:
			m.err = core.Errorf(core.CodeOf(cluster.err), "its stopped cluster %s was not deleted: %w", cluster.name, cluster.err)
		case cluster.skipped, cluster.verdict.Action == deletion.Leave:
			m.err = core.Errorf(CodeDeleteFailed, "its stopped cluster %s was not deleted", cluster.name)
		}
	}
}
