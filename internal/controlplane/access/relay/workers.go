package relay

import (
	"context"
	"log/slog"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/share"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
)

// pickupTimeout is how long a request may wait for a process with workers to lease it.
const pickupTimeout = 15 * time.Second

// withdrawalCheck is how often a worker checks that the sender of a request still waits.
const withdrawalCheck = 2 * time.Second

// WorkerQueue carries read-only requests from processes without workers to those with workers, which alone have the
// programs and permissions that recipes need.
type WorkerQueue[Request, Response any] struct {
	Relay
	// Name takes the place of a cluster's name, and must not be a valid one.
	Name string
	// Timeout limits one request.
	Timeout time.Duration
	// Memory is shared by the budgets of the requests that the process serves. It may be nil.
	Memory *budget.Memory
}

type workerAnswer[Response any] struct {
	Response Response    `json:"response"`
	Error    *core.Error `json:"error,omitempty"`
}

func (q WorkerQueue[_, _]) seal(path string, v any) (string, error) {
	sealed, err := q.Sealer.Seal(auth.ClusterID(q.Name), path, v)
	return string(sealed), err
}

// Ask returns the response of one of the processes that call [WorkerQueue.Serve].
func (q WorkerQueue[Request, Response]) Ask(ctx context.Context, request Request) (none Response, err error) {
	id := uuid.NewString()
	// The object is unique, so that no call waits for another, and carries the tenant.
	call := store.Call{ID: id, Cluster: q.Name, Object: id + share.TenantOf(ctx), Expires: q.Now().Add(q.Timeout)}
	if call.Request, err = q.seal(requestPath+id, request); err != nil {
		return none, err
	}
	answered, stop := q.Feed.Watch(store.ChangeAnswer, id)
	defer stop()
	defer q.withdraw(id)
	pickup, expiry := time.After(pickupTimeout), time.After(q.Timeout)
	for err = q.Store.PostCall(ctx, call); err == nil && call.Answer == ""; {
		select {
		case <-ctx.Done():
			err = ctx.Err()
		case <-expiry:
			err = core.Errorf(core.CodeUnavailable, "the worker did not answer within %s: try again", q.Timeout)
		case <-pickup:
			if call, err = q.Store.Call(ctx, id); err == nil && call.Lease == "" {
				err = core.Errorf(core.CodeUnavailable, "no worker took the request: check that the workers run and have this server's version")
			}
		case <-answered:
			call, err = q.Store.Call(ctx, id)
		}
	}
	if err != nil {
		return none, err
	}
	var answer workerAnswer[Response]
	if err = q.open(q.Name, answerPath+id, call.Answer, &answer); answer.Error != nil {
		err = answer.Error
	}
	return answer.Response, err
}

// Serve answers requests until ctx is done.
func (q WorkerQueue[Request, Response]) Serve(
	ctx context.Context, log *slog.Logger, handle func(context.Context, Request) (Response, error),
) {
	posted, stop := q.Feed.Watch(store.ChangeCalls, q.Name)
	defer stop()
	var running task.Group
	defer running.Wait()
	report := func(err error) {
		if err != nil && ctx.Err() == nil {
			log.Warn("cannot answer a request of an API replica", "error", err.Error())
		}
	}
	for {
		calls, err := q.leaseAll(ctx)
		report(err)
		for _, call := range calls {
			running.Go(func() { report(q.answer(ctx, call, handle)) })
		}
		select {
		case <-posted:
		case <-ctx.Done():
			return
		}
	}
}

func (q WorkerQueue[_, _]) leaseAll(ctx context.Context) ([]store.Call, error) {
	open, err := q.Store.OpenCalls(ctx, q.Name, q.Now())
	ids, _ := runnable(open, "")
	if len(ids) == 0 {
		return nil, err
	}
	return q.Store.LeaseCalls(ctx, ids, uuid.NewString())
}

func (q WorkerQueue[Request, Response]) answer(
	ctx context.Context, call store.Call, handle func(context.Context, Request) (Response, error),
) error {
	var request Request
	var answer workerAnswer[Response]
	err := q.open(q.Name, requestPath+call.ID, call.Request, &request)
	if err == nil {
		err = task.Catch(func() (err error) {
			ctx, done := q.contextFor(ctx, call)
			defer done()
			answer.Response, err = handle(ctx, request)
			return err
		})
	}
	if ctx.Err() != nil {
		answer.Error = core.Errorf(core.CodeUnavailable, "the worker is shutting down: try again")
	} else if err != nil {
		answer.Error = core.AsError(err)
	}
	sealed, err := q.seal(answerPath+call.ID, answer)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), withdrawTimeout)
	defer cancel()
	return q.Store.AnswerCall(ctx, q.Name, call.ID, sealed)
}

// contextFor returns the context in which a call is served. It has the sender's tenant and a budget, and ends when the
// sender withdraws the call.
func (q WorkerQueue[_, _]) contextFor(ctx context.Context, call store.Call) (_ context.Context, done func()) {
	tenant := strings.TrimPrefix(call.Object, call.ID)
	ctx, cancel := context.WithTimeout(share.WithTenant(ctx, tenant), q.Timeout)
	task.Go(func() error {
		for core.Sleep(ctx, withdrawalCheck) == nil {
			if stored, err := q.Store.Call(ctx, call.ID); err == nil && stored.ID == "" {
				cancel()
			}
		}
		return nil
	}, nil)
	workBudget := budget.Start(ctx, q.Memory)
	workBudget.Assign(tenant)
	return workBudget, func() {
		cancel()
		workBudget.End()
	}
}
