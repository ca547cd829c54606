package kubernetes

import (
	"bytes"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"
	"sigs.k8s.io/structured-merge-diff/v6/value"
)

// isNoop reports whether applying desired would change nothing: the manager owns exactly the desired fields,
// and they have the desired values. It returns false when it cannot be sure, for example if the server
// defaulted or normalized a value.
func isNoop(desired, live *unstructured.Unstructured, manager string) bool {
	return !isSecret(desired) && isApplied(desired, live, manager)
}

// isApplied is like isNoop, but also accepts a Secret that has passed through [prepareSecret].
func isApplied(desired, live *unstructured.Unstructured, manager string) bool {
	if desired.GroupVersionKind() != live.GroupVersionKind() {
		return false
	}
	var managed []byte
	for _, f := range live.GetManagedFields() {
		if f.Manager != manager || f.Operation != metav1.ManagedFieldsOperationApply || f.Subresource != "" {
			continue
		}
		if managed != nil || f.FieldsV1 == nil || f.APIVersion != desired.GetAPIVersion() {
			return false
		}
		managed = f.FieldsV1.GetRawBytes()
	}
	fields := &fieldpath.Set{}
	if len(managed) == 0 || fields.FromJSON(bytes.NewReader(managed)) != nil {
		return false
	}
	body := maps.Clone(desired.Object)
	delete(body, "apiVersion")
	delete(body, "kind")
	meta, _ := body["metadata"].(map[string]any)
	meta = maps.Clone(meta)
	body["metadata"] = meta
	for _, name := range []string{"name", "namespace", "uid"} { // No manager owns these fields.
		delete(meta, name)
	}
	if len(meta) == 0 {
		delete(body, "metadata")
	}
	return fieldsMatch(fields, body, live.Object)
}

// fieldsMatch reports whether fields are exactly the fields of desired, and live has the same values for them.
func fieldsMatch(fields *fieldpath.Set, desired, live any) bool {
	if fields == nil || fields.Empty() { // The whole value is one field.
		return equal(value.NewValueInterface(desired), live)
	}
	elements := slices.Collect(fields.Members.All())
	fields.Children.Iterate(func(e fieldpath.PathElement) {
		if !fields.Members.Has(e) {
			elements = append(elements, e)
		}
	})
	switch desired := desired.(type) {
	case map[string]any:
		live, _ := live.(map[string]any)
		for name, want := range desired {
			e := fieldpath.PathElement{FieldName: &name}
			children, owned := fields.Children.Get(e)
			if got, ok := live[name]; !ok || !owned && !fields.Members.Has(e) || !fieldsMatch(children, want, got) {
				return false
			}
		}
		return len(elements) == len(desired)
	case []any:
		live, _ := live.([]any)
		if len(live) != len(desired) || len(elements) != len(desired) {
			return false
		}
		seen := make([]bool, len(desired))
		for _, e := range elements {
			i := slices.IndexFunc(desired, func(item any) bool { return selects(e, item) })
			if children, _ := fields.Children.Get(e); i < 0 || seen[i] || !fieldsMatch(children, desired[i], live[i]) {
				return false
			}
			seen[i] = true
		}
		return true
	}
	return false
}

// selects reports whether a path element names an item of a list, by its keys or by its value.
func selects(e fieldpath.PathElement, item any) bool {
	if e.Key == nil {
		return e.Value != nil && equal(*e.Value, item)
	}
	object, ok := item.(map[string]any)
	return ok && !slices.ContainsFunc(*e.Key, func(key value.Field) bool { return !equal(key.Value, object[key.Name]) })
}

func equal(a value.Value, b any) bool { return value.Equals(a, value.NewValueInterface(b)) }
