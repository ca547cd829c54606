// Package radius recognises an installation of Radius, and the Recipes that one has left behind. Radial cannot share a
// cluster with either: it has none of Radius' records, so it would give each Recipe a second, empty resource.
//
// The two share the names of the Recipe CRD, the finalizers, the annotations and the APIService, so none of these is a
// sign. charts/radial/templates/radius.yaml looks for the same signs, and test/chart holds both against Radius' chart.
package radius

import (
	"cmp"
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/tools/pager"

	"github.com/radial-project/radial/api/radapp"
)

const page = " (docs/start/install.md#clusters-with-radius)"

// The ways on from an installed Radius, and from a Recipe that it has provisioned.
const (
	InstalledNextStep = "use another cluster, or uninstall Radius without --purge, which would delete its resources" + page
	RecipeNextStep    = "delete the Recipe with --cascade=orphan, which leaves its resource and its Secret, and create it again with " +
		"spec.valuesFrom to go on using that resource" + page
)

// RecipeCause explains why Radial does not act on a Recipe for which [Provisioned] reports true.
const RecipeCause = "Radius provisioned it, and Radial would provision a second, empty resource"

// sign is an object of Radius' chart. Tenants can create none of them.
type sign struct {
	resource              schema.GroupVersionResource
	kind, namespace, name string
	// labelled means that the name proves nothing without Radius' label.
	labelled bool
}

var signs = []sign{
	{
		resource: schema.GroupVersionResource{Group: "apps", Version: "v1", Resource: "deployments"},
		kind:     "Deployment", namespace: "radius-system", name: "controller", labelled: true,
	},
	{
		resource: schema.GroupVersionResource{Group: "apiregistration.k8s.io", Version: "v1", Resource: "apiservices"},
		kind:     "APIService", name: "v1alpha3.api.ucp.dev", labelled: true,
	},
	{
		resource: schema.GroupVersionResource{Group: "admissionregistration.k8s.io", Version: "v1", Resource: "validatingwebhookconfigurations"},
		kind:     "ValidatingWebhookConfiguration", name: "recipe-webhook.radapp.io",
	},
}

// InstalledError reports an installation of Radius, and names the object that shows it.
type InstalledError struct{ Kind, Namespace, Name string }

// Cause is the message without the way on.
func (e *InstalledError) Cause() string {
	name := e.Name
	if e.Namespace != "" {
		name = e.Namespace + "/" + name
	}
	return fmt.Sprintf("Radius is installed in this cluster (%s %s), and Radial would provision a second, empty resource for each of "+
		"its Recipes", e.Kind, name)
}

func (e *InstalledError) Error() string { return e.Cause() + "; " + InstalledNextStep }

// CheckInstalled returns an [InstalledError] if Radius is installed. It skips the signs that the caller may not read.
func CheckInstalled(ctx context.Context, cluster dynamic.Interface) error {
	for _, s := range signs {
		o, err := cluster.Resource(s.resource).Namespace(s.namespace).Get(ctx, s.name, metav1.GetOptions{})
		switch {
		case isInvisible(err):
		case err != nil:
			return fmt.Errorf("cannot check whether Radius is installed: %w", err)
		case !s.labelled || o.GetLabels()["app.kubernetes.io/part-of"] == "radius":
			return &InstalledError{s.kind, s.namespace, s.name}
		}
	}
	return nil
}

func isInvisible(err error) bool { return apierrors.IsNotFound(err) || apierrors.IsForbidden(err) }

// Provisioned reports whether Radius has provisioned a Recipe, or has begun to. Radius writes no conditions, and every
// release of Radial writes Ready with each status. Radius' phrase is of no use, because Radial's CRD prunes it.
func Provisioned(r *radapp.Recipe) bool {
	if ready := meta.FindStatusCondition(r.Status.Conditions, radapp.ConditionReady); ready != nil {
		return ready.Reason == radapp.ReasonProvisionedByRadius
	}
	return r.Status.Pairing == nil && cmp.Or(r.Status.Resource, r.Status.Scope) != ""
}

// Check returns an error with the way on if Radius is installed, or has provisioned a Recipe in any namespace.
func Check(ctx context.Context, cluster dynamic.Interface) error {
	if err := CheckInstalled(ctx, cluster); err != nil {
		return err
	}
	recipes := cluster.Resource(radapp.GroupVersion.WithResource("recipes"))
	pages := pager.New(func(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) { return recipes.List(ctx, o) })
	var found []string
	err := pages.EachListItem(ctx, metav1.ListOptions{}, func(o runtime.Object) error {
		var r radapp.Recipe
		err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.(*unstructured.Unstructured).Object, &r)
		if err == nil && Provisioned(&r) {
			found = append(found, r.Namespace+"/"+r.Name)
		}
		return err
	})
	switch {
	case err != nil && !isInvisible(err):
		return fmt.Errorf("cannot look for Recipes that Radius provisioned: %w", err)
	case len(found) == 0:
		return nil
	}
	return fmt.Errorf("cannot take over Recipe %s (1 of %d): %s; remove its finalizer, %s", found[0], len(found), RecipeCause, RecipeNextStep)
}
