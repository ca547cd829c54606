package await

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
)

// Service waits until a service has reached its desired state or has failed. It passes every other state to waiting.
func Service(ctx context.Context, f *cmdutil.Factory, project, name string, waiting func(ui.Service)) (v ui.Service, _ error) {
	cp, err := f.Connect()
	if err != nil {
		return v, err
	}
	err = cp.API.FollowService(ctx, project, name, func(raw json.RawMessage) (bool, error) {
		v = ui.Service{}
		if err := document.Unmarshal(raw, &v); err != nil {
			return false, core.Errorf(core.CodeInternal, "cannot decode the service: unexpected JSON structure")
		}

		switch lifecycle := v.Lifecycle(); {
		case !core.State(v.State).Terminal():
		case lifecycle == "Ready" && !v.Paused, lifecycle == "Paused" && v.Paused:
			f.Term.EndWaiting()
			return true, nil
		case lifecycle == "Failed", lifecycle == "Canceled", lifecycle == "NotDeployed":
			return true, errors.New(v.Summary())
		}
		waiting(v)
		return false, nil
	})
	return v, err
}

// waitService is [Service] for radial wait. As for an application, a pod that keeps failing ends the wait.
func waitService(ctx context.Context, f *cmdutil.Factory, o *Options, name string) (waitResult, error) {
	project := f.Project(o.Project)
	id, err := cmdutil.ServiceID(project, name)
	if err != nil {
		return waitResult{}, err
	}
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)

	var p patience
	v, err := Service(ctx, f, project, name, func(v ui.Service) {
		f.Term.ReportWaiting(v.Summary())
		p.observe(v.Summary(), settleWithin(ctx, o.Settle), func() {
			if v.IsDegraded() && hasFailingPod(ctx, f.Connection, id) {
				fail(refusal{errors.New(v.Summary())})
			}
		})
	})
	if cause := context.Cause(ctx); err != nil && isRefusal(cause) {
		err = cause
	}
	return waitResult{Name: "Service " + name, ID: id.String(), State: v.Lifecycle()}, err
}

// hasFailingPod tells a failure from instances that are still starting after the service has grown.
func hasFailingPod(ctx context.Context, cp *cmdutil.ControlPlane, id core.ID) bool {
	list, _ := cp.API.Objects(ctx, id) // Without the list, the wait goes on.
	return slices.ContainsFunc(list.Objects, func(o arm.ClusterObject) bool { return o.Pod != nil && o.Pod.Problem != "" })
}
