// Package run implements radial run.
package run

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/pods"
	"github.com/radial-project/radial/internal/cli/subject"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/core/workload"
)

const help = `Open the prompt of a database, or run a program on this machine with the CONNECTION_ variables of a
workload or a resource. Hosts in the cluster are forwarded to ports of 127.0.0.1 while the program runs.

For a database, the command starts psql, mysql, mongosh or redis-cli from your PATH, and signs it in.
To give that client arguments, name it after --. A host without a port gets a loopback address at
which its ports keep their numbers.

For a workload, a program also gets what the pod has from the Secrets of its Recipes, such as
DATABASE_URL, and the variables that are built from any of these. It gets only keys that a Recipe
writes, and never PATH, LD_*, NODE_OPTIONS or the like. If your shell has set a variable from such a
Secret, a terminal asks which to use. Without a terminal, the shell's stays, with a warning.

` + subject.Help + `

Without a name, it takes the only workload with connections in --application, or else in --namespace.
It refuses to leave the current environment unless -e or -n asks for it. An id or -g is not enough.
The command uses your own permissions in the cluster of --kubeconfig and --kube-context, and needs
to read the connection's Secret. A password goes only into the program's environment. The program
gets the signals of the command, which ends with the program's exit code.`

type options struct {
	subject.Selector
	factory   *cmdutil.Factory
	container string
	takePorts bool
}

// NewCommand returns radial run.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	o := &options{Selector: subject.Selector{PreferMember: true}, factory: f}
	c := &cobra.Command{
		Use: "run [" + subject.Usage + "] [-- COMMAND [ARGUMENT ...]]", Args: cobra.MinimumNArgs(1),
		Short: "Open a database's prompt, or run a local program with connection variables", Long: help,
		Example: `  radial run db -e staging
  radial run db -e staging -- psql -c 'SELECT count(*) FROM orders'
  radial run web -e staging -- npm start`,
		RunE: func(c *cobra.Command, args []string) error {
			dash := c.ArgsLenAtDash()
			if dash < 0 && len(args) == 1 {
				return o.run(c.Context(), args, nil)
			}
			if dash < 0 || dash > 2 || dash == len(args) {
				return missingProgram()
			}
			if _, err := exec.LookPath(args[dash]); err != nil {
				return fmt.Errorf("cannot run %.200q: %w", args[dash], err)
			}
			return o.run(c.Context(), args[:dash], args[dash:])
		},
	}
	o.AddFlags(f, c, "p")
	c.Flags().StringVarP(&o.container, "container", "c", "", "`name` of the container (default: the first with connection variables)")
	c.Flags().BoolVar(&o.takePorts, "take-ports", false, "also reach a container that has one of the workload's own ports; "+
		"the program must then listen on 127.0.0.1 or on another port")
	return c
}

func missingProgram() error {
	return exit.Usagef("the program must follow --, as in radial run web -- npm start; only a database needs none")
}

func (o *options) run(ctx context.Context, name, command []string) error {
	s, err := o.open(ctx, name)
	if err != nil {
		return err
	}
	p := &program{command: command}
	defer p.removeFiles()

	// The program may need its connections while it reacts to a signal.
	forwarding, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	keep := context.AfterFunc(ctx, stop)
	err = o.prepare(forwarding, s, p)
	if !keep() {
		return ctx.Err()
	} else if err != nil {
		return err
	}
	return p.execute(ctx, o.factory.Term)
}

// open returns what the argument, if there is one, or the flags select.
func (o *options) open(ctx context.Context, args []string) (*pods.Subject, error) {
	o.NoFallback = o.Cluster.Namespace == ""
	if len(args) == 0 && o.Application != "" {
		args = []string{"app", strings.TrimPrefix(o.Application, "app/")}
	}
	if len(args) == 0 {
		return openNamespace(ctx, o.factory, &o.Selector)
	}
	return pods.Open(ctx, o.factory, &o.Selector, args...)
}

// lacksVariables returns the error for a subject none of whose workloads has connection variables.
func lacksVariables(s *pods.Subject) error {
	for _, w := range s.Owners {
		intent := workload.ParseIntent(w.GetAnnotations())
		i := slices.IndexFunc(intent.Uses, func(c workload.Connection) bool { return c.WorkloadURL() == "" })
		if i >= 0 && !intent.Connected() && w.GetKind() != "Recipe" {
			name := intent.Uses[i].Name
			return core.Errorf(core.CodeNotFound,
				"%s has no connection variables, because %s injects none: rename it to %s, which restarts the pods",
				pods.Describe(w), radapp.AnnotationUses+name, radapp.AnnotationConnection+name)
		}
	}
	return core.Errorf(core.CodeNotFound,
		"%s has no workload with connection variables: add a connection, or see radial why if its rollout is held", s.Name)
}

// prepare gives a program the connections of the subject's workload, or else the connection to the subject itself.
func (o *options) prepare(ctx context.Context, s *pods.Subject, p *program) error {
	noVariables := lacksVariables(s) // The next statement changes the owners.
	secrets := map[*unstructured.Unstructured]recipeSecrets{}
	connected := slices.DeleteFunc(s.Owners, func(w *unstructured.Unstructured) bool {
		secrets[w] = readRecipeSecrets(ctx, s.Cluster, w)
		return findContainer(pods.SpecOf(w), "", secrets[w]) == nil
	})
	if injected := slices.DeleteFunc(slices.Clone(connected), lacksConnectionVariables); len(injected) > 0 {
		connected = injected // A workload that only reads a Secret does not make the choice ambiguous.
	}

	offersConnection := !s.Resource.IsZero() && !core.IsApplication(s.Resource.Type()) && !connection.IsContainer(s.Resource.Type())
	switch {
	case offersConnection && (len(connected) == 0 || len(p.command) == 0):
		return o.prepareForResource(ctx, s, p)
	case len(p.command) == 0:
		return missingProgram()
	case len(connected) == 0:
		return noVariables
	case len(connected) > 1:
		return pods.Ambiguous(s.Name, connected)
	}

	w := connected[0]
	err := o.checkEnvironment(pods.Describe(w), w.GetNamespace(), func() ([]string, error) { return o.environmentsOf(ctx, s, w) })
	if err == nil {
		p.variables, err = o.variablesOf(ctx, s.Cluster, w, secrets[w])
	}
	return err
}

func lacksConnectionVariables(w *unstructured.Unstructured) bool {
	return findContainer(pods.SpecOf(w), "", nil) == nil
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

// variablesOf forwards the ports that a workload's variables lead to, and returns the variables.
func (o *options) variablesOf(
	ctx context.Context, cluster *pods.Cluster, w *unstructured.Unstructured, secrets recipeSecrets,
) (map[string]string, error) {
	spec := pods.SpecOf(w)
	c := cmp.Or(findContainer(spec, o.container, nil), findContainer(spec, o.container, secrets))
	if c == nil {
		return nil, core.Errorf(core.CodeNotFound, "%s has no container %q with connection variables", pods.Describe(w), o.container)
	}
	v, err := readContainer(newReferences(ctx, cluster, w.GetNamespace()), c, secrets, cluster.Notify)
	if err != nil {
		return nil, err
	}

	r := redirection{cluster: cluster, namespace: w.GetNamespace(), ownPorts: pods.ToWorkload(w).Ports, takePorts: o.takePorts}
	values, err := r.apply(ctx, v.values)
	if err != nil {
		return nil, err
	}
	for alias, name := range v.aliases {
		values[alias] = values[name]
	}
	return values, yieldToShell(o.factory.Term, os.LookupEnv, values, v.fromRecipes)
}

// readContainer returns the variables that a program gets in place of a container, and warns of those that it does not get.
func readContainer(r references, c *corev1.Container, secrets recipeSecrets, notify func(string)) (variables, error) {
	warn := func(secret string, err error) {
		notify(fmt.Sprintf("Warning: the program gets no variable from Secret %s: %v.", secret, err))
	}
	env, err := r.expand(c, secrets, warn)
	if err != nil {
		return variables{}, err
	}
	v, err := readVariables(env, r.withoutUnreadable(secrets, c, warn), r.lookup)
	if err != nil {
		return v, err
	}

	if len(v.foreign) > 0 {
		notify("Warning: the program does not get the pod's " + strings.Join(v.foreign, ", ") +
			": radial run passes only the keys of a Secret that a connected Recipe has written.")
	}
	if len(v.unsafe) > 0 {
		notify("Warning: the program does not get the pod's " + strings.Join(v.unsafe, ", ") +
			": radial run passes no variable that controls programs on this machine.")
	}
	return v, nil
}
