package plan

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
)

// orphanDependents removes the references to a Recipe that a template has given to the objects of its resource. Kubernetes would delete
// those with the Recipe, which nobody has approved. A cloud request needs its owner, and its provider deletes nothing with it.
func (s *Service) orphanDependents(ctx context.Context, r core.Resource) error {
	outputs, err := s.o.Store.Outputs(ctx, r.ID)
	if err != nil {
		return err
	}
	outputs = slices.DeleteFunc(outputs, func(o core.Output) bool {
		return !o.Managed || !resource.IsBesideOwner(r, o.ID) || o.ID.APIGroup() == v1alpha1.GroupVersion.Group
	})
	if len(outputs) == 0 {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, clusterTimeout)
	defer cancel()
	target, err := s.o.Connect(ctx, r.Owner.Cluster)
	if errors.Is(err, extension.ErrUnknownCluster) { // The server has made nothing there.
		return nil
	}
	if err != nil {
		return err
	}

	for _, o := range outputs {
		err := removeOwner(ctx, target, o.ID, types.UID(r.Owner.UID))
		isOutOfReach := apierrors.IsNotFound(err) || apierrors.IsForbidden(err) || errors.Is(err, extension.ErrNotServed)
		if isOutOfReach {
			continue
		}
		if err != nil {
			return core.Errorf(core.CodeUnavailable, "cannot make sure that %s outlives its Recipe: %w", nameOf(o.ID), err)
		}
	}
	return nil
}

func removeOwner(ctx context.Context, target *kubernetes.Target, id core.ID, owner types.UID) error {
	kind, err := clientFor(ctx, target, schema.GroupKind{Group: id.APIGroup(), Kind: id.Types[0].Type})
	if err != nil {
		return err
	}
	objects := kind.Namespace(id.Scopes[0].Name)
	o, err := objects.Get(ctx, id.Name(), metav1.GetOptions{})
	if err != nil {
		return err
	}

	i := slices.IndexFunc(o.GetOwnerReferences(), func(reference metav1.OwnerReference) bool { return reference.UID == owner })
	if i < 0 {
		return nil
	}
	at := fmt.Sprintf("/metadata/ownerReferences/%d", i)
	patch, err := json.Marshal([]map[string]any{{"op": "test", "path": at + "/uid", "value": owner}, {"op": "remove", "path": at}})
	if err != nil {
		return err
	}
	_, err = objects.Patch(ctx, id.Name(), types.JSONPatchType, patch, metav1.PatchOptions{})
	return err
}

func clientFor(ctx context.Context, target *kubernetes.Target, kind schema.GroupKind) (dynamic.NamespaceableResourceInterface, error) {
	if kind.Group != "" || !strings.EqualFold(kind.Kind, "Secret") {
		client, _, err := target.ClientForKind(ctx, kind)
		return client, err
	}
	client, err := target.Client()
	if err != nil {
		return nil, err
	}
	return client.Resource(corev1.SchemeGroupVersion.WithResource("secrets")), nil
}
