// Package wait implements radial wait.
package wait

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

// defaultWaitTimeout is the default --timeout of radial wait. It exceeds the ten minutes after which a recipe
// or a rollout fails, so that their own error is shown.
const defaultWaitTimeout = 15 * time.Minute

// waitResult is the final state of one target of radial wait.
type waitResult struct {
	Name string `json:"name"`
	// State is Ready, or the provisioning state of a resource.
	State   string `json:"state"`
	Message string `json:"message,omitempty"`
}

// options are the flags of radial wait.
type options struct {
	cluster cmdutil.KubernetesFlags
	filter  resolve.Filter
	settle  time.Duration
}

// NewCommand returns radial wait.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	o := options{filter: resolve.Filter{ReadOnly: true}}
	c := &cobra.Command{
		Use: "wait app/NAME | deployment/NAME | recipe/NAME | resource/ID | operation/ID ...", Args: cobra.MinimumNArgs(1),
		Short:             "Wait for applications, workloads, Recipes, resources or operations",
		ValidArgsFunction: f.CompleteEachArg(CompleteTargets(&o.cluster, "operation")),
		Long: `Wait for each target in the order given. If a target fails, the command exits immediately with the
reason. It watches the cluster and the control plane instead of polling them.

  app/NAME, NAME   the application exists, every workload and Recipe that names it is registered,
                   and its health is Ready; a health of Failed or Degraded ends the wait
  deployment/NAME  the container resource and connection data match the current Deployment,
                   and the rollout is released and complete
  statefulset/NAME, daemonset/NAME
                   the same, as far as the update strategy replaces pods
  job/NAME         the Job has its connection data and has completed
  cronjob/NAME     the next Job of the CronJob gets current connection data
  recipe/NAME      the Recipe is Ready at its current generation
  resource/ID      the resource is provisioned; ID can also be TYPE/NAME
  operation/ID     the operation has finished

Use --kubeconfig and --kube-context to select the cluster of Kubernetes objects. The reason for
waiting is printed to standard error. The default --timeout is 15 minutes.`,
		Example: `  radial wait app/shop -e production
  radial wait deployment/web recipe/db -n shop --timeout 5m
  radial wait resource/Radius.Data/redisCaches/db`,
		PersistentPreRunE: func(c *cobra.Command, args []string) error {
			if !c.Flags().Changed("timeout") {
				if err := c.Flags().Set("timeout", defaultWaitTimeout.String()); err != nil {
					return err
				}
			}
			return c.Root().PersistentPreRunE(c, args)
		},
		RunE: func(c *cobra.Command, args []string) error {
			return runWait(c.Context(), f, &o, args)
		},
	}
	o.cluster.Add(f, c)
	o.cluster.AddNamespace(f, c,
		"namespace of workloads and Recipes (default: the kubeconfig context's namespace)")
	f.GroupFlag(c, &o.filter.Group, "resource group of applications and of resources given as TYPE/NAME (default: search all groups)")
	f.EnvironmentFlag(c, &o.filter.Environment, "environment of applications and of resources given as TYPE/NAME (default: search all)")
	c.Flags().DurationVar(&o.settle, "settle", defaultSettle, "how long an application must stay ready, or stay failed, to count as such")
	return c
}

func runWait(ctx context.Context, f *cmdutil.Factory, o *options, args []string) error {
	if o.settle < 0 {
		return exit.Usagef("--settle %s is negative", o.settle)
	}
	var targets []func(context.Context) (waitResult, error)
	for _, arg := range args {
		t, err := waitTarget(f, o, arg)
		if err != nil {
			return err
		}
		targets = append(targets, t)
	}
	if o.filter.Environment != "" && !slices.ContainsFunc(args, hasEnvironment) {
		return exit.Usagef("--environment selects only applications and resources: use --namespace for a workload or a Recipe")
	}
	all := []waitResult{}
	text := ""
	for i, target := range targets {
		stop := f.Term.StartSpinner("waiting for " + args[i])
		w, err := target(ctx)
		stop()
		if err != nil {
			return err
		}
		f.Term.Progress = ""
		all = append(all, w)
		verb := "is "
		if w.State == string(core.StateSucceeded) {
			verb = "has "
		}
		text += fmt.Sprintf("%s %s%s.\n", w.Name, verb, strings.ToLower(w.State[:1])+w.State[1:])
	}
	return f.Term.Show(ui.View{Data: all, Text: text})
}

// hasEnvironment reports whether --environment selects the target that an argument names.
func hasEnvironment(arg string) bool {
	_, isApplication := resolve.ApplicationName(arg)
	kind, _, hasKind := strings.Cut(strings.ToLower(arg), "/")
	return isApplication || !hasKind || kind == "resource" || kind == "resources"
}

// waitTarget parses KIND/NAME and returns a function that waits for it. This lets the caller reject invalid
// arguments before it starts waiting.
func waitTarget(f *cmdutil.Factory, o *options, arg string) (func(context.Context) (waitResult, error), error) {
	if name, ok := resolve.ApplicationName(arg); ok {
		return func(ctx context.Context) (waitResult, error) { return waitApplication(ctx, f, o, name, false) }, nil
	} else if arg != "" && !strings.Contains(arg, "/") {
		return func(ctx context.Context) (waitResult, error) { return waitApplication(ctx, f, o, arg, true) }, nil
	}
	k := &o.cluster
	kind, name, ok := strings.Cut(arg, "/")
	bad := exit.Usagef("%q is not one of %s/NAME, recipe/NAME, app/NAME, resource/ID, operation/ID",
		arg, strings.Join(workload.Singulars(), "/NAME, "))
	if !ok || name == "" {
		return nil, bad
	}
	if kind := workload.ParseKind(kind); kind != nil {
		return func(ctx context.Context) (waitResult, error) { return waitWorkload(ctx, f, k, kind, name) }, nil
	}
	switch strings.ToLower(kind) {
	case "recipe", "recipes", "recipes.radapp.io", "recipe.radapp.io":
		return func(ctx context.Context) (waitResult, error) { return waitRecipe(ctx, f, k, name) }, nil
	case "operation", "operations", "op":
		return func(ctx context.Context) (waitResult, error) { return waitOperation(ctx, f, name) }, nil
	case "resource", "resources":
		args := []string{"/" + strings.TrimPrefix(name, "/")}
		if !strings.HasPrefix(strings.ToLower(args[0]), "/planes/") {
			i := strings.LastIndexByte(name, '/')
			if i <= 0 || i == len(name)-1 {
				return nil, bad
			}
			args = []string{name[:i], name[i+1:]}
		}
		return func(ctx context.Context) (waitResult, error) { return waitResource(ctx, f, o.filter, args) }, nil
	}
	return nil, bad
}

func waitOperation(ctx context.Context, f *cmdutil.Factory, name string) (waitResult, error) {
	cp, err := f.Connect()
	if err != nil {
		return waitResult{}, err
	}
	op, err := cp.Names.FindOperation(ctx, name)
	if err != nil {
		return waitResult{}, err
	}
	if op.EndTime == nil {
		log := waitReporter{factory: f}
		defer log.stop()
		log.follow(ctx, fmt.Sprintf("operation %s is %s", op.Name, op.Status), op.Name)
	}
	if op, err = cp.API.AwaitOperation(ctx, op.Name); err != nil {
		return waitResult{}, err
	}
	return waitResult{Name: "Operation " + op.Name, State: op.Status}, cmdutil.OperationError(op)
}

// errSettled stops a watch when the resource has reached a terminal state.
var errSettled = errors.New("settled")

// waitResource watches the change stream until the resource reaches a terminal state.
func waitResource(ctx context.Context, f *cmdutil.Factory, filter resolve.Filter, args []string) (waitResult, error) {
	cp, err := f.Connect()
	if err != nil {
		return waitResult{}, err
	}
	if len(args) == 1 {
		filter = resolve.Filter{} // The flags are for the other arguments.
	}
	id, t, err := cp.Names.Target(ctx, filter, args)
	if err != nil {
		return waitResult{}, err
	}
	log := waitReporter{factory: f}
	defer log.stop()
	var last *arm.Resource
	check := func() error {
		r, _, err := cp.API.Get(ctx, id, t.Version())
		if err != nil {
			return err
		}
		last = r
		if client.State(r).Terminal() {
			return errSettled
		}
		log.follow(ctx, fmt.Sprintf("%s is %s", ui.NameAndType(id.String()), ui.State(*r)), liveOperation(ctx, cp.API, id))
		return nil
	}
	// Check once before watching, so that a missing resource or an unreachable server is reported immediately.
	err = check()
	if err == nil {
		err = watchResource(ctx, cp.API, id, check)
	}
	switch {
	case core.IsCode(err, core.CodeNotFound) && last != nil:
		return waitResult{}, core.Errorf(core.CodeNotFound, "%s was deleted", ui.NameAndType(id.String()))
	case !errors.Is(err, errSettled):
		return waitResult{}, err
	}
	w := waitResult{Name: ui.Capitalize(ui.NameAndType(id.String())), State: ui.State(*last)}
	if st := client.State(last); st == core.StateFailed || st == core.StateCanceled {
		return w, lastFailure(ctx, cp, id, st)
	}
	if w.State == "" {
		w.State = string(core.StateSucceeded)
	}
	return w, nil
}

// watchResource calls check whenever a resource may have changed, until check returns an error.
func watchResource(ctx context.Context, c *client.Client, id core.ID, check func() error) error {
	watching, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	err := c.Watch(watching, func(ch arm.Change) {
		changed, _ := core.ParseID(ch.ID)
		if !ch.Reset && !changed.Equal(id) {
			return
		}
		// Outages are ignored here: the stream reconnects and then sends a Reset.
		if err := check(); err != nil && !core.IsCode(err, core.CodeUnavailable) {
			stop(err)
		}
	}, client.WatchOptions{})
	if ctx.Err() == nil {
		err = context.Cause(watching)
	}
	return err
}

// liveOperation returns the name of a resource's running operation, or "" if none can be found.
func liveOperation(ctx context.Context, c *client.Client, id core.ID) string {
	live, err := c.Operations(ctx, client.OperationQuery{Resource: id, Live: true, Limit: 1})
	if err != nil || len(live) == 0 {
		return ""
	}
	return live[0].Name
}

// lastFailure returns the error of the latest operation that left a resource failed or canceled.
func lastFailure(ctx context.Context, cp *cmdutil.ControlPlane, id core.ID, st core.State) error {
	all, err := cp.API.Operations(ctx, client.OperationQuery{Resource: id, Limit: 10})
	if err != nil {
		return err
	}
	ended := slices.IndexFunc(all, func(op arm.Operation) bool { return core.State(op.Status) == st })
	if ended < 0 {
		return core.Errorf(core.CodeInternal, "%s is %s, and the operation that recorded the cause has expired: send its request again",
			ui.NameAndType(id.String()), st)
	}
	return fmt.Errorf("%s is %s: %w", ui.NameAndType(id.String()), st, cmdutil.OperationError(all[ended]))
}
