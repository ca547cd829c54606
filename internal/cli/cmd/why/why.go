// Package why implements radial why.
package why

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/subject"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/diagnose"
)

// NewCommand returns radial why.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	var o subject.Selector
	c := &cobra.Command{
		Use: "why " + subject.Usage, Args: cobra.RangeArgs(1, 2),
		Short: "Explain why an application, a workload or a resource is not ready",
		Long: `Follow an application, a workload or a resource through its members, connections, Recipes, operations,
objects, pods and events to the root cause of its problem, and show the next step.

` + subject.Help + `

The command changes nothing and reads no Secrets or logs. It lists what it could not check. In
developer mode, it uses the development cluster unless you select another one.

The exit code is 0 if the subject is ready, 1 if it is not, and 4 if it does not exist.`,
		Example: `  radial why app/shop -e production
  radial why deployment/web -n shop
  radial why Radius.Data/redisCaches/db -o json
  radial why service/reports -p shop`,
		RunE: func(c *cobra.Command, args []string) error {
			return runWhy(c.Context(), f, &o, strings.Join(args, "/"))
		},
	}
	o.AddFlags(f, c, "p")
	return c
}

func runWhy(ctx context.Context, f *cmdutil.Factory, o *subject.Selector, arg string) error {
	id, err := o.Find(ctx, f, arg)
	if err != nil {
		return err
	}
	stop := f.Term.StartSpinner("examining " + arg)
	explanation, err := Explain(ctx, f, &o.Cluster, id)
	stop()
	if err != nil {
		return err
	}
	if err := f.Term.Show(ui.View{Data: explanation, Text: diagnose.Text(explanation)}); err != nil || explanation.Ready {
		return err
	}
	return exit.ErrNotReady
}

// Explain explains a subject with the user's own rights. The error for one that does not exist suggests similar names.
func Explain(ctx context.Context, f *cmdutil.Factory, k *cmdutil.KubernetesFlags, id core.ID) (arm.Explanation, error) {
	sources := whySources(f, k)
	explanation, err := diagnose.Explain(ctx, sources, id)
	if f.Connection != nil && err == nil {
		diagnose.AddWaiting(&explanation, waitingPlans(ctx, f.Connection.API))
	}
	if err == nil && explanation.Chain[0].Reason == diagnose.ReasonNotFound {
		err = core.Errorf(core.CodeNotFound, "%s does not exist", diagnose.Describe(explanation.Chain[0]))
	}
	if core.IsCode(err, core.CodeNotFound) {
		err = subject.WithHint(id, suggestSubject(ctx, f, sources, id, err))
	}
	return explanation, err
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
