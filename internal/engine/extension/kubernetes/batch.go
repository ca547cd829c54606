package kubernetes

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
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
	if live := t.listedInBatch(ctx, a); live != nil {
		return live, nil
	}
	return t.getLive(ctx, a)
}

// listedInBatch returns the copy of an object that the batch has listed, or nil. It lists a kind once it has been asked for many of it.
func (t *Target) listedInBatch(ctx context.Context, a objectHandle) *unstructured.Unstructured {
	neverListed := isSecret(a.object) || isCloudResource(a.gvk.GroupKind()) || isReview(a.gvk.GroupKind())
	key := batchKey{t.c, a.gvk, a.object.GetNamespace()}
	if t.batch == nil || neverListed || extension.Shared[atomic.Int32](t.batch, key).Add(1) < prefetchThreshold {
		return nil
	}

	listed, _ := extension.Once(ctx, t.batch, key, func() (map[string]json.RawMessage, error) { return t.listOwned(ctx, a), nil })
	object, _ := unmarshalObject(listed[a.object.GetName()]) // The caller reads an object that is missing.
	if object == nil {
		return nil
	}
	live := &unstructured.Unstructured{Object: object}
	live.SetGroupVersionKind(a.gvk)
	return live
}

// listOwned returns the objects of one kind and namespace that have an owner, by name. The result is incomplete if
// a request fails or the batch has reached its size limit.
func (t *Target) listOwned(ctx context.Context, a objectHandle) map[string]json.RawMessage {
	objects := map[string]json.RawMessage{}
	size := extension.Shared[atomic.Int64](t.batch, batchKey{})
	for next, pages := "", 0; size.Load() < maxPrefetchBytes && pages < MaxPages; pages++ {
		request := t.c.collection(t.c.rest.Get(), a).Param("limit", "100").Param("labelSelector", OwnerKey).Param("continue", next)
		raw, err := request.Do(ctx).Raw()
		if err != nil {
			break
		}
		size.Add(int64(len(raw)))
		var page map[string]json.RawMessage
		page, next = splitPage(raw)
		maps.Copy(objects, page)
		if next == "" {
			break
		}
	}
	return objects
}

// splitPage returns the items of a list by name, and the token of its next page. An unreadable list has neither.
func splitPage(raw []byte) (items map[string]json.RawMessage, next string) {
	var page struct {
		Metadata struct{ Continue string }
		Items    []json.RawMessage
	}
	if json.Unmarshal(raw, &page) != nil {
		return nil, ""
	}

	items = map[string]json.RawMessage{}
	for _, item := range page.Items {
		var object struct{ Metadata struct{ Name string } }
		_ = json.Unmarshal(item, &object) // The caller reads an object that it does not find.
		items[object.Metadata.Name] = item
	}
	return items, page.Metadata.Continue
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
	case isSecret(desired) && !reflect.DeepEqual(desired.Object["data"], live.Object["data"]):
		return send()
	}
	return t.shareDryRun(ctx, a, desired, live, send)
}

// shareDryRun calls send unless an equivalent update has succeeded. Two updates are equivalent if their desired
// objects, live objects and field managers are equal apart from names. Refusals are not shared, because their
// messages describe one object. The data of a Secret, which the update must not change, is neither compared nor shared.
func (t *Target) shareDryRun(
	ctx context.Context, a objectHandle, desired, live *unstructured.Unstructured, send func() (*unstructured.Unstructured, error),
) (*unstructured.Unstructured, error) {
	names := namesOf(a, live)
	var managers []map[string]any
	for _, entry := range objectsAt(live.Object, "metadata", "managedFields") {
		entry = maps.Clone(entry)
		delete(entry, "time")
		if entry["subresource"] == "status" {
			delete(entry, "fieldsV1")
		}
		managers = append(managers, entry)
	}
	ownFields := instanceFields
	if isSecret(live) {
		ownFields = append(slices.Clip(ownFields), []string{"data"})
	}
	update, err := json.Marshal([]any{withoutFields(desired, ownFields), withoutFields(live, ownFields), managers})
	if err != nil {
		return nil, err
	}
	// The validity of values that contain a name depends on its length.
	key := [...]any{t.c, live.GetNamespace(), len(live.GetName()), len(a.owner.Name()), sha256.Sum256(names.anonymize(update))}
	var own *unstructured.Unstructured
	shared, _ := extension.Once(ctx, t.batch, key, func() ([]byte, error) {
		if own, err = send(); err != nil {
			return nil, nil
		}
		if isSecret(live) && !reflect.DeepEqual(own.Object["data"], live.Object["data"]) { // A webhook has changed it.
			return nil, nil
		}
		raw, err := json.Marshal(withoutFields(own, ownFields))
		return names.anonymize(raw), err
	})
	if own != nil || err != nil {
		return own, err
	}
	result := &unstructured.Unstructured{}
	if result.Object, err = unmarshalObject(names.restore(shared)); err != nil {
		return send()
	}
	for _, path := range ownFields {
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
	return withoutFields(o, instanceFields)
}

// withoutFields returns a shallow copy of an object without its managed fields, and without some at its top or in its metadata.
func withoutFields(o *unstructured.Unstructured, fields [][]string) map[string]any {
	object := maps.Clone(o.Object)
	metadata, _ := object["metadata"].(map[string]any)
	object["metadata"] = maps.Clone(metadata)
	for _, path := range fields {
		unstructured.RemoveNestedField(object, path...)
	}
	return content(&unstructured.Unstructured{Object: object})
}

// objectNames holds the names and the address of an object. A name precedes those that may be part of it.
type objectNames []string

// anonymize replaces each name in JSON with a control character, which cannot occur there.
func (names objectNames) anonymize(text []byte) []byte {
	for i, name := range names {
		if bytes.Contains(text, []byte(name)) {
			text = bytes.ReplaceAll(text, []byte(name), []byte{byte(i)})
		}
	}
	return text
}

// restore puts the names into a text that was anonymized for an equivalent object.
func (names objectNames) restore(text []byte) []byte {
	for i, name := range names {
		if bytes.IndexByte(text, byte(i)) >= 0 {
			text = bytes.ReplaceAll(text, []byte{byte(i)}, []byte(name))
		}
	}
	return text
}

func namesOf(a objectHandle, live *unstructured.Unstructured) objectNames {
	names := objectNames{a.owner.String(), ownerHash(a.owner), live.GetName()}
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
	return names
}

// lookupMetadata implements [extension.Access].Lookup. A batch reads each object once.
func (t *Target) lookupMetadata(ctx context.Context, resource, namespace, name string) (*extension.Metadata, error) {
	return extension.Once(ctx, t.batch, [...]any{t.c, resource, namespace, name}, func() (*extension.Metadata, error) {
		return t.c.metadata(ctx, resource, namespace, name)
	})
}
