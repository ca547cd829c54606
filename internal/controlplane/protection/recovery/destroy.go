package recovery

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/store"
)

// This file destroys the data of an entry outside the cluster. That is an operation on the row of the entry, which gets the inventory
// and the state, so that another worker can continue it.

// begunKey is in the state of an entry's row once that has the inventory and the state.
const begunKey = "begun"

// purgeWait is how long one request waits for a purge.
const purgeWait = 20 * time.Second

// openDeferred returns the content of an entry, with what a failed destruction has left of its data.
func (s *Service) openDeferred(ctx context.Context, entry *record) (*deferredContent, error) {
	c, err := s.open(entry)
	if err != nil {
		return nil, err
	}
	state := s.o.Resources.StateOf(entry.row.ID, nil)
	if begun, err := state.Read(ctx, begunKey); begun == nil {
		return c.Deferred, err
	}

	data := &c.Deferred.Data
	for name := range data.State {
		if data.State[name], err = state.Read(ctx, name); err != nil {
			return nil, err
		}
	}
	data.Outputs, err = s.o.Store.Outputs(ctx, entry.row.ID)
	return c.Deferred, err
}

// startDestruction queues the operation for the version of an entry that was read, and returns its ID.
func (s *Service) startDestruction(ctx context.Context, entry *record, kind core.OperationKind, author string) (string, error) {
	if held, err := s.isRunning(ctx, entry.Deferred.Hold); held || err != nil {
		return "", cmp.Or[error](err, core.Errorf(core.CodeConflict, "cannot purge entry %s, because it is being undeleted", entry.name))
	}

	row := core.Resource{ID: entry.row.ID, Owner: entry.Owner}
	op := s.o.Provider.Admitter.NewOperation(ctx, row, core.VerbDelete, kind, "2023-10-01-preview", author)
	defer s.o.Feed.Invalidate(row.ID)
	_, err := s.o.Store.AcceptDelete(admission.WithoutQuota(ctx), store.Delete{
		ID: row.ID, Operation: op, State: core.StateDeleting, Expect: entry.row.ETag, Now: s.o.Now(),
	})
	return op.ID, err
}

// purgeDeferred destroys the data of an entry at a user's request, or waits for the operation that does so.
func (s *Service) purgeDeferred(ctx context.Context, entry *record, author string) error {
	if entry.Deferred.Forgotten {
		return s.deferredTable.Remove(ctx, entry.row)
	}
	_, live, err := s.o.Store.Get(ctx, entry.row.ID)
	if err != nil {
		return err
	}
	if live == nil {
		live = &core.Operation{}
		if live.ID, err = s.startDestruction(ctx, entry, core.KindPurge, author); err != nil {
			return err
		}
	}

	waiting, cancel := context.WithTimeout(ctx, purgeWait)
	defer cancel()
	op, err := s.await(waiting, live.ID)
	switch {
	case err != nil && waiting.Err() != nil:
		return core.Errorf(core.CodePurgeInProgress, "%s is still being destroyed: repeat the purge to wait for it", entry.Deferred)
	case err != nil:
		return err
	case op.State != core.StateSucceeded:
		return core.Errorf(core.CodeConflict, "entry %s is not purged: %v", entry.name, op.Failure("its operation"))
	}
	return nil
}

func (s *Service) await(ctx context.Context, operation string) (core.Operation, error) {
	return s.o.Provider.API(resource.APIOptions{WatchOperation: s.o.Feed.Operation}).Await(ctx, operation)
}

// Destroy implements [worker.Controller] for the purge and the expiry of data outside the cluster.
func (s *Service) Destroy(ctx context.Context, job *worker.Job) (worker.Outcome, error) {
	stored, err := s.deferredTable.Get(ctx, job.Resource.ID.Name())
	if err != nil {
		return worker.Outcome{}, err
	}
	entry := recordOf(stored)

	ctx, secrets := redact.With(budget.ForRun(ctx))
	err = secrets.Error(s.destroy(ctx, job, entry))
	switch {
	case err == nil:
		s.o.Log.Info("destroyed the data of a recovery entry", "entry", entry.name, "resource", entry.Resource.ID.String())
		return worker.Outcome{Removed: true}, nil
	case ctx.Err() != nil, core.IsCode(err, core.CodeFenced), core.IsCode(err, core.CodeUnavailable):
		return worker.Outcome{}, err
	}

	failure, row := core.AsError(err), job.Resource
	s.o.Log.Warn("cannot destroy the data of a recovery entry", "entry", entry.name, "error", failure.Message)
	entry.Deferred.Failure = core.Truncate(failure.Message, 1000)
	row.Properties, err = json.Marshal(entry.summary)
	return worker.Outcome{Resource: &row, Failure: failure}, err
}

func (s *Service) destroy(ctx context.Context, job *worker.Job, entry *record) error {
	expires := job.Operation.Kind == core.KindExpire
	if expires {
		if err := s.checkMayExpire(ctx, entry); err != nil {
			return err
		}
	}
	if err := s.checkUnshared(ctx, entry, expires); err != nil {
		return err
	}

	c, err := s.openDeferred(ctx, entry)
	if err != nil {
		return err
	}
	outputs, err := s.takeInventory(ctx, job, entry, c.Data)
	if err != nil {
		return err
	}

	req, err := s.o.Resources.RequestFor(ctx, c.Resource, c.Properties, outputs)
	if err != nil {
		return err
	}
	req.Record, req.State = job.SaveOutputs, s.o.Resources.StateOf(job.Resource.ID, &job.Operation)
	req.Progress, req.Permit = job.Log, job.Permit
	req.RunID = job.Operation.ID
	if err := s.o.Resources.Destroy(ctx, req); err != nil {
		return err
	}
	return s.closeReports(ctx, entry, entry.Deferred.members())
}

// takeInventory gives the row of an entry its outputs and its state. It returns the outputs to destroy, which are not the Kubernetes
// objects that a later recipe of the resource has taken over.
func (s *Service) takeInventory(ctx context.Context, job *worker.Job, entry *record, data recipe.OutsideData) ([]core.Output, error) {
	if err := job.SaveOutputs(ctx, data.Outputs, nil); err != nil {
		return nil, err
	}
	values := map[string][]byte{begunKey: []byte("true")}
	maps.Copy(values, data.State)
	if err := s.o.Resources.StateOf(job.Resource.ID, &job.Operation).Write(ctx, values); err != nil {
		return nil, err
	}

	live, err := s.o.Store.Outputs(ctx, entry.Resource.ID)
	live = slices.DeleteFunc(live, func(o core.Output) bool { return !strings.EqualFold(o.ID.Plane.Type, "kubernetes") })
	return withoutManaged(data.Outputs, live), ignoreNotFound(err)
}

// serveForget gives up the data of an entry outside the cluster. Its state stays for another window, like that of a forgotten resource.
func (s *Service) serveForget(w http.ResponseWriter, r *armhttp.Request) error {
	ctx := r.Context()
	entry, st, err := s.authorize(r, s.newClusters(), auth.Operate)
	if err != nil {
		return err
	}
	if entry == nil || entry.Deferred == nil {
		return core.Errorf(core.CodeBadRequest, "entry %s has no data outside the cluster. To keep a volume permanently, run "+
			"`kubectl annotate pv NAME --overwrite radapp.io/recovery-policy=Retain`", r.Vars["name"])
	}
	if err := s.checkApproval(ctx, st, entry); err != nil {
		return err
	}

	err = s.amendDeferred(ctx, entry, func(d *deferredDeletion) {
		d.Forgotten, d.Failure = true, ""
		d.Deadline = s.o.Now().UTC().Add(entry.Window)
	})
	if err == nil {
		w.WriteHeader(http.StatusNoContent)
	}
	return err
}
