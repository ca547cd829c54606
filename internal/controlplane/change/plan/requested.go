package plan

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// clusterTimeout limits the wait for a cluster, which delays all other pending deletions.
const clusterTimeout = 10 * time.Second

// isRequested asks the cluster whether a Recipe wants the resource of a pending deletion. The store cannot know that of a Recipe whose
// controller is down, or whose request is held up.
func (s *Service) isRequested(ctx context.Context, r core.Resource) (bool, error) {
	recipes, namespaceUID, err := s.recipesIn(ctx, r.Owner.ClusterNamespace())
	if apierrors.IsNotFound(err) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("cannot list the Recipes of namespace %s: %w", r.Owner.ClusterNamespace(), err)
	}

	if !slices.ContainsFunc(recipes, func(recipe radapp.Recipe) bool { return requests(recipe, r, s.o.Provider.CanonicalID) }) {
		return false, nil
	}
	return s.o.Provider.MayTakeBack(ctx, r, namespaceUID)
}

// readNamespace returns a namespace, and the client of its cluster.
func (s *Service) readNamespace(ctx context.Context, n core.Namespace) (dynamic.Interface, *unstructured.Unstructured, error) {
	target, err := s.o.Connect(ctx, n.Cluster)
	if err != nil {
		return nil, nil, err
	}
	cluster, err := target.Client()
	if err != nil {
		return nil, nil, err
	}
	namespace, err := cluster.Resource(corev1.SchemeGroupVersion.WithResource("namespaces")).Get(ctx, n.Name, metav1.GetOptions{})
	return cluster, namespace, err
}

// recipesIn returns the Recipes of a namespace, and its uid.
func (s *Service) recipesIn(ctx context.Context, n core.Namespace) (_ []radapp.Recipe, uid string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, clusterTimeout)
	defer cancel()

	cluster, namespace, err := s.readNamespace(ctx, n)
	if err != nil {
		return nil, "", err
	}
	found, err := cluster.Resource(radapp.GroupVersion.WithResource("recipes")).Namespace(n.Name).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, "", err
	}

	var list radapp.RecipeList
	err = runtime.DefaultUnstructuredConverter.FromUnstructured(found.UnstructuredContent(), &list)
	return list.Items, string(namespace.GetUID()), err
}

// requests reports whether a Recipe of its namespace wants a resource, or may want it once the controller has seen it.
func requests(recipe radapp.Recipe, r core.Resource, canonical func(core.ID) core.ID) bool {
	if recipe.DeletionTimestamp != nil {
		keeps := radapp.EffectiveDeletionPolicy(recipe.Spec.DeletionPolicy, recipe.Annotations) == radapp.DeletionPolicyRetain
		return keeps && string(recipe.UID) == r.Owner.UID
	}

	if paired, err := core.ParseID(recipe.Status.Resource); err == nil {
		if canonical(paired).Equal(r.ID) {
			return true
		}
		if recipe.Status.ObservedGeneration == recipe.Generation {
			return false
		}
	}

	namesIt := func(name string) bool {
		return strings.EqualFold(name[strings.LastIndex(name, "/")+1:], r.ID.Name()) || name == r.Owner.Name
	}
	return namesIt(recipe.Name) || namesIt(recipe.Spec.Continues)
}
