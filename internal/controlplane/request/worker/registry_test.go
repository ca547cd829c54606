package worker_test

import (
	"context"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
)

func TestKindDecidesAboutPlanCheckAndRecovery(t *testing.T) {
	const all = "plan recovery controller"
	for kind, want := range map[core.OperationKind]string{
		core.KindWrite: all, core.KindDelete: all, core.KindRefresh: all, core.KindRetry: all, core.KindRevoke: all, core.KindRevokeOnly: all,
		core.KindRepair: "recovery controller", core.KindUndelete: "controller", "Later": all,
	} {
		var passed []string
		note := func(name string) worker.Middleware {
			return func(_ string, next worker.Controller) worker.Controller {
				return worker.ControllerFunc(func(ctx context.Context, job *worker.Job) (worker.Outcome, error) {
					passed = append(passed, name)
					return next.Run(ctx, job)
				})
			}
		}
		r := worker.Registry{PlanCheck: note("plan"), Recovery: note("recovery")}
		r.Register(worker.AnyType, worker.ControllerFunc(func(context.Context, *worker.Job) (worker.Outcome, error) {
			passed = append(passed, "controller")
			return worker.Outcome{}, nil
		}), kind)

		job := &worker.Job{}
		job.Operation = core.Operation{Kind: kind, ResourceID: core.GroupID("g").Resource("Test.Types/things", "one")}
		_, err := r.Run(t.Context(), job)
		if got := strings.Join(passed, " "); err != nil || got != want {
			t.Errorf("an operation of the kind %s passed %q with %v, want %q", kind, got, err, want)
		}
	}
}
