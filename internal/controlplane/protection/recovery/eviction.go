package recovery

import (
	"context"
	"errors"
	"slices"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// This file keeps a Redis from evicting the keys that return to it.

// RecordedSets returns the value of [recipe.DataRule].RecordedSets for a resource.
func (s *Service) RecordedSets(ctx context.Context, id core.ID) (all []recipe.RecordedSet, _ error) {
	known, err := s.recordsOf(ctx, id)
	if err != nil {
		return nil, err
	}

	clusters := s.newClusters()
	for _, from := range known {
		for _, c := range from.Claims {
			set := from.setOf(c.ref)
			if set == nil || slices.ContainsFunc(all, func(found recipe.RecordedSet) bool { return found.ID.Equal(setID(set.ref)) }) {
				continue
			}
			exists, err := clusters.existsOrHasReturned(ctx, from, c)
			if err != nil && !errors.Is(err, extension.ErrUnknownCluster) {
				return nil, err
			}
			if exists {
				all = append(all, recipe.RecordedSet{ID: setID(set.ref), UID: set.UID, Eviction: set.Eviction})
			}
		}
	}
	return all, nil
}

// existsOrHasReturned reports whether a PVC of a record still exists, or was created again from that record.
func (cs *clusters) existsOrHasReturned(ctx context.Context, from *record, c claim) (bool, error) {
	in, err := cs.get(ctx, c.Cluster)
	if err != nil {
		return false, err
	}
	u, err := in.find(ctx, claimResource, c.ref)
	if u == nil {
		return false, err
	}
	return string(u.GetUID()) == c.UID || u.GetAnnotations()[radapp.AnnotationRecovered] == from.name, nil
}

// checkEviction refuses to give keys to an existing server that may evict them. Its pods would start before a run could ask for consent.
func (p *protection) checkEviction(from *record, e undeletion) error {
	if !p.settings.KeepData {
		return nil
	}
	for _, c := range e.displaced {
		then := from.setOf(c.ref)
		evicts := func(now set) bool { return now.ref == then.ref && now.Eviction.Exceeds(then.Eviction) }
		if then != nil && slices.ContainsFunc(p.survey.sets, evicts) {
			return refused("%s may now evict keys that it has kept before: first set its maxmemory-policy to noeviction", p.resource.ID.Name())
		}
	}
	return nil
}
