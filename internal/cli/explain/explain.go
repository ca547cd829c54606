// Package explain finds out why a subject is not ready, with the user's own rights.
package explain

import (
	"context"
	"fmt"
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
		pending, _ := f.Connection.API.PendingDeletions(ctx) // An older server has none.
		diagnose.AddPendingDeletions(&explanation, id, pending)
		diagnose.AddWaiting(&explanation, waitingPlans(ctx, f.Connection.API))
		pause, _ := f.Connection.API.Pause(ctx) // The explanation says if the server cannot be reached.
		diagnose.AddPause(&explanation, pause)
	}
	if err == nil && explanation.Chain[0].Reason == diagnose.ReasonNotFound {
		err = core.Errorf(core.CodeNotFound, "%s does not exist", diagnose.Describe(explanation.Chain[0]))
	}
	if core.IsCode(err, core.CodeNotFound) {
		err = subject.WithHint(id, suggestSubject(ctx, f, sources, id, err))
	}
	return explanation, err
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

	pending, _ := cp.API.PendingDeletions(ctx) // The Recipe is then reported as missing.
	for _, d := range pending {
		if d.Owner.Namespace == missing.Namespace && d.Owner.Name == missing.Name {
			id, err := core.ParseID(d.ResourceID)
			return id, err == nil
		}
	}
	return core.ID{}, false
}

// maxReadPlans limits the plans whose changes one explanation reads.
const maxReadPlans = 20

// waitingPlans returns the plans that wait for approval, with the changes of those that delete something. It ignores errors, because
// the explanation says if the server cannot be reached.
func waitingPlans(ctx context.Context, api *client.Client) []arm.Plan {
	waiting, _ := api.Plans(ctx, arm.PlanWaiting)
	for i, read := 0, 0; i < len(waiting) && read < maxReadPlans; i++ {
		if waiting[i].Destructive {
			whole, _ := api.Plan(ctx, waiting[i].Name)
			waiting[i].Changes, read = whole.Changes, read+1
		}
	}
	return waiting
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
