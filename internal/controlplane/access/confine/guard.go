package confine

import (
	"context"
	"slices"
	"strings"
	"sync"

	psa "k8s.io/pod-security-admission/api"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// GroupsAnnotation grants the namespace to resource groups. It lists their names, separated by commas.
//
//radial:annotation on namespaces; by users and radial env create
const GroupsAnnotation = "radapp.io/resource-groups"

// platformAccounts mark a namespace in which Radial is installed, in any cluster.
var platformAccounts = []string{installation.ServerAccount, installation.ControllerAccount}

// guard confines one run of a caller who is not root.
type guard struct {
	policy *Policy
	// group is the resource group whose grants apply.
	group core.ID
	// environment, unless it is zero, limits the run to the namespaces in named.
	environment core.ID
	named       []core.Namespace
	// approved namespaces need no grant in the cluster.
	approved []core.Namespace
	// allNamespaces grants every namespace that is not the platform's.
	allNamespaces bool
	// callerNamespace is that of the caller's ServiceAccount, zero for a user.
	callerNamespace core.Namespace
	// writer, unless it is zero, is the namespace of a DeploymentTemplate for which named was narrowed.
	writer core.Namespace
	// tenant, unless it is zero, is the group of the resource that a recipe runs for. home has the namespace of its environment, and
	// that of the object which has asked for it.
	tenant core.ID
	home   []core.Namespace

	mu                sync.Mutex
	namespaces        map[core.Namespace]namespaceInfo
	applicationGroups map[string][]core.ID
}

// namespaceInfo holds the metadata of a namespace, and whether it belongs to the platform.
type namespaceInfo struct {
	extension.Metadata
	platform bool
}

func forbidden(format string, args ...any) error {
	return core.Errorf(core.CodeForbidden, format, args...)
}

// limitTo limits the guard to the namespaces that an environment names.
func (g *guard) limitTo(ctx context.Context, environment core.Resource) (err error) {
	g.environment = environment.ID
	g.named, g.approved, err = g.policy.namespacesOf(ctx, environment)
	return err
}

// Check implements [extension.Guard].
func (g *guard) Check(ctx context.Context, a extension.Access) error {
	if isKind(a, "", "Namespace") && !a.Write {
		a.Namespace = a.Name // A caller may read the namespaces that it may use.
	}
	if a.Namespace == "" {
		return forbidden("only root may use cluster-scoped objects with the server's credentials: " +
			"have root deploy it, or use a kubeconfig of your own (scope UserOwned)")
	}
	ns, err := g.lookupNamespace(ctx, a)
	if err != nil {
		return err
	}
	if ns.platform {
		return forbidden("namespace %s belongs to the platform, and only root may use it: choose another namespace", a.Namespace)
	}
	if err := g.checkGrant(a, ns); err != nil {
		return err
	}
	if err := g.checkTenant(ctx, a, ns); err != nil {
		return err
	}
	return g.policy.checkObject(a, ns.Labels[psa.EnforceLevelLabel] == string(psa.LevelPrivileged))
}

// checkGrant refuses a namespace that has not been granted to the run.
func (g *guard) checkGrant(a extension.Access, ns namespaceInfo) error {
	name := namespaceIn(a.Cluster, a.Namespace)
	if !g.writer.IsZero() && !slices.Contains(g.named, name) {
		return forbidden("a resource of a DeploymentTemplate in namespace %[1]s may not use namespace %[2]s: make %[1]s the namespace of "+
			"its application, or have the role Owner assigned to namespace:%[1]s at environment %[3]s", g.writer, name, g.environment)
	}
	if !g.environment.IsZero() && !slices.Contains(g.named, name) {
		return forbidden("namespace %s is not allowed for this resource in environment %s: its Owner can allow it with "+
			"`radial env update %s --allow-namespace %s` (a Recipe object can use only its own namespace and the environment's)",
			a.Namespace, g.environment, g.environment.Name(), name)
	}
	if g.allNamespaces || slices.Contains(g.approved, name) || g.grantedTo(g.group, a, ns) {
		return nil
	}
	// The caller's namespace may contain other accounts, so objects that hold or obtain credentials require a
	// grant even there.
	if _, assigned := ns.Annotations[GroupsAnnotation]; name == g.callerNamespace && !assigned && isKind(a, "", "ConfigMap") && !a.Foreign {
		return nil
	}
	return forbidden("namespace %[1]s is not granted to resource group %[2]s: a cluster administrator can grant it with "+
		"`kubectl annotate namespace %[1]s %[3]s=%[2]s` (several groups are separated by commas)", a.Namespace, g.group.Name(), GroupsAnnotation)
}

// grantedTo reports whether a namespace lists a group. A namespace of the server's own cluster
// that has no such annotation, and is not a project's, belongs to the group of the same name.
func (g *guard) grantedTo(group core.ID, a extension.Access, ns namespaceInfo) bool {
	groups, assigned := ns.Annotations[GroupsAnnotation]
	if !assigned && strings.EqualFold(a.Cluster, g.policy.Cluster) && !strings.HasPrefix(a.Namespace, v1alpha1.NamespacePrefix) {
		groups = a.Namespace
	}
	return slices.ContainsFunc(strings.Split(groups, ","), func(name string) bool {
		return core.GroupID(strings.TrimSpace(name)).Equal(group)
	})
}

// lookupNamespace reads the namespace of an access, and caches it for the run.
func (g *guard) lookupNamespace(ctx context.Context, a extension.Access) (namespaceInfo, error) {
	if g.policy.isReserved(a.Cluster, a.Namespace) {
		return namespaceInfo{platform: true}, nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	key := namespaceIn(a.Cluster, a.Namespace)
	ns, ok := g.namespaces[key]
	if ok {
		return ns, nil
	}
	meta, err := a.Lookup(ctx, "namespaces", "", a.Namespace)
	if err != nil {
		return ns, err
	}
	if meta != nil {
		ns.Metadata = *meta
	}
	for _, name := range platformAccounts {
		account, err := a.Lookup(ctx, "serviceaccounts", a.Namespace, name)
		if err != nil {
			return ns, err
		}
		ns.platform = ns.platform || account != nil
	}
	if g.namespaces == nil {
		g.namespaces = map[core.Namespace]namespaceInfo{}
	}
	g.namespaces[key] = ns
	return ns, nil
}

// isReserved reports whether a namespace belongs to the platform because of its name.
func (p *Policy) isReserved(cluster, name string) bool {
	project, isProject := strings.CutPrefix(name, v1alpha1.NamespacePrefix)
	return strings.HasPrefix(name, "kube-") || name == installation.Namespace ||
		name == p.Namespace && strings.EqualFold(cluster, p.Cluster) ||
		isProject && slices.Contains(v1alpha1.ReservedProjects(), project)
}
