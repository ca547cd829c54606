package kubernetes

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/extension"
)

// OwnerKey is the key of both the annotation that holds the owner's ID and the label that holds its hash,
// because an ID is too long for a label. To list an owner's objects, run kubectl get all -l
// radapp.io/resource-id=<hash>.
const OwnerKey = radapp.AnnotationOwner

// formerOwnerKey holds the id of the resource or the stack that left the object in place of deleting it. The same resource may
// take the object over again, and any stack that of a stack.
//
//radial:annotation on objects of recipes, containers and stacks; by the server
const formerOwnerKey = "radapp.io/former-owner"

// ownerHash returns the value of the owner label for an ID.
func ownerHash(id core.ID) string {
	sum := sha256.Sum256([]byte(id.Key()))
	return hex.EncodeToString(sum[:16])
}

// readyTimeoutKey is the annotation that limits the wait for readiness. Its value is a duration such as 90s or
// 30m, up to [maxReadyTimeout], or 0 to skip the wait.
const readyTimeoutKey = radapp.AnnotationReadyTimeout

// needsLiveValues reports whether a Secret must be read before it is written, because it retains live values or has a guard.
func (a objectHandle) needsLiveValues() bool {
	return a.object.GetAnnotations()[dataloss.KeepKey] != "" || (isSecret(a.object) && a.conflicts.Values != nil)
}

// isGuest reports whether a deployment without an owner is modifying an object that Radial did not create.
func isGuest(live *unstructured.Unstructured, owner core.ID) bool {
	return owner.IsZero() && !createdByRadial(live)
}

// createdByRadial reports whether Radial created the object. Objects that it only modified have [guestManager]
// instead.
func createdByRadial(o *unstructured.Unstructured) bool { return len(appliesOf(o, fieldManager)) > 0 }

// appliedOnlyMetadata reports whether Radial has applied nothing but metadata to an object, as is usual for a ServiceAccount. Without the
// owner's mark, such an object may no longer show that Radial has created it.
func appliedOnlyMetadata(o *unstructured.Unstructured) bool {
	return !slices.ContainsFunc(appliesOf(o, fieldManager), func(entry map[string]any) bool {
		fields, _ := entry["fieldsV1"].(map[string]any)
		return len(fields) > 1
	})
}

// appliesOf returns the entries of an object's managed fields that record server-side applies by a manager. Unlike
// GetManagedFields, it neither copies nor converts them.
func appliesOf(o *unstructured.Unstructured, manager string) []map[string]any {
	return slices.DeleteFunc(objectsAt(o.Object, "metadata", "managedFields"), func(entry map[string]any) bool {
		return entry["manager"] != manager || entry["operation"] != string(metav1.ManagedFieldsOperationApply)
	})
}

// ownerOf returns the owner annotation, or "" if there is none.
func ownerOf(o *unstructured.Unstructured) string { return o.GetAnnotations()[OwnerKey] }

func isOwner(o *unstructured.Unstructured, id core.ID) bool {
	return !id.IsZero() && strings.EqualFold(ownerOf(o), id.String())
}

// mayTakeOver reports whether id may become the owner of an object that has none.
func mayTakeOver(o *unstructured.Unstructured, id core.ID) bool {
	former, err := core.ParseID(o.GetAnnotations()[formerOwnerKey])
	return isStack(id) && (createdByRadial(o) || isStack(former)) || err == nil && former.Equal(id)
}

// SetOwner sets the owner annotation and label.
func SetOwner(o *unstructured.Unstructured, id core.ID) {
	if id.IsZero() {
		return
	}
	o.SetAnnotations(labels.Merge(o.GetAnnotations(), labels.Set{OwnerKey: id.String()}))
	o.SetLabels(labels.Merge(o.GetLabels(), labels.Set{OwnerKey: ownerHash(id)}))
}

// SetFormerOwner marks an object as one that an owner has left, and may take over again.
func SetFormerOwner(o *unstructured.Unstructured, id core.ID) {
	unstructured.RemoveNestedField(o.Object, "metadata", "labels", OwnerKey)
	unstructured.RemoveNestedField(o.Object, "metadata", "annotations", OwnerKey)
	o.SetAnnotations(labels.Merge(o.GetAnnotations(), labels.Set{formerOwnerKey: id.String()}))
}

// WasLeftBy reports whether an object has no owner, and id may take it over.
func WasLeftBy(o *unstructured.Unstructured, id core.ID) bool {
	return ownerOf(o) == "" && mayTakeOver(o, id)
}

func isSecret(o *unstructured.Unstructured) bool {
	return o.GroupVersionKind().GroupKind() == schema.GroupKind{Kind: "Secret"}
}

// prepareSecret converts a Secret's stringData to data, as the server would, so that Radial manages the same
// fields in every run. Keys listed in [dataloss.KeepKey] get their values from live.
func prepareSecret(o, live *unstructured.Unstructured) error {
	if !isSecret(o) {
		return nil
	}
	stringData, _, err := unstructured.NestedStringMap(o.Object, "stringData")
	if err != nil {
		return errors.New("stringData must be an object of strings")
	}
	unstructured.RemoveNestedField(o.Object, "stringData")
	for key, text := range stringData {
		if err := unstructured.SetNestedField(o.Object, base64.StdEncoding.EncodeToString([]byte(text)), "data", key); err != nil {
			return errors.New("data must be an object")
		}
	}
	names, ok := o.GetAnnotations()[dataloss.KeepKey]
	if !ok || live == nil {
		return nil
	}
	for key := range strings.SplitSeq(names, ",") {
		key = strings.TrimSpace(key)
		value, found, err := unstructured.NestedString(live.Object, "data", key)
		if err != nil || !found {
			continue // The key is new.
		}
		if err := unstructured.SetNestedField(o.Object, value, "data", key); err != nil {
			return errors.New("data must be an object")
		}
	}
	return nil
}

// objectAddress is the form of [extension.Ref].Identifiers.
type objectAddress struct {
	Metadata struct {
		Name      string `json:"name"`
		Namespace string `json:"namespace,omitempty"`
	} `json:"metadata"`
}

// ref returns the reference to an object.
func (c *Cluster) ref(o *unstructured.Unstructured, owner core.ID) extension.Ref {
	gvk := o.GroupVersionKind()
	group := cmp.Or(gvk.Group, "core")
	namespace, name := o.GetNamespace(), o.GetName()
	var address objectAddress
	address.Metadata.Name, address.Metadata.Namespace = name, namespace
	ids, err := json.Marshal(address)
	if err != nil {
		panic(err) // Strings always marshal.
	}
	return extension.Ref{
		ID:          core.KubernetesID(c.name, namespace, gvk.Group, gvk.Kind, name),
		Type:        group + "/" + gvk.Kind,
		APIVersion:  gvk.Version,
		Identifiers: ids,
		UID:         string(o.GetUID()),
		Owner:       owner,
		ConfigID:    c.KnownConfigID(),
		Claims:      claimsToDelete(o),
	}
}

// identifiers returns the namespace and name stored in a reference.
func identifiers(ref extension.Ref) (namespace, name string, err error) {
	var ids objectAddress
	if err := json.Unmarshal(ref.Identifiers, &ids); err != nil || ids.Metadata.Name == "" {
		return "", "", core.Errorf(core.CodeInternal, "the record of %s has no object name", ref.ID).WithTarget(ref.ID.String())
	}
	return ids.Metadata.Namespace, ids.Metadata.Name, nil
}

// content removes the managed fields, which are often most of an object, and returns the rest.
func content(o *unstructured.Unstructured) map[string]any {
	unstructured.RemoveNestedField(o.Object, "metadata", "managedFields")
	return o.Object
}
