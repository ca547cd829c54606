// Package subject finds the application, workload or resource that the argument of radial why, show, logs, port-forward
// and run names.
package subject

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/cmd/projects"
	"github.com/radial-project/radial/internal/cli/cmd/wait"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/diagnose"
)

// Help lists the forms of an argument, for the help of a command.
const Help = `  app/NAME         an application; --environment selects among those with one name
  deployment/NAME, statefulset/NAME, daemonset/NAME, job/NAME, cronjob/NAME, pod/NAME, recipe/NAME
                   an object in the cluster of --kubeconfig and --kube-context
  service/NAME     a service of the project in --project
  TYPE/NAME, ID    a resource
  NAME             the application or resource with that name, in the current environment if that has one`

// Selector holds the flags that select a subject.
type Selector struct {
	resolve.Filter
	Cluster cmdutil.KubernetesFlags
	// PreferMember gives a name to a workload or a resource even if an application has it too.
	PreferMember bool

	project string
}

// AddFlags adds the flags and completes the first argument. projectShorthand is the letter of --project, if it has one.
func (o *Selector) AddFlags(f *cmdutil.Factory, c *cobra.Command, projectShorthand string) {
	o.Cluster.Development, o.ReadOnly = true, true
	c.ValidArgsFunction = f.CompleteArgs(wait.CompleteTargets(&o.Cluster, "pod", "service"))
	o.Cluster.Add(f, c)
	o.Cluster.AddNamespace(f, c, "namespace of a workload or Recipe (default: the kubeconfig context's namespace)")
	f.GroupFlag(c, &o.Group, "resource group of an application or a resource (default: search all groups)")
	f.EnvironmentFlag(c, &o.Environment, "environment of an application or a resource (default: the current one, or else all)")
	f.ApplicationFlag(c, &o.Application, "application of a resource (default: search all applications)")
	c.Flags().StringVarP(&o.project, "project", projectShorthand, "", "`project` of a service (default: $RADIAL_PROJECT)")
	f.CompleteFlag(c, "project", projects.Complete)
}

// otherKinds are the kinds besides workloads that are found in the selected cluster, with kubectl's short names.
var otherKinds = []struct{ group, kind, short string }{{"", "Pod", "po"}, {radapp.GroupVersion.Group, "Recipe", "recipe"}}

// Find returns the id of an argument. An object in the selected cluster has an id without a cluster name. In developer mode,
// it selects the development cluster unless the user has selected another.
func (o *Selector) Find(ctx context.Context, f *cmdutil.Factory, arg string) (core.ID, error) {
	if _, err := f.Connect(); err != nil && !core.IsCode(err, core.CodeUnavailable) {
		return core.ID{}, err
	}
	o.Cluster.PreferDevelopmentCluster(f)
	if _, ok := resolve.ApplicationName(arg); ok || arg != "" && !strings.Contains(arg, "/") {
		return o.named(ctx, f, arg)
	}
	for _, prefix := range []string{"resource/", "resources/"} { // radial wait requires one of these.
		arg = strings.TrimPrefix(arg, prefix)
	}
	if id := "/" + strings.TrimLeft(arg, "/"); strings.HasPrefix(strings.ToLower(id), "/planes/") {
		return resolve.ParseResourceID(id)
	}
	i := strings.LastIndexByte(arg, '/')
	if i <= 0 || i == len(arg)-1 {
		return core.ID{}, exit.Usagef("%.200q is not NAME, KIND/NAME, TYPE/NAME or a resource id: for example, use app/shop", arg)
	}
	kind, name := strings.ToLower(arg[:i]), arg[i+1:]
	if k := workload.ParseKind(kind); k != nil {
		return o.object(k.Group, k.Name, name)
	}
	for _, k := range otherKinds {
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
	return cp.Names.FindOfType(ctx, o.Filter, arg[:i], name)
}

// named finds app/NAME, or a name without a kind.
func (o *Selector) named(ctx context.Context, f *cmdutil.Factory, arg string) (core.ID, error) {
	cp, err := f.Connect()
	if err != nil {
		return core.ID{}, err
	}
	first, second := cp.Names.FindApplication, cp.Names.FindMember
	if strings.Contains(arg, "/") {
		second = nil
	} else if o.PreferMember || o.Application != "" {
		first, second = second, first
	}
	r, err := first(ctx, o.Filter, arg)
	if core.IsCode(err, core.CodeNotFound) && second != nil {
		if other, otherErr := second(ctx, o.Filter, arg); !core.IsCode(otherErr, core.CodeNotFound) {
			return other.ParsedID, otherErr
		}
	}
	return r.ParsedID, err
}

// InKubeconfig reports whether an id that [Selector.Find] has returned is that of an object in the selected cluster.
func InKubeconfig(id core.ID) bool { return id.Plane.Name == "" }

func (o *Selector) object(group, kind, name string) (core.ID, error) {
	namespace := o.Cluster.Namespace
	switch {
	case o.Environment != "" || o.Application != "":
		return core.ID{}, exit.Usagef("--environment and --application do not select a %s: use --namespace, or its name without a kind", kind)
	case len(validation.IsDNS1123Subdomain(name)) > 0:
		return core.ID{}, exit.Usagef("invalid name %.200q: must be at most 253 lowercase letters, digits, dashes and dots", name)
	case namespace != "" && len(validation.IsDNS1123Label(namespace)) > 0:
		return core.ID{}, exit.Usagef("invalid --namespace %.200q: must be at most 63 lowercase letters, digits and dashes", namespace)
	case namespace == "":
		namespace, _, _ = o.Cluster.ClientConfig().Namespace() // An unusable kubeconfig is reported by the first read.
	}
	return core.KubernetesID("", cmp.Or(namespace, metav1.NamespaceDefault), group, kind, name), nil
}
