package pairing

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// CheckFixedEnvironment returns a Forbidden error if a namespace has fixed its environment, and an object asks for another, or
// would move the resource that it has. from names the present place of a resource that holds data, and is empty otherwise.
// Namespaces are not watched, so call it only for an object whose parents are new.
func CheckFixedEnvironment(ctx context.Context, live kube.Reader, namespace string, to Parents, from string) error {
	var n corev1.Namespace
	if err := live.Get(ctx, kube.ObjectKey{Name: namespace}, &n); kube.IgnoreNotFound(err) != nil {
		return fmt.Errorf("cannot read namespace %s, which may fix its environment: %w", namespace, err)
	}
	switch fixed := strings.TrimSpace(n.Annotations[radapp.AnnotationFixedEnvironment]); {
	case fixed == "":
	case !slices.ContainsFunc(Reference{Environment: fixed}.Candidates(), to.Environment.Equal):
		return core.Errorf(core.CodeForbidden, "namespace %s is fixed to environment %.300q by its annotation %s, but this object asks for %q. "+
			"Nothing was moved: set its environment to %.300[2]q", namespace, fixed, radapp.AnnotationFixedEnvironment, to.Environment.Name())
	case from != "":
		return core.Errorf(core.CodeForbidden, "namespace %s has the annotation %s, so its resources cannot move, which would delete their "+
			"data. Nothing was moved: restore the environment and the application of %s", namespace, radapp.AnnotationFixedEnvironment, from)
	}
	return nil
}
