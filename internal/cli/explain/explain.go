// Package explain finds out why a subject is not ready, with the user's own rights.
package explain

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/subject"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/diagnose"
)

// Subject explains a subject with the user's own rights. The error for one that does not exist suggests similar names.
func Subject(ctx context.Context, f *cmdutil.Factory, k *cmdutil.KubernetesFlags, id core.ID) (arm.Explanation, error) {
	sources := whySources(f, k)
	explanation, err := explainOrLeftover(ctx, f, sources, id)
	if f.Connection != nil && err == nil {
		if err := addWaits(ctx, f.Connection.API, &explanation); err != nil {
			skip(&explanation, "whether it waits for an approval or for a paused server", err)
		}
	}
	if err == nil && explanation.Chain[0].Reason == diagnose.ReasonNotFound {
		err = core.Errorf(core.CodeNotFound, "%s does not exist", diagnose.Describe(explanation.Chain[0]))
	}
	if core.IsCode(err, core.CodeNotFound) {
		err = subject.WithHint(id, suggestSubject(ctx, f, sources, id, err))
	}
	return explanation, err
}

// skip records what could not be read, unless the explanation already names the same error.
func skip(e *arm.Explanation, what string, err error) {
	cause := diagnose.Clean(err.Error())
	if !slices.ContainsFunc(e.Skipped, func(skipped string) bool { return strings.Contains(skipped, cause) }) {
		e.Skipped = append(e.Skipped, what+": "+cause)
	}
}

// addWaits adds the waiting plans and the pause. It reads each despite an error, because a paused server may have lost the user's roles.
func addWaits(ctx context.Context, api *client.Client, e *arm.Explanation) error {
	waiting, plansErr := waitingPlans(ctx, api)
	diagnose.AddWaiting(e, waiting)

	pause, pauseErr := api.Pause(ctx)
	diagnose.AddPause(e, pause)
	return cmp.Or(plansErr, pauseErr)
}

// explainOrLeftover explains a subject, or the resource that it has left if it is a Recipe that does not exist.
func explainOrLeftover(ctx context.Context, f *cmdutil.Factory, sources diagnose.Sources, id core.ID) (arm.Explanation, error) {
	explanation, err := diagnose.Explain(ctx, sources, id)
	if err != nil {
		return explanation, err
	}
	if explanation.Chain[0].Reason != diagnose.ReasonNotFound {
		return explanation, nil
	}
	if left, found := leftBy(ctx, f, explanation.Chain[0]); found {
		return diagnose.Explain(ctx, sources, left)
	}
	return explanation, nil
}

// leftBy returns the resource of a missing Recipe, if that waits for the approval of its deletion.
func leftBy(ctx context.Context, f *cmdutil.Factory, missing arm.Cause) (_ core.ID, found bool) {
	if missing.Kind != "Recipe" {
		return core.ID{}, false
	}
	cp, err := f.Connect()
	if err != nil {
		return core.ID{}, false
	}

	pending, _ := cp.API.Findings(ctx, arm.SourcePendingDeletions) // The Recipe is then reported as missing.
	for _, d := range pending.Value {
		if d.Subject.Owner.Namespace == missing.Namespace && d.Subject.Owner.Name == missing.Name {
			id, err := core.ParseID(d.Subject.ID)
			return id, err == nil
		}
	}
	return core.ID{}, false
}

// maxReadPlans limits the plans whose changes one explanation reads.
const maxReadPlans = 20

// waitingPlans returns the plans that wait for approval, with the changes of those that delete something.
func waitingPlans(ctx context.Context, api *client.Client) ([]arm.Plan, error) {
	waiting, err := api.Plans(ctx, arm.PlanWaiting)
	if err != nil {
		return nil, err
	}

	for i, read := 0, 0; i < len(waiting) && read < maxReadPlans; i++ {
		if !waiting[i].Destructive {
			continue
		}
		whole, err := api.Plan(ctx, waiting[i].Name)
		if err != nil && !core.IsCode(err, core.CodeNotFound) { // It may just have been deleted.
			return waiting, err
		}
		waiting[i].Changes, read = whole.Changes, read+1
	}
	return waiting, nil
}

// suggestSubject adds similar names to the error for a subject that does not exist, if they can be listed.
func suggestSubject(ctx context.Context, f *cmdutil.Factory, sources diagnose.Sources, id core.ID, err error) error {
	var known []string
	if id.Plane.Name == "" {
		namespace, gk := id.Scopes[0].Name, schema.GroupKind{Group: id.APIGroup(), Kind: id.Types[0].Type}
		if cluster, err := sources.Kubeconfig(); err == nil {
			objects, _ := cluster.InspectAll(ctx, gk, namespace, metav1.ListOptions{Limit: 500})
			for _, o := range objects {
				known = append(known, o.GetName())
			}
		}
		return resolve.NotFound(gk.Kind, id.Name(), known,
			fmt.Sprintf("kubectl -n %s get %ss, or select another namespace with -n", namespace, strings.ToLower(gk.Kind)))
	}
	cp, connectErr := f.Connect()
	if connectErr != nil || id.Plane != resolve.Plane.Plane {
		return err
	}
	var all []arm.Resource
	if t, err := cp.Names.FindType(ctx, id.Type()); err == nil {
		all, _ = resolve.Gather(ctx, cp.API.Sample, id.Group(), []resolve.Type{t})
	}
	return resolve.NotFound(id.Type(), id.Name(), resolve.Names(all), "radial resource list "+id.Type())
}
