package stack

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/extension/registry"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/engine/stack/clusterrecords"
	"github.com/radial-project/radial/internal/engine/stack/filerecords"
	"github.com/radial-project/radial/internal/engine/stack/local"
	"github.com/radial-project/radial/internal/engine/templatelink"
)

// localFlags are the flags for managing stacks without a control plane.
type localFlags struct {
	local   bool
	cluster cmdutil.KubernetesFlags
	record  string
	// extensions are the extensions, other than Kubernetes, that templates may import.
	extensions registry.Flags
}

func (o *localFlags) add(f *cmdutil.Factory, c *cobra.Command) {
	c.Flags().BoolVar(&o.local, "local", false, "run without a control plane, directly against the cluster in the kubeconfig")
	o.cluster.Add(f, c)
	o.extensions.AddOne(c.Flags())
	c.Flags().StringVar(&o.record, "record", "",
		"with --local, where to store stack records: file:PATH or a `namespace` (default: "+clusterrecords.DefaultNamespace+")")
}

// checkUnset rejects the flags that require --local.
func (o *localFlags) checkUnset() error {
	for name, v := range map[string]string{"kubeconfig": o.cluster.Kubeconfig, "kube-context": o.cluster.Context, "record": o.record} {
		if v != "" {
			return exit.Usagef("--%s requires --local: a control plane has its own cluster configuration", name)
		}
	}
	if list, err := o.extensions.Registrations(); err != nil || len(list) > 0 {
		return exit.Usagef("--extension requires --local: a control plane has its own extensions (radial-server --extension)")
	}
	return nil
}

// localStacks is the stackBackend that runs in this process.
type localStacks struct {
	term   *ui.Terminal
	group  string
	stacks *local.Stacks
}

func (o *localFlags) open(f *cmdutil.Factory, group string) (stackBackend, error) {
	clients, err := o.cluster.Clients("manage stacks in")
	if err != nil {
		return nil, err
	}
	namespace, err := o.cluster.SelectedNamespace()
	if err != nil {
		return nil, err
	}
	var records stack.Records
	if path, ok := strings.CutPrefix(o.record, "file:"); ok {
		if path == "" {
			return nil, exit.Usagef("--record file: requires a path, such as file:stacks.json")
		}
		records = filerecords.New(path)
	} else {
		if o.record != "" && len(validation.IsDNS1123Label(o.record)) > 0 {
			return nil, exit.Usagef("--record %q is neither file:PATH nor the name of a namespace", o.record)
		}
		client, err := clients.Typed()
		if err != nil {
			return nil, err
		}
		records = clusterrecords.New(clusterrecords.Options{Client: client, Namespace: o.record})
	}
	known, err := o.extensions.Open(registry.Options{
		SingleUser: true, Log: slog.New(slog.NewTextHandler(f.Term.Err, &slog.HandlerOptions{Level: slog.LevelWarn})),
	})
	if err != nil {
		return nil, exit.Usagef("%w", err)
	}
	f.OnClose(known.Close)
	return localStacks{f.Term, group, local.New(local.Options{
		Config: clients.Config, Namespace: namespace, Records: records, Extensions: known,
		Link: templatelink.New(templatelink.Options{Developer: true}),
	})}, nil
}

func (l localStacks) id(name string) core.ID {
	return local.ID(cmp.Or(l.group, setup.DefaultName), name)
}

// watch shows the steps of a run in this process.
func (l localStacks) watch(steps *ui.StepPrinter, in *local.Input) (stop func()) {
	// No server continues the run if this process is interrupted.
	l.term.Progress = fmt.Sprintf("resources created so far belong to stack %[1]s: resume with radial stack apply %[1]s --local, "+
		"or delete them with radial stack delete %[1]s --local", steps.Name)
	in.Progress = func(e applier.Event) {
		raw, err := json.Marshal(e)
		if err != nil {
			raw = nil
		}
		steps.PrintMessage(arm.OperationMessage{Time: e.Time, Text: deploy.EventText(e), Event: raw})
	}
	in.Phase = func(p stack.Phase) { steps.PrintMessage(arm.OperationMessage{Text: p.Text}) }
	return l.term.Spin(steps.Label)
}

func inputOf(in stackInput) local.Input {
	return local.Input{
		Template: in.text, Parameters: in.inputs.Parameters, ExtensionConfigs: in.inputs.Extensions, Unmanage: in.unmanage, Deny: in.deny,
		Description: in.description, Credentials: in.credentials, Move: in.move, ForceConflicts: in.force,
	}
}

func (l localStacks) apply(ctx context.Context, name string, in stackInput) (arm.Stack, error) {
	input := inputOf(in)
	stop := l.watch(&ui.StepPrinter{Term: l.term, Name: name}, &input)
	r, err := l.stacks.Apply(ctx, l.id(name), input)
	stop()
	if r.ID.IsZero() {
		return arm.Stack{}, err
	}
	return r.Wire(), err
}

func (l localStacks) show(ctx context.Context, name string) (arm.Stack, error) {
	r, err := l.stacks.Show(ctx, l.id(name))
	if err != nil {
		return arm.Stack{}, err
	}
	return r.Wire(), nil
}

func (l localStacks) list(ctx context.Context) ([]arm.Stack, error) {
	records, err := l.stacks.List(ctx)
	var all []arm.Stack
	for _, r := range records {
		all = append(all, r.Wire())
	}
	return all, err
}

func (l localStacks) remove(ctx context.Context, name string, in stackInput, steps *ui.StepPrinter) (bool, error) {
	input := inputOf(in)
	stop := l.watch(steps, &input)
	_, err := l.stacks.Remove(ctx, l.id(name), input)
	stop()
	return true, err
}

func (l localStacks) preview(ctx context.Context, name string, in stackInput) ([]arm.StackChange, error) {
	changes, err := l.stacks.Preview(ctx, l.id(name), inputOf(in))
	return stack.WireChanges(changes), err
}

func (l localStacks) export(context.Context, string) (json.RawMessage, error) {
	return nil, exit.Usagef("--local does not store templates: use the file that the stack was applied with")
}
