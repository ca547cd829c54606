package kubernetes

import (
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/structured-merge-diff/v7/fieldpath"

	"github.com/radial-project/radial/internal/core"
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
	var fields map[string]any
	for _, entry := range appliesOf(live, manager) {
		if core.StringAt(entry, "subresource") != "" {
			continue
		}
		managed, ok := entry["fieldsV1"].(map[string]any)
		if fields != nil || !ok || core.StringAt(entry, "apiVersion") != desired.GetAPIVersion() {
			return false
		}
		fields = managed
	}
	if fields == nil {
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

// In the FieldsV1 format, an object has a key for each owned field or list item, whose value lists the owned parts of
// that field or item in the same way.
const (
	// fieldPrefix precedes the name of a field.
	fieldPrefix = "f:"
	// selfKey says that the object or list is owned as well as its parts.
	selfKey = "."
)

// fieldsMatch reports whether fields, in the FieldsV1 format, are exactly the fields of desired, and live has the same
// values for them.
func fieldsMatch(fields map[string]any, desired, live any) bool {
	parts := len(fields)
	if _, ok := fields[selfKey]; ok {
		parts--
	}
	if parts == 0 { // The whole value is one field.
		return sameValue(desired, live)
	}
	switch desired := desired.(type) {
	case map[string]any:
		live, _ := live.(map[string]any)
		for name, want := range desired {
			children, owned := fields[fieldPrefix+name].(map[string]any)
			if got, ok := live[name]; !ok || !owned || !fieldsMatch(children, want, got) {
				return false
			}
		}
		return parts == len(desired)
	case []any:
		live, _ := live.([]any)
		return len(live) == len(desired) && parts == len(desired) && itemsMatch(fields, desired, live)
	}
	return false
}

// itemsMatch is [fieldsMatch] for two lists that have as many items as fields names.
func itemsMatch(fields map[string]any, desired, live []any) bool {
	seen := make([]bool, len(desired))
	for key, children := range fields {
		if key == selfKey {
			continue
		}
		e, err := fieldpath.DeserializePathElement(key)
		if err != nil {
			return false
		}
		i := slices.IndexFunc(desired, func(item any) bool { return selects(e, item) })
		if children, ok := children.(map[string]any); !ok || i < 0 || seen[i] || !fieldsMatch(children, desired[i], live[i]) {
			return false
		}
		seen[i] = true
	}
	return true
}
