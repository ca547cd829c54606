package kubernetes

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/radial-project/radial/internal/engine/extension"
)

// A batch previews the objects of many owners that use one recipe. It lists the objects instead of reading each,
// skips the dry run of those that are up to date, and sends one dry run for updates that differ only in names.

// batchKey identifies the objects of one kind and namespace.
type batchKey struct {
	cluster   *Cluster
	gvk       schema.GroupVersionKind
	namespace string
}

// readForPreview returns the live object, or nil if it does not exist.
func (t *Target) readForPreview(ctx context.Context, a objectHandle) (*unstructured.Unstructured, error) {
	if t.batch == nil || isSecret(a.object) || isCloudResource(a.gvk.GroupKind()) { // These kinds are never listed.
		return t.getLive(ctx, a)
	}
	key := batchKey{t.c, a.gvk, a.object.GetNamespace()}
	if extension.Shared[atomic.Int32](t.batch, key).Add(1) >= prefetchThreshold {
		listed, _ := extension.Once(ctx, t.batch, key, func() (map[string]json.RawMessage, error) { return t.listOwned(ctx, a), nil })
		live := &unstructured.Unstructured{}
		if raw := listed[a.object.GetName()]; raw != nil && utiljson.Unmarshal(raw, &live.Object) == nil {
			live.SetGroupVersionKind(a.gvk)
			return live, nil
		}
	}
	return t.getLive(ctx, a)
}

// listOwned returns the objects of one kind and namespace that have an owner, by name. The result is incomplete if
// a request fails or the batch has reached its size limit.
func (t *Target) listOwned(ctx context.Context, a objectHandle) map[string]json.RawMessage {
	objects := map[string]json.RawMessage{}
	size := extension.Shared[atomic.Int64](t.batch, batchKey{})
	for next, pages := "", 0; size.Load() < maxPrefetchBytes && pages < MaxPages; pages++ {
		var list struct {
			Metadata struct{ Continue string }
			Items    []json.RawMessage
		}
		request := t.c.collection(t.c.rest.Get(), a).Param("limit", "100").Param("labelSelector", OwnerKey).Param("continue", next)
		raw, err := request.Do(ctx).Raw()
		if err != nil || json.Unmarshal(raw, &list) != nil {
			break
		}
		size.Add(int64(len(raw)))
		for _, item := range list.Items {
			var named struct{ Metadata struct{ Name string } }
			if json.Unmarshal(item, &named) == nil {
				objects[named.Metadata.Name] = item
			}
		}
		if next = list.Metadata.Continue; next == "" {
			break
		}
	}
	return objects
}

// dryRun returns the object that applying desired would produce. The live object is nil if there is none.
func (t *Target) dryRun(ctx context.Context, a objectHandle, desired, live *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	send := func() (result *unstructured.Unstructured, err error) {
		err = retryOnPolicyLag(ctx, a.owner, func() (err error) {
			result, _, err = t.c.apply(ctx, a, desired, true)
			return err
		})
		return result, err
	}
	switch {
	case t.batch == nil || live == nil || a.owner.IsZero():
		return send()
	case isApplied(desired, live, a.manager()):
		return live, nil
	case isSecret(desired):
		return send()
	}
	return t.shareDryRun(ctx, a, desired, live, send)
}

// shareDryRun calls send unless an equivalent update has succeeded. Two updates are equivalent if their desired
// objects, live objects and field managers are equal apart from names. Refusals are not shared, because their
// messages describe one object.
func (t *Target) shareDryRun(
	ctx context.Context, a objectHandle, desired, live *unstructured.Unstructured, send func() (*unstructured.Unstructured, error),
) (*unstructured.Unstructured, error) {
	anonymize, restore := nameReplacers(a, live)
	managers := live.GetManagedFields()
	for i := range managers {
		if managers[i].Time = nil; managers[i].Subresource == "status" {
			managers[i].FieldsV1 = nil
		}
	}
	update, err := json.Marshal([]any{desired.Object, withoutInstanceFields(live), managers})
	if err != nil {
		return nil, err
	}
	// The validity of values that contain a name depends on its length.
	key := [...]any{
		t.c, live.GetNamespace(), len(live.GetName()), len(a.owner.Name()), sha256.Sum256([]byte(anonymize.Replace(string(update)))),
	}
	var own *unstructured.Unstructured
	shared, _ := extension.Once(ctx, t.batch, key, func() (string, error) {
		if own, err = send(); err != nil {
			return "", nil
		}
		raw, err := json.Marshal(withoutInstanceFields(own))
		return anonymize.Replace(string(raw)), err
	})
	if own != nil || err != nil {
		return own, err
	}
	result := &unstructured.Unstructured{}
	if utiljson.Unmarshal([]byte(restore.Replace(shared)), &result.Object) != nil {
		return send()
	}
	for _, path := range instanceFields {
		if v, found, _ := unstructured.NestedFieldNoCopy(live.Object, path...); found {
			_ = unstructured.SetNestedField(result.Object, v, path...) // The parents are objects.
		}
	}
	return result, nil
}

// instanceFields differ between objects that are otherwise equal.
var instanceFields = [][]string{
	{"status"}, {"metadata", "uid"}, {"metadata", "resourceVersion"}, {"metadata", "generation"}, {"metadata", "creationTimestamp"},
}

// withoutInstanceFields returns a shallow copy of an object without its [instanceFields] and managed fields.
func withoutInstanceFields(o *unstructured.Unstructured) map[string]any {
	object := maps.Clone(o.Object)
	metadata, _ := object["metadata"].(map[string]any)
	object["metadata"] = maps.Clone(metadata)
	for _, path := range instanceFields {
		unstructured.RemoveNestedField(object, path...)
	}
	return content(&unstructured.Unstructured{Object: object})
}

// nameReplacers exchange the names and the address of an object for placeholders that cannot occur in JSON, and back.
func nameReplacers(a objectHandle, live *unstructured.Unstructured) (anonymize, restore *strings.Replacer) {
	names := []string{a.owner.String(), ownerHash(a.owner), live.GetName()}
	// The name is often a label's value with a suffix.
	for _, value := range slices.Backward(slices.Sorted(maps.Values(live.GetLabels()))) {
		if value != "" && strings.HasPrefix(live.GetName(), value) {
			names = append(names, value)
			break
		}
	}
	if address, _, _ := unstructured.NestedString(live.Object, "spec", "clusterIP"); address != "" && address != "None" {
		names = append(names, address)
	}
	if len(validation.IsDNS1035Label(a.owner.Name())) == 0 { // Other names may be invalid where the template uses them.
		names = append(names, a.owner.Name())
	}
	var forth, back []string
	for i, name := range names {
		placeholder := fmt.Sprintf("\x00%d", i)
		forth, back = append(forth, name, placeholder), append(back, placeholder, name)
	}
	return strings.NewReplacer(forth...), strings.NewReplacer(back...)
}

// lookupMetadata implements [extension.Access].Lookup. A batch reads each object once.
func (t *Target) lookupMetadata(ctx context.Context, resource, namespace, name string) (*extension.Metadata, error) {
	return extension.Once(ctx, t.batch, [...]any{t.c, resource, namespace, name}, func() (*extension.Metadata, error) {
		return t.c.metadata(ctx, resource, namespace, name)
	})
}
