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

// stands reports whether an apply of asked by that manager would change nothing:
// the manager has exactly the fields that are asked for, and each has its value.
// Where that cannot be told from the two (the server filled something in, or writes
// a value in its own form) it answers false, and an apply tells.
func stands(asked, live *unstructured.Unstructured, manager string) bool {
	if asked.GroupVersionKind() != live.GroupVersionKind() || isSecret(asked) {
		return false
	}
	var mine []byte
	for _, f := range live.GetManagedFields() {
		if f.Manager != manager || f.Operation != metav1.ManagedFieldsOperationApply || f.Subresource != "" {
			continue
		}
		if mine != nil || f.FieldsV1 == nil || f.APIVersion != asked.GetAPIVersion() {
			return false
		}
		mine = f.FieldsV1.GetRawBytes()
	}
	fields := &fieldpath.Set{}
	if len(mine) == 0 || fields.FromJSON(bytes.NewReader(mine)) != nil {
		return false
	}
	body := maps.Clone(asked.Object)
	delete(body, "apiVersion")
	delete(body, "kind")
	meta, _ := body["metadata"].(map[string]any)
	meta = maps.Clone(meta)
	body["metadata"] = meta
	for _, name := range []string{"name", "namespace", "uid"} { // what no manager has
		delete(meta, name)
	}
	if len(meta) == 0 {
		delete(body, "metadata")
	}
	return has(fields, body, live.Object)
}

// has reports whether fields are exactly those of asked, and live has the same values in them.
func has(fields *fieldpath.Set, asked, live any) bool {
	if fields == nil || fields.Empty() { // The whole value is one field.
		return equal(value.NewValueInterface(asked), live)
	}
	elements := slices.Collect(fields.Members.All())
	fields.Children.Iterate(func(e fieldpath.PathElement) {
		if !fields.Members.Has(e) {
			elements = append(elements, e)
		}
	})
	switch asked := asked.(type) {
	case map[string]any:
		live, _ := live.(map[string]any)
		for name, want := range asked {
			e := fieldpath.PathElement{FieldName: &name}
			below, owned := fields.Children.Get(e)
			if got, ok := live[name]; !ok || !owned && !fields.Members.Has(e) || !has(below, want, got) {
				return false
			}
		}
		return len(elements) == len(asked)
	case []any:
		live, _ := live.([]any)
		if len(live) != len(asked) || len(elements) != len(asked) {
			return false
		}
		seen := make([]bool, len(asked))
		for _, e := range elements {
			i := slices.IndexFunc(asked, func(item any) bool { return selects(e, item) })
			if below, _ := fields.Children.Get(e); i < 0 || seen[i] || !has(below, asked[i], live[i]) {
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
