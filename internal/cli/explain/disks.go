package explain

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/kube"
	"github.com/radial-project/radial/internal/cli/pods"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/core"
)

// DiskWarnings returns a warning for each full disk of a database, of an application's databases, or of those in a workload's namespace.
// Such a database is ready, although it refuses writes.
func DiskWarnings(ctx context.Context, f *cmdutil.Factory, k *cmdutil.KubernetesFlags, id core.ID, subject arm.Cause) (all []arm.Cause) {
	clients, err := k.Clients("examine")
	if err != nil {
		return nil
	}
	if f.Connection == nil {
		return nil
	}

	clients = clients.WithoutWarnings()
	resources := []string{id.String()}
	switch {
	case id.Plane.Name == "":
		resources = requestedBeside(ctx, clients, subject)
	case core.IsApplication(id.Type()):
		// The explanation says if the server cannot be reached.
		members, _ := f.Connection.Names.ListMembers(ctx, resolve.Filter{Group: id.Group(), Application: id.String(), ReadOnly: true})
		for _, m := range members {
			resources = append(resources, m.ID)
		}
	}

	for _, d := range pods.FindFullDisks(ctx, f.Connection.API, clients, resources) {
		all = append(all, arm.Cause{
			ID: d.Resource.String(), Kind: d.Resource.Type(), Name: d.Resource.Name(),
			Reason: pods.ReasonDiskFull, Message: d.Cause() + ": " + d.NextStep(),
		})
	}
	return all
}

// requestedBeside returns the resource of a Recipe, or those of all Recipes in the namespace of another object.
func requestedBeside(ctx context.Context, clients *kube.Clients, subject arm.Cause) (resources []string) {
	cluster, err := clients.Dynamic()
	if err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	recipes, err := cluster.Resource(cmdutil.RecipesGVR).Namespace(subject.Namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil
	}

	for _, r := range recipes.Items {
		if subject.Kind != "Recipe" || subject.Name == r.GetName() {
			resources = append(resources, core.StringAt(r.Object, "status", "resource"))
		}
	}
	return resources
}
