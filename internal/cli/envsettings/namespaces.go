// Package envsettings interprets an environment's properties: its cluster and namespaces, and the values that may be secrets.
package envsettings

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/core"
)

// AllowedNamespaces returns the namespaces whose objects may use an environment.
func AllowedNamespaces(env arm.Resource) []string {
	var names []string
	switch list := env.Properties["allowedNamespaces"].(type) {
	case []any:
		for _, n := range list {
			names = append(names, fmt.Sprint(n))
		}
	case []string:
		names = list
	}
	return names
}

// Cluster returns the name of the cluster in which an environment's recipes create objects.
func Cluster(env arm.Resource) string {
	return strings.ToLower(cmp.Or(core.StringAt(env.Properties, "providers", "kubernetes", "cluster"),
		core.StringAt(env.Properties, "compute", "cluster"), core.LocalCluster))
}

// SetCluster sets the cluster of an environment, whose path depends on the environment's type.
func SetCluster(env *arm.Resource, cluster string) {
	if !core.SameCluster(Cluster(*env), cluster) {
		computeOf(env)["cluster"] = cluster
	}
}

// Namespace returns the namespace in which an environment's recipes create objects.
func Namespace(env arm.Resource) core.Namespace {
	return core.Namespace{Cluster: Cluster(env), Name: resolve.NamespaceOf(env)}
}

// computeOf returns the object that has the cluster and the namespace of an environment, and adds it if it is missing.
func computeOf(env *arm.Resource) map[string]any {
	if strings.HasPrefix(env.Type, "Radius.Core/") {
		return setup.Object(setup.Object(env.Properties, "providers"), "kubernetes")
	}
	return setup.Object(env.Properties, "compute")
}

// GroupsAnnotation lists the resource groups to which a namespace is granted. Package confine reads it.
const GroupsAnnotation = "radapp.io/resource-groups"

// ChangeNamespaces sets the namespace of an environment unless that is empty, and changes its allowed namespaces.
func ChangeNamespaces(env *arm.Resource, namespace string, allow, disallow []string) {
	before := AllowedNamespaces(*env)
	now := slices.DeleteFunc(slices.Clone(before), func(n string) bool { return slices.Contains(disallow, n) })
	for _, n := range allow {
		if !slices.Contains(now, n) {
			now = append(now, n)
		}
	}
	if !slices.Equal(before, now) {
		env.Properties["allowedNamespaces"] = now
	}
	if namespace != "" {
		computeOf(env)["namespace"] = namespace
	}
}
