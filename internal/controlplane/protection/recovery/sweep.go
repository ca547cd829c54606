package recovery

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// adoptAll gives a record to the resources that an earlier release has provisioned, as soon as their window is on.
func (s *Service) adoptAll(ctx context.Context) {
	changes := s.o.Feed.SubscribeFromNow()
	waiting, err := s.withoutRecords(ctx)
	for failures := 0; ctx.Err() == nil; failures++ {
		if waiting != nil {
			waiting, err = s.adoptEach(ctx, waiting)
		}
		if err != nil && ctx.Err() == nil {
			s.o.Log.Warn("cannot protect the volumes of existing resources; will retry", "error", err.Error())
			if core.Sleep(ctx, retryBackoff.Delay(failures)) == nil && waiting == nil {
				waiting, err = s.withoutRecords(ctx)
			}
			continue
		}
		// Without a waiting resource, only an import can bring another.
		batch, _ := changes.NextMatch(ctx, func(c store.Change) bool {
			return c.Kind == store.ChangeReset || len(waiting) > 0 && core.IsEnvironment(c.ID.Type())
		})
		if failures = -1; batch.Reset {
			waiting, err = s.withoutRecords(ctx)
		}
	}
}

// withoutRecords returns the resources and stacks that have claims or StatefulSets, and no record. It returns nil only with an error.
func (s *Service) withoutRecords(ctx context.Context) ([]core.ID, error) {
	records, err := s.records.Get(ctx)
	if err != nil {
		return nil, err
	}
	recorded, found := map[string]bool{}, []core.ID{}
	for _, r := range records {
		recorded[r.Resource.ID.Key()] = true
	}
	err = store.VisitAll(ctx, s.o.Store, store.Query{Fields: store.ShownFields}, func(r core.Resource, outputs []core.Output) error {
		if !recorded[r.ID.Key()] && slices.ContainsFunc(outputs, hasVolumes) {
			found = append(found, r.ID)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return found, nil
}

// adoptEach protects the volumes of resources outside their operations, and returns those that must be tried again.
func (s *Service) adoptEach(ctx context.Context, ids []core.ID) (waiting []core.ID, failure error) {
	waiting = slices.DeleteFunc(ids, func(id core.ID) bool {
		done, err := s.adopt(ctx, id)
		failure = cmp.Or(failure, err)
		return done
	})
	return waiting, failure
}

func (s *Service) adopt(ctx context.Context, id core.ID) (done bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	stored, live, err := s.o.Store.Get(ctx, id)
	if err != nil {
		return core.IsCode(err, core.CodeNotFound), ignoreNotFound(err)
	}
	p := s.newProtection(stored, nil)
	if err := p.readSettings(ctx); err != nil || p.settings.Window == 0 {
		return false, err
	}
	busy := core.Errorf(core.CodeConflict, "an operation on %s is running", id)
	if live != nil {
		return false, busy
	}
	if p.outputs, err = s.o.Store.Outputs(ctx, id); err != nil {
		return false, err
	}
	p.unchanged = func(ctx context.Context) error {
		now, err := s.get(ctx, id)
		if err == nil && now.ETag != stored.ETag {
			return busy
		}
		return err
	}
	err = p.ensure(ctx)
	return err == nil, err
}

func ignoreNotFound(err error) error {
	if core.IsCode(err, core.CodeNotFound) {
		return nil
	}
	return err
}

// collectOf deletes the records of a resource id that no data needs any more. It does nothing while the resource has an operation, and
// keeps the newest record of a resource that still has claims.
func (s *Service) collectOf(ctx context.Context, id core.ID) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	known, err := s.recordsOf(ctx, id)
	if err != nil || len(known) == 0 {
		return err
	}
	stored, live, err := s.o.Store.Get(ctx, id)
	if live != nil || ignoreNotFound(err) != nil {
		return err
	}
	var current *record
	if known[0].Resource.is(stored) {
		outputs, err := s.o.Store.Outputs(ctx, id)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(outputs, hasVolumes) {
			current = known[0]
		}
	}
	return s.collect(ctx, s.newClusters(), known, current)
}

// sweepDaily deletes the records whose data has gone unnoticed, such as claims that were left behind while the window was off.
func (s *Service) sweepDaily(ctx context.Context) {
	for delay := time.Hour; core.Sleep(ctx, delay) == nil; delay = 24 * time.Hour {
		records, err := s.records.Get(ctx)
		seen := map[string]bool{}
		for _, r := range records {
			if id := r.Resource.ID; !seen[id.Key()] {
				seen[id.Key()], err = true, cmp.Or(s.collectOf(ctx, id), err)
			}
		}
		if err != nil && ctx.Err() == nil {
			s.o.Log.Warn("cannot delete unused recovery records; will retry", "error", err.Error())
		}
	}
}
