package await

import (
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// differOnlyInCluster reports whether namesakes are one application that several clusters run in the same environment.
func (w *applicationWait) differOnlyInCluster(ctx context.Context, namesakes []resolve.Resource) bool {
	for _, r := range namesakes {
		if !core.IsApplication(r.Type) || !slices.EqualFunc(r.Environments, namesakes[0].Environments, strings.EqualFold) {
			return false
		}
		list, err := w.cp.API.Health(ctx, client.HealthQuery{ID: r.ParsedID}, "")
		if err != nil || len(list.Value) == 0 || !slices.ContainsFunc(list.Value[0].Members, func(m arm.MemberHealth) bool {
			return strings.EqualFold(r.ParsedID.Group(), core.ImplicitGroup(m.Cluster, r.EnvironmentName(), r.Name))
		}) {
			return false
		}
	}
	return len(namesakes) > 0
}

// waitInEachCluster waits for the namesakes in turn, and returns the result of the last, or of the first that fails.
func (w *applicationWait) waitInEachCluster(ctx context.Context, f *cmdutil.Factory, all []resolve.Resource) (r waitResult, err error) {
	for _, application := range all {
		f.Term.PrintLine("Checking " + application.Name + " in group " + application.ParsedID.Group() + ".")
		t := w.target
		t.Ref = resolve.RefTo(application.ParsedID)
		if r, err = waitNamed(ctx, f, t, w.settle); err != nil {
			break
		}
	}
	return r, err
}
