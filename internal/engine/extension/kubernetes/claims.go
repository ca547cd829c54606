package kubernetes

import (
	"context"
	"encoding/json"
	"reflect"
	"slices"
	"strconv"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/core/deletion"
)

// A StatefulSet with the policy whenDeleted: Delete owns its claims, so the garbage collector deletes them with it. Its
// controller would restore a removed owner reference. A kept claim therefore gets its Namespace as a second owner, called
// its anchor here. The StatefulSet does not change, so an interrupted deletion can simply be repeated.

var claimKind = schema.GroupVersionKind{Version: "v1", Kind: "PersistentVolumeClaim"}

func isStatefulSet(gvk schema.GroupVersionKind) bool {
	return gvk.Group == "apps" && gvk.Kind == "StatefulSet"
}

func claimsIn(namespace string) collectionOf {
	return collectionOf{claimKind, "persistentvolumeclaims", namespace}
}

// claimsOf returns the claims that a StatefulSet owns, or that its policy lets it own. With all, it also returns those that it only
// uses. Other objects have none.
func (c *Cluster) claimsOf(ctx context.Context, set *unstructured.Unstructured, all bool) (claims []metav1.ObjectMeta, err error) {
	if !isStatefulSet(set.GroupVersionKind()) {
		return nil, nil
	}
	templates := objectsAt(set.Object, "spec", "volumeClaimTemplates")
	if len(templates) == 0 {
		return nil, nil
	}
	deletes, _ := dataloss.KubernetesDeletesClaims(set.Object)
	err = c.eachMetadata(ctx, claimsIn(set.GetNamespace()), func(o metav1.ObjectMeta) bool {
		named := slices.ContainsFunc(templates, func(template map[string]any) bool {
			return hasOrdinal(o.Name, core.StringAt(template, "metadata", "name")+"-"+set.GetName())
		})
		owned := slices.ContainsFunc(o.OwnerReferences, func(r metav1.OwnerReference) bool { return goesWith(set, r) })
		if o.DeletionTimestamp == nil && (owned || named && (deletes || all)) {
			claims = append(claims, o)
		}
		return true
	})
	return claims, err
}

// hasOrdinal reports whether a name consists of the base, a hyphen and a number.
func hasOrdinal(name, base string) bool {
	ordinal, found := strings.CutPrefix(name, base+"-")
	_, err := strconv.ParseUint(ordinal, 10, 32)
	return found && err == nil
}

// goesWith reports whether an owner is the StatefulSet or one of its pods. A pod owns its claims while it is scaled away.
func goesWith(set *unstructured.Unstructured, r metav1.OwnerReference) bool {
	return r.UID == set.GetUID() || r.Kind == "Pod" && hasOrdinal(r.Name, set.GetName())
}

// anchor returns the reference that makes a Namespace an owner. The explicit flags tell it from one that a user wrote.
func anchor(namespace string, uid types.UID) metav1.OwnerReference {
	return metav1.OwnerReference{
		APIVersion: "v1", Kind: "Namespace", Name: namespace, UID: uid, Controller: new(false), BlockOwnerDeletion: new(false),
	}
}

func withoutAnchor(claim metav1.ObjectMeta) []metav1.OwnerReference {
	return slices.DeleteFunc(slices.Clone(claim.OwnerReferences), func(r metav1.OwnerReference) bool {
		return reflect.DeepEqual(r, anchor(claim.Namespace, r.UID))
	})
}

// judgedClaim is a claim of a StatefulSet, with the reason why it outlives that, if it does.
type judgedClaim struct {
	metav1.ObjectMeta
	keep deletion.Keep
}

const hasAnotherOwner deletion.Keep = "it has another owner"

// judgeClaims says what the deletion of a StatefulSet does to its claims. Other objects have none.
func (c *Cluster) judgeClaims(ctx context.Context, set *unstructured.Unstructured) (judged []judgedClaim, _ error) {
	if claimsToDelete(set) != nil {
		return c.judgeRecordedClaims(ctx, c.ref(set, core.ID{}))
	}

	claims, err := c.claimsOf(ctx, set, true)
	for _, claim := range claims {
		owners, keep := withoutAnchor(claim), deletion.KeptBy(claim.Annotations)
		switch {
		case keep != "":
		case len(owners) == 0:
			keep = "the StatefulSet does not own it"
		case slices.ContainsFunc(owners, func(r metav1.OwnerReference) bool { return !goesWith(set, r) }):
			keep = hasAnotherOwner
		}
		judged = append(judged, judgedClaim{claim, keep})
	}
	return judged, err
}

// describeClaims returns the value of [extension.Finding].Effect for a StatefulSet.
func describeClaims(claims []judgedClaim) string {
	var deleted, left []string
	for _, claim := range claims {
		if claim.keep == "" {
			deleted = append(deleted, claim.Name)
		} else {
			left = append(left, "the PVC "+claim.Name+" is left because "+string(claim.keep))
		}
	}
	if len(deleted) == 1 {
		left = slices.Insert(left, 0, "the PVC "+deleted[0]+" and its data are deleted with it")
	} else if len(deleted) > 1 {
		left = slices.Insert(left, 0, "the PVCs "+strings.Join(deleted, ", ")+" and their data are deleted with it")
	}
	return strings.Join(left, "; ")
}

// anchorClaims prepares the deletion of a StatefulSet: its kept claims get an anchor, and those that are no longer kept lose
// the anchor. It does nothing for other objects.
func (c *Cluster) anchorClaims(ctx context.Context, set *unstructured.Unstructured) error {
	for attempt := 1; ; attempt++ {
		claims, err := c.claimsOf(ctx, set, false)
		if err != nil {
			return err
		}
		i := 0
		for ; i < len(claims); i++ {
			if err = c.anchorClaim(ctx, claims[i]); err != nil {
				break
			}
		}
		if err == nil {
			return nil
		}
		if !apierrors.IsConflict(err) && !isNotFound(err) || attempt == maxAttempts {
			return c.apiError(ctx, err, "set the owners of", describe(claimKind, claims[i].Namespace, claims[i].Name)+
				" before deleting its StatefulSet")
		}
	}
}

func (c *Cluster) anchorClaim(ctx context.Context, claim metav1.ObjectMeta) error {
	v1, owners := claimKind.GroupVersion(), withoutAnchor(claim)
	if deletion.KeptBy(claim.Annotations) != "" {
		namespace, err := c.dynamic.Resource(v1.WithResource("namespaces")).Get(ctx, claim.Namespace, metav1.GetOptions{})
		if err != nil {
			return err
		}
		owners = append(owners, anchor(claim.Namespace, namespace.GetUID()))
	} else if len(owners) == len(claim.OwnerReferences) {
		return nil
	}
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"resourceVersion": claim.ResourceVersion, "ownerReferences": owners}})
	if err != nil {
		return err
	}
	client := c.dynamic.Resource(v1.WithResource("persistentvolumeclaims")).Namespace(claim.Namespace)
	_, err = client.Patch(ctx, claim.Name, types.MergePatchType, patch, metav1.PatchOptions{FieldManager: fieldManager})
	return err
}
