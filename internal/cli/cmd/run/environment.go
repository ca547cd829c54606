package run

import (
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/pods"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

// maxOwners limits the chain of controllers above a pod.
const maxOwners = 4

// checkEnvironment refuses a subject outside the current environment, unless --namespace names its namespace or --environment has
// selected it. Unlike in other commands, an id or a group is not enough, because neither need show its environment, and the server cannot
// limit what the program does. locate returns the subject's environments.
func (o *options) checkEnvironment(name, namespace string, locate func() ([]string, error)) error {
	if o.Environment != "" || o.Cluster.Namespace == namespace {
		return nil
	}
	cp, err := o.factory.Connect()
	if core.IsCode(err, core.CodeUnavailable) { // No control plane is selected, so no environment is current.
		return nil
	} else if err != nil {
		return err
	}
	current, err := cp.Names.CurrentEnvironment()
	if err != nil || current == "" {
		return err
	}

	environments, err := locate()
	switch {
	case err != nil:
		return exit.Usagef("%v, so %s is not known to be in the current environment %s: to use it anyway, add -n %s",
			err, name, ui.NameFromID(current), namespace)
	case len(environments) == 0:
		return exit.Usagef("%s is not known to be in the current environment %s: to use it anyway, add -n %s",
			name, ui.NameFromID(current), namespace)
	case !slices.ContainsFunc(environments, func(id string) bool { return resolve.SameEnvironment(id, current) }):
		return exit.Usagef("%[1]s is in environment %[2]s, but the current one is %[3]s: "+
			"choose one with radial run NAME -e ENVIRONMENT, or add -n %[4]s for %[2]s",
			name, ui.NameFromID(environments[0]), ui.NameFromID(current), namespace)
	}
	return nil
}

// environmentsOf returns the environment of a workload, or of the nearest controller above it that has one. An adopted workload
// needs no request to the server.
func (o *options) environmentsOf(ctx context.Context, s *pods.Subject, object *unstructured.Unstructured) (_ []string, err error) {
	id := s.Resource
	for range maxOwners {
		if w := workload.Of(object); w != nil && w.Assess().Status.Environment != "" {
			return []string{w.Assess().Status.Environment}, nil
		}
		if id.IsZero() {
			id = pods.ResourceOf(object)
		}
		owner := metav1.GetControllerOf(object)
		if !id.IsZero() || owner == nil {
			break
		}
		kind := schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind).GroupKind()
		if object, err = s.Inspect(ctx, kind, object.GetNamespace(), owner.Name); err != nil {
			return nil, err
		}
	}

	cp, err := o.factory.Connect()
	if err != nil || id.IsZero() {
		return nil, err
	}
	r, err := cp.Names.Find(ctx, resolve.Filter{}, resolve.RefTo(id), resolve.Member)
	return r.Environments, err
}
