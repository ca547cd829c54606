package env

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/envsettings"
	"github.com/radial-project/radial/internal/cli/kube"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
)

// namespaceState says what became of the namespace of a new environment.
type namespaceState struct {
	Name string `json:"name"`
	// Result is created, unchanged, or unknown if the namespace could neither be read nor created.
	Result string `json:"result"`
	// Cluster is the address of the cluster's API.
	Cluster string `json:"cluster,omitempty"`
	Warning string `json:"warning,omitempty"`
}

func (n namespaceState) text() string {
	switch n.Result {
	case "created":
		return fmt.Sprintf("%s (created in %s)", n.Name, n.Cluster)
	case "unchanged":
		return fmt.Sprintf("%s (exists in %s)", n.Name, n.Cluster)
	}
	return n.Name + " (not created)"
}

// ensureNamespace creates the namespace of an environment with the user's rights, and grants it to the environment's groups.
// It never changes an existing one. The namespace may be somebody else's to create, so a failure is only a warning.
func (o *createOptions) ensureNamespace(
	ctx context.Context, f *cmdutil.Factory, cp *cmdutil.ControlPlane, env *arm.Resource,
) (namespaceState, error) {
	state := namespaceState{Name: resolve.NamespaceOf(*env), Result: "unknown"}
	groups := slices.Compact([]string{ui.GroupFromID(env.ID), resolve.DefaultGroup(env)})
	grant := fmt.Sprintf("kubectl annotate namespace %s %s=%s", state.Name, envsettings.GroupsAnnotation, strings.Join(groups, ","))
	clients, err := cmdutil.EnvironmentClients(ctx, f, cp, &o.cluster, envsettings.Cluster(*env))
	var namespace *corev1.Namespace
	if err == nil {
		state.Cluster = clients.Config.Host
		namespace, state.Result, err = createNamespace(ctx, clients, state.Name, groups)
	}
	switch {
	case err != nil:
		state.Warning = fmt.Sprintf("cannot create the namespace %s: %v. Deployments fail until it exists: repeat this command, "+
			"or have an administrator run kubectl create namespace %[1]s && %[3]s", state.Name, err, grant)
	case namespace.DeletionTimestamp != nil:
		state.Warning = fmt.Sprintf("the namespace %s is being deleted: repeat this command when it is gone", state.Name)
	case strings.HasPrefix(cp.API.URL(), "https:") && !isGranted(namespace, groups[0]): // Developer mode confines nobody.
		state.Warning = fmt.Sprintf("the existing namespace %s is granted to this environment only if root or an Owner of the installation "+
			"has created the environment. Otherwise have an administrator run %s", state.Name, grant)
	}
	return state, ctx.Err()
}

// createNamespace returns the namespace, and the result for a [namespaceState].
func createNamespace(ctx context.Context, clients *kube.Clients, name string, groups []string) (*corev1.Namespace, string, error) {
	typed, err := clients.Typed()
	if err != nil {
		return nil, "unknown", err
	}
	namespaces := typed.CoreV1().Namespaces()
	namespace, err := namespaces.Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) || apierrors.IsForbidden(err) {
		meta := metav1.ObjectMeta{Name: name, Annotations: map[string]string{envsettings.GroupsAnnotation: strings.Join(groups, ",")}}
		if namespace, err = namespaces.Create(ctx, &corev1.Namespace{ObjectMeta: meta}, metav1.CreateOptions{}); err == nil {
			return namespace, "created", nil
		}
		if apierrors.IsAlreadyExists(err) {
			namespace, err = &corev1.Namespace{}, nil
		}
	}
	if err != nil {
		return nil, "unknown", err
	}
	return namespace, "unchanged", nil
}

func isGranted(namespace *corev1.Namespace, group string) bool {
	return slices.ContainsFunc(strings.Split(namespace.Annotations[envsettings.GroupsAnnotation], ","), func(listed string) bool {
		return strings.EqualFold(strings.TrimSpace(listed), group)
	})
}
