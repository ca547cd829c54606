package adopt

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/cli/access"
	"github.com/radial-project/radial/internal/cli/adopt"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/envsettings"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
)

// This file decides which namespaces radial adopt --all-namespaces takes, and into which application and environment.

// planeTimeout limits the wait for a control plane, without which the command also works.
const planeTimeout = 10 * time.Second

// Kubernetes, its distributions and Radial keep their own workloads in these namespaces.
var (
	systemPrefixes = []string{"kube-", "openshift-", "gke-"}
	systemNames    = []string{
		installation.Namespace, v1alpha1.PlatformNamespace, v1alpha1.ProviderNamespace, "openshift", "local-path-storage", "tigera-operator",
	}
)

// isSystem reports whether a namespace belongs to the platform. By convention, the names of those of add-ons end with -system.
func isSystem(ns adopt.Namespace) bool {
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(ns.Name, prefix) }
	isRadial := func(w adopt.Workload) bool { return w.Name == "radial-controller" || w.Name == "radial-server" }
	return slices.Contains(systemNames, ns.Name) || slices.ContainsFunc(systemPrefixes, hasPrefix) || strings.HasSuffix(ns.Name, "-system") ||
		slices.ContainsFunc(ns.Workloads, isRadial)
}

// suppliedApplication returns the application that a namespace or its team supplies, or "".
func suppliedApplication(n metav1.Object) string {
	name := strings.TrimSpace(n.GetAnnotations()[radapp.AnnotationDefaultApplication])
	if n.GetLabels()[access.TeamKey] != "" {
		return cmp.Or(name, n.GetName())
	}
	return name
}

func pinnedEnvironment(n metav1.Object) string {
	return strings.TrimSpace(n.GetAnnotations()[radapp.AnnotationFixedEnvironment])
}

// plane is what the control plane knows of the cluster. It is zero if that could not be read.
type plane struct {
	cluster      string
	environments []arm.Resource
	teams        []team.Team
}

// readPlane fails only if the command is interrupted.
func (o *adoptOptions) readPlane(ctx context.Context, f *cmdutil.Factory, cluster *adoptCluster) (plane, error) {
	if cluster.notInstalled {
		return plane{}, nil
	}

	limited, cancel := context.WithTimeout(ctx, planeTimeout)
	defer cancel()
	p, err := o.askPlane(limited, f)
	if err != nil {
		cluster.unread = append(cluster.unread,
			"the control plane, so a namespace may be proposed for an environment that refuses it: "+err.Error())
		return plane{}, ctx.Err()
	}
	return p, nil
}

func (o *adoptOptions) askPlane(ctx context.Context, f *cmdutil.Factory) (p plane, _ error) {
	cp, err := f.Connect()
	if err != nil {
		return p, err
	}
	if p.environments, err = cp.Names.ListKind(ctx, resolve.Environment, resolve.AnyGroup); err != nil {
		return p, err
	}
	if _, p.cluster, err = cmdutil.RequesterClients(ctx, f, cp, &o.cluster, core.LocalCluster); err != nil {
		return p, err
	}
	p.teams, err = access.ListTeams(ctx, cp.Names)
	return p, err
}

// optionsFor returns the options for one namespace, and the environment that its new workloads get, which is empty for the default.
func (p plane) optionsFor(n *corev1.Namespace, o adopt.Options) (_ adopt.Options, environment string) {
	o.ByNamespace = true
	namespace := core.Namespace{Cluster: p.cluster, Name: n.Name}
	teams := slices.DeleteFunc(slices.Clone(p.teams), func(t team.Team) bool { return t.IsPrefix() || !t.Has(namespace) })
	if len(teams) == 1 && suppliedApplication(n) == "" {
		o.Application = teams[0].Application()
	}

	if pinned := pinnedEnvironment(n); pinned != "" {
		o.Environment = "" // The namespace supplies it.
		return o, pinned
	}
	if len(teams) == 1 {
		o.Environment = team.EnvironmentReference(teams[0].Environment)
	}
	if strings.EqualFold(o.Environment, setup.DefaultName) { // An object that names no environment can follow a team later.
		o.Environment = ""
	}
	return o, o.Environment
}

// obstacle returns why a namespace cannot be adopted into an environment, or "".
func (p plane) obstacle(n *corev1.Namespace, environment string) string {
	if n.DeletionTimestamp != nil {
		return "it is being deleted"
	}
	if p.cluster == "" {
		return ""
	}

	environment = cmp.Or(environment, setup.DefaultName)
	i := slices.IndexFunc(p.environments, func(e arm.Resource) bool {
		id, _ := core.ParseID(e.ID) // The server wrote it.
		return strings.EqualFold(e.ID, environment) || strings.EqualFold(team.EnvironmentReference(id), environment)
	})
	if i < 0 {
		return fmt.Sprintf("environment %q does not exist, or you may not read it; select another with -e", environment)
	}

	namespace := core.Namespace{Cluster: p.cluster, Name: n.Name}
	if !namespace.AllowedBy(envsettings.AllowedNamespaces(p.environments[i])) {
		return fmt.Sprintf("environment %q refuses it; give it a team, or run: radial env update %[1]s --allow-namespace %s",
			environment, namespace)
	}
	return ""
}
