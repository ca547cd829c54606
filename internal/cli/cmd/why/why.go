// Package why implements radial why.
package why

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/cmd/projects"
	"github.com/radial-project/radial/internal/cli/cmd/wait"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/diagnose"
)

// whyOptions are the flags of radial why.
type whyOptions struct {
	cluster        cmdutil.KubernetesFlags
	group, project string
}

// NewCommand returns radial why.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	o := whyOptions{cluster: cmdutil.KubernetesFlags{Development: true}}
	c := &cobra.Command{
		Use: "why KIND/NAME | TYPE/NAME | ID", Short: "Explain why a workload or a resource is not ready", Args: cobra.RangeArgs(1, 2),
		ValidArgsFunction: f.CompleteArgs(wait.CompleteTargets(&o.cluster, "pod", "service")),
		Long: `Follow a workload or a resource through its connections, Recipes, operations, objects, pods and
events to the root cause of its problem, and show the next step.

  deployment/NAME, statefulset/NAME, daemonset/NAME, job/NAME, cronjob/NAME, pod/NAME, recipe/NAME
                   an object in the cluster of --kubeconfig and --kube-context
  service/NAME     a service of the project in --project
  TYPE/NAME, ID    a resource

The command changes nothing and reads no Secrets or logs. It lists what it could not check. In
developer mode, it uses the development cluster unless you select another one.

The exit code is 0 if the subject is ready, 1 if it is not, and 4 if it does not exist.`,
		Example: `  radial why deployment/web -n shop
  radial why Applications.Datastores/redisCaches/db -o json
  radial why service/reports -p shop`,
		RunE: func(c *cobra.Command, args []string) error {
			return runWhy(c.Context(), f, &o, strings.Join(args, "/"))
		},
	}
	o.cluster.Add(f, c)
	o.cluster.AddNamespace(f, c,
		"namespace of a workload or Recipe (default: the kubeconfig context's namespace)")
	f.GroupFlag(c, &o.group, "resource group of a resource given as TYPE/NAME (default: search all groups)")
	c.Flags().StringVarP(&o.project, "project", "p", "", "`project` of a service (default: $RADIAL_PROJECT)")
	f.CompleteFlag(c, "project", projects.Complete)
	return c
}

func runWhy(ctx context.Context, f *cmdutil.Factory, o *whyOptions, arg string) error {
	if _, err := f.Connect(); err != nil && !core.IsCode(err, core.CodeUnavailable) {
		return err
	}
	o.cluster.PreferDevelopmentCluster(f)
	subject, err := o.subject(ctx, f, arg)
	if err != nil {
		return err
	}
	sources := whySources(f, &o.cluster)
	stop := f.Term.StartSpinner("examining " + arg)
	explanation, err := diagnose.Explain(ctx, sources, subject)
	stop()
	if err == nil && explanation.Chain[0].Reason == diagnose.ReasonNotFound {
		err = core.Errorf(core.CodeNotFound, "%s does not exist", diagnose.Describe(explanation.Chain[0]))
	}
	if core.IsCode(err, core.CodeNotFound) {
		return suggestSubject(ctx, f, sources, subject, err)
	} else if err != nil {
		return err
	}
	if err := f.Term.Show(ui.View{Data: explanation, Text: diagnose.Text(explanation)}); err != nil || explanation.Ready {
		return err
	}
	return exit.ErrNotReady
}

// whyKinds are the kinds besides workloads that radial why finds in the selected cluster, with kubectl's short names.
var whyKinds = []struct{ group, kind, short string }{{"", "Pod", "po"}, {radapp.GroupVersion.Group, "Recipe", "recipe"}}

// subject returns the id of the argument. An object in the selected cluster has an id without a cluster name.
func (o *whyOptions) subject(ctx context.Context, f *cmdutil.Factory, arg string) (core.ID, error) {
	for _, prefix := range []string{"resource/", "resources/"} { // radial wait requires one of these.
		arg = strings.TrimPrefix(arg, prefix)
	}
	if id := "/" + strings.TrimLeft(arg, "/"); strings.HasPrefix(strings.ToLower(id), "/planes/") {
		return resolve.ParseResourceID(id)
	}
	i := strings.LastIndexByte(arg, '/')
	if i <= 0 || i == len(arg)-1 {
		return core.ID{}, exit.Usagef("%.200q is not KIND/NAME, TYPE/NAME or a resource id: for example, use deployment/web", arg)
	}
	kind, name := strings.ToLower(arg[:i]), arg[i+1:]
	if k := workload.ParseKind(kind); k != nil {
		return o.object(k.Group, k.Name, name)
	}
	for _, k := range whyKinds {
		singular := strings.ToLower(k.kind)
		if slices.Contains([]string{singular, singular + "s", k.short}, strings.TrimSuffix(kind, "."+k.group)) {
			return o.object(k.group, k.kind, name)
		}
	}
	if slices.Contains([]string{"service", "services", "svc"}, kind) {
		project := cmp.Or(o.project, f.Getenv("RADIAL_PROJECT"))
		if project == "" {
			return core.ID{}, exit.Usagef("a service needs a project: set --project or RADIAL_PROJECT")
		}
		return core.GroupID(v1alpha1.Namespace(project)).Resource(diagnose.TypeService, name),
			cmp.Or(cmdutil.ValidateName("project", project), cmdutil.ValidateName("service", name))
	}
	cp, err := f.Connect()
	if err != nil {
		return core.ID{}, err
	}
	id, _, err := cp.Names.Target(ctx, o.group, []string{arg[:i], name})
	return id, err
}

func (o *whyOptions) object(group, kind, name string) (core.ID, error) {
	namespace := o.cluster.Namespace
	switch {
	case len(validation.IsDNS1123Subdomain(name)) > 0:
		return core.ID{}, exit.Usagef("invalid name %.200q: must be at most 253 lowercase letters, digits, dashes and dots", name)
	case namespace != "" && len(validation.IsDNS1123Label(namespace)) > 0:
		return core.ID{}, exit.Usagef("invalid --namespace %.200q: must be at most 63 lowercase letters, digits and dashes", namespace)
	case namespace == "":
		namespace, _, _ = o.cluster.ClientConfig().Namespace() // An unusable kubeconfig is reported by the first read.
	}
	return core.KubernetesID("", cmp.Or(namespace, metav1.NamespaceDefault), group, kind, name), nil
}

// suggestSubject adds similar names to the error for a subject that does not exist, if they can be listed.
func suggestSubject(ctx context.Context, f *cmdutil.Factory, sources diagnose.Sources, id core.ID, err error) error {
	var known []string
	if id.Plane.Name == "" {
		namespace, gk := id.Scopes[0].Name, schema.GroupKind{Group: strings.TrimPrefix(id.Provider, "core"), Kind: id.Types[0].Type}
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
