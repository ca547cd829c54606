// Package run implements radial run.
package run

import (
	"context"
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/pods"
	"github.com/radial-project/radial/internal/cli/subject"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

// NewCommand returns radial run.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	o := subject.Selector{PreferMember: true}
	var container string
	var takePorts bool
	c := &cobra.Command{
		Use: "run [" + subject.Usage + "] -- COMMAND [ARGUMENT ...]", Args: cobra.MinimumNArgs(1),
		Short: "Run a local program with the connection variables of a workload",
		Long: `Run a program on this machine with the CONNECTION_ variables of a workload, and with the variables
that are built from them. Their hosts, ports, URLs and connection strings lead to ports of 127.0.0.1,
which are forwarded to the cluster for as long as the program runs. A connected container, whose
variable has no port, gets a loopback address at which its ports keep their numbers.

` + subject.Help + `

Without a workload, it takes the only one with connections in --application, or else in --namespace.
The command uses your own rights in the cluster of --kubeconfig and --kube-context, including the
right to read the workload's Secret. Values go only into the program's environment. The program gets
the signals of the command, which ends with the program's exit code.`,
		Example: `  radial run web -e staging -- npm start
  radial run deployment/api -n shop -- sh -c 'psql "$CONNECTION_DB_URL"'`,
		RunE: func(c *cobra.Command, args []string) error {
			dash := c.ArgsLenAtDash()
			if dash < 0 || dash > 2 || dash == len(args) {
				return exit.Usagef("the program must follow --, as in radial run deployment/web -- npm start")
			}
			if _, err := exec.LookPath(args[dash]); err != nil {
				return fmt.Errorf("cannot run %.200q: %w", args[dash], err)
			}
			cluster, w, err := findWorkload(c.Context(), f, &o, args[:dash])
			if err != nil {
				return err
			}
			// The program may need its connections while it reacts to a signal.
			forwarding, stop := context.WithCancel(context.WithoutCancel(c.Context()))
			defer stop()
			keep := context.AfterFunc(c.Context(), stop)
			environment, err := prepare(forwarding, cluster, w, container, takePorts)
			if !keep() {
				return c.Context().Err()
			} else if err != nil {
				return err
			}
			return execute(c.Context(), f.Term, args[dash:], environment)
		},
	}
	o.AddFlags(f, c, "p")
	o.NoFallback = true
	c.Flags().StringVarP(&container, "container", "c", "", "`name` of the container (default: the first with connection variables)")
	c.Flags().BoolVar(&takePorts, "take-ports", false, "also reach a container that has one of the workload's own ports; "+
		"the program must then listen on 127.0.0.1 or on another port")
	return c
}

// findWorkload returns the workload that the argument, if there is one, or the flags select.
func findWorkload(ctx context.Context, f *cmdutil.Factory, o *subject.Selector, args []string) (
	*pods.Cluster, *unstructured.Unstructured, error,
) {
	if len(args) == 0 && o.Application != "" {
		args = []string{"app", strings.TrimPrefix(o.Application, "app/")}
	}
	var s *pods.Subject
	var err error
	if len(args) > 0 {
		s, err = pods.Open(ctx, f, o, args...)
	} else {
		s, err = openNamespace(ctx, f, o)
	}
	if err != nil {
		return nil, nil, err
	}
	connected := slices.DeleteFunc(s.Owners, func(w *unstructured.Unstructured) bool { return findContainer(pods.SpecOf(w), "") == nil })
	switch len(connected) {
	case 0:
		return nil, nil, core.Errorf(core.CodeNotFound,
			"%s has no workload with connection variables: add a connection, or see radial why if its rollout is held", s.Name)
	case 1:
		return s.Cluster, connected[0], nil
	}
	return nil, nil, pods.Ambiguous(s.Name, connected)
}

// openNamespace returns the workloads of the selected namespace that keep running.
func openNamespace(ctx context.Context, f *cmdutil.Factory, o *subject.Selector) (*pods.Subject, error) {
	if o.Environment != "" || o.Group != "" {
		return nil, exit.Usagef("--environment and --group need a workload or --application")
	}
	o.Cluster.PreferDevelopmentCluster(f)
	cluster, err := pods.Connect(f, &o.Cluster)
	if err != nil {
		return nil, err
	}
	namespace, err := o.Cluster.SelectedNamespace()
	if err != nil {
		return nil, err
	}
	s := &pods.Subject{Cluster: cluster, Name: "namespace " + namespace}
	for _, k := range workload.Kinds {
		if k.Runs != workload.Continuously {
			continue
		}
		list, err := cluster.Dynamic.Resource(k.GroupVersionResource()).Namespace(namespace).List(ctx, metav1.ListOptions{})
		if err != nil {
			return nil, pods.Explain(err, "list", k.Resource, namespace)
		}
		for i := range list.Items {
			s.Owners = append(s.Owners, &list.Items[i])
		}
	}
	return s, nil
}

// prepare forwards the ports that a workload's variables lead to, and returns the variables as NAME=VALUE.
func prepare(ctx context.Context, cluster *pods.Cluster, w *unstructured.Unstructured, container string, takePorts bool) ([]string, error) {
	c := findContainer(pods.SpecOf(w), container)
	if c == nil {
		return nil, core.Errorf(core.CodeNotFound, "%s has no container %q with connection variables", pods.Describe(w), container)
	}
	references := newReferences(ctx, cluster, w.GetNamespace())
	env, err := references.expand(c)
	if err != nil {
		return nil, err
	}
	v, err := readVariables(env, references.lookup)
	if err != nil {
		return nil, err
	}
	r := redirection{cluster: cluster, namespace: w.GetNamespace(), ownPorts: pods.ToWorkload(w).Ports, takePorts: takePorts}
	values, err := r.apply(ctx, v.values)
	if err != nil {
		return nil, err
	}
	for alias, name := range v.aliases {
		values[alias] = values[name]
	}
	var environment []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if strings.ContainsRune(values[name], 0) {
			return nil, fmt.Errorf("variable %s has a NUL character, which no program can receive", name)
		}
		environment = append(environment, name+"="+values[name])
	}
	return environment, nil
}
