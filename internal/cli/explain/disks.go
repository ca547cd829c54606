package explain

import (
	"context"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/kube"
	"github.com/radial-project/radial/internal/cli/pods"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/core"
)

const disksCheck = "whether a database's disk is full"

// AddFullDisks warns of each full disk of a database, of an application's databases, or of those in a workload's namespace.
// Such a database is ready, although it refuses writes.
func AddFullDisks(ctx context.Context, f *cmdutil.Factory, k *cmdutil.KubernetesFlags, id core.ID, e *arm.Explanation) {
	if f.Connection == nil {
		return
	}
	connect := sync.OnceValues(func() (*kube.Clients, error) {
		clients, err := k.Clients("measure it in")
		if err != nil {
			return nil, err
		}
		return clients.WithoutWarnings(), nil
	})

	resources, err := relatedResources(ctx, f.Connection, connect, id, e.Chain[0])
	if err != nil {
		skip(e, disksCheck, err)
		return
	}

	disks, err := pods.FindFullDisks(ctx, f.Connection.API, connect, resources)
	for _, d := range disks.Full {
		e.Warnings = append(e.Warnings, arm.Cause{
			ID: d.Resource.String(), Kind: d.Resource.Type(), Name: d.Resource.Name(),
			Reason: pods.ReasonDiskFull, Message: d.Cause() + ": " + d.NextStep(),
		})
	}
	if err != nil {
		skip(e, disksCheck, err)
	}
}

// relatedResources returns the ids of the resources whose disks matter to a subject.
func relatedResources(
	ctx context.Context, cp *cmdutil.ControlPlane, connect pods.Connector, id core.ID, subject arm.Cause,
) (resources []string, _ error) {
	if id.Plane.Name == "" {
		return requestedBeside(ctx, connect, subject)
	}
	if !core.IsApplication(id.Type()) {
		return []string{id.String()}, nil
	}

	members, err := cp.Names.ListMembers(ctx, resolve.Filter{Group: id.Group(), Application: id.String(), ReadOnly: true})
	for _, m := range members {
		resources = append(resources, m.ID)
	}
	return resources, err
}

// requestedBeside returns the resource of a Recipe, or those of all Recipes in the namespace of another object.
func requestedBeside(ctx context.Context, connect pods.Connector, subject arm.Cause) (resources []string, _ error) {
	clients, err := connect()
	if err != nil {
		return nil, err
	}
	cluster, err := clients.Dynamic()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	recipes, err := cluster.Resource(cmdutil.RecipesGVR).Namespace(subject.Namespace).List(ctx, metav1.ListOptions{})
	if apierrors.IsNotFound(err) { // The cluster serves no Recipes.
		return nil, nil
	} else if err != nil {
		return nil, pods.Explain(err, "list", "recipes", subject.Namespace)
	}

	for _, r := range recipes.Items {
		if subject.Kind != "Recipe" || subject.Name == r.GetName() {
			resources = append(resources, core.StringAt(r.Object, "status", "resource"))
		}
	}
	return resources, nil
}
