package deployment

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// DefaultHistoryLimit is how many deployments are retained per resource group. Without a limit, clients that
// use a new name for each run would fill the store.
const DefaultHistoryLimit = 800

// prunePageSize is how many deployments are read at a time.
const prunePageSize = 100

// RunPruner periodically prunes the deployment history until ctx is done.
func (s *Service) RunPruner(ctx context.Context, interval time.Duration) {
	if interval <= 0 {
		interval = 10 * time.Minute
	}
	for core.Sleep(ctx, interval) == nil {
		_, err := s.Prune(ctx, DefaultHistoryLimit)
		if err = errors.Join(err, s.pruneSuccessors(ctx)); err != nil && ctx.Err() == nil {
			s.o.Log.Warn("cannot prune the deployment history; will retry", "error", err.Error())
		}
	}
}

// Prune deletes the oldest finished deployments of each group that has more than keep deployments. It returns
// the number deleted.
func (s *Service) Prune(ctx context.Context, keep int) (int, error) {
	type entry struct {
		id       core.ID
		etag     string
		finished bool
		last     time.Time
	}
	groups := map[string][]entry{}
	err := s.eachRow(ctx, Type, func(r core.Resource) error {
		key := r.ID.Scope().Key()
		groups[key] = append(groups[key], entry{r.ID, r.ETag, r.State.Terminal(), r.SystemData.LastModifiedAt})
		return nil
	})
	if err != nil {
		return 0, err
	}
	deleted := 0
	for _, all := range groups {
		if len(all) <= keep {
			continue
		}
		slices.SortFunc(all, func(a, b entry) int { return a.last.Compare(b.last) })
		excess := len(all) - keep
		for _, d := range all {
			if excess == 0 {
				break
			}
			if !d.finished {
				continue
			}
			// The entity tag protects a deployment that was restarted after it was listed.
			_, err := s.o.Store.AcceptDelete(ctx, store.Delete{ID: d.id, Expect: d.etag, Now: s.o.Now()})
			switch code := core.CodeOf(err); {
			case err == nil:
				deleted++
			case code == core.CodeNotFound, code == core.CodeConflict, code == store.CodeChanged:
			default:
				return deleted, err
			}
			excess--
		}
	}
	return deleted, nil
}

// eachRow visits the rows of a type in all groups.
func (s *Service) eachRow(ctx context.Context, resourceType string, visit func(core.Resource) error) error {
	for r, err := range store.All(ctx, s.o.Store, store.Query{Type: resourceType, Limit: prunePageSize}) {
		if err != nil {
			return err
		}
		if err := visit(r); err != nil {
			return err
		}
	}
	return nil
}
