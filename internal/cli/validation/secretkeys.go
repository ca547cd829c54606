package validation

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/core"
)

// secretUse is a reference to a Secret without which a pod cannot start.
type secretUse struct {
	// key is empty if the reference is to the whole Secret.
	field, name, key string
}

// secretUses returns the required references to Secrets at any depth of a value, so that it covers every kind with a pod template.
func secretUses(field string, value any) (uses []secretUse) {
	switch value := value.(type) {
	case []any:
		for i, item := range value {
			uses = append(uses, secretUses(fmt.Sprintf("%s[%d]", field, i), item)...)
		}
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			inner := field + "." + name
			if name == "secretKeyRef" || name == "secretRef" || name == "secret" {
				ref, _ := value[name].(map[string]any)
				uses = append(uses, usesOfReference(inner, ref)...)
			} else {
				uses = append(uses, secretUses(inner, value[name])...)
			}
		}
	}
	return uses
}

func usesOfReference(field string, ref map[string]any) []secretUse {
	name := core.StringAt(ref, "name") + core.StringAt(ref, "secretName")
	if name == "" || ref["optional"] == true || ref["namespace"] != nil {
		return nil
	}

	uses := []secretUse{{field, name, core.StringAt(ref, "key")}}
	items, _ := ref["items"].([]any)
	for i, item := range items {
		uses = append(uses, secretUse{fmt.Sprintf("%s.items[%d]", field, i), name, core.StringAt(item, "key")})
	}
	return uses
}

// writersOf returns the objects of the input that write a Secret in the namespace of another object.
func (c *checker) writersOf(secret string, reader Object) []Object {
	return slices.DeleteFunc(slices.Clone(c.objects), func(o Object) bool {
		// ExternalSecret and SealedSecret are such kinds too.
		names := []string{o.GetName(), core.StringAt(o.Object, "spec", "target", "name")}
		writes := strings.HasSuffix(o.GetKind(), "Secret") && slices.Contains(names, secret)
		if o.isRecipe() {
			writes = core.StringAt(o.Object, "spec", "secretName") == secret
		}
		return !writes || !mayBeSame(c.namespaceOf(o), c.namespaceOf(reader))
	})
}

// keysOf returns the keys that an object gives its Secret or its ConfigMap, and false if only the cluster knows them.
func keysOf(o Object) (keys []string, known bool) {
	for _, path := range [][]string{{"data"}, {"stringData"}, {"spec", "secretKeys"}} {
		value, _, _ := unstructured.NestedFieldNoCopy(o.Object, path...)
		entries, _ := value.(map[string]any)
		keys = slices.AppendSeq(keys, maps.Keys(entries))
	}
	return keys, o.GetAPIVersion() == "v1" || (o.isRecipe() && len(keys) > 0)
}

// checkSecretKeys finds the keys that an object reads from the Secret of a Recipe, and that the Recipe's spec.secretKeys lacks. They
// are no mistake, because a tool outside the input may write them.
func (c *checker) checkSecretKeys(o Object) {
	for _, use := range secretUses("spec", o.Object["spec"]) {
		if use.key == "" {
			continue
		}

		writers := c.writersOf(use.name, o)
		mayHaveKey := func(writer Object) bool {
			keys, known := keysOf(writer)
			return !known || slices.Contains(keys, use.key)
		}
		if i := slices.IndexFunc(writers, Object.isRecipe); i >= 0 && !slices.ContainsFunc(writers, mayHaveKey) {
			c.warn(o, use.field, fmt.Sprintf("Recipe %q writes no key %q into Secret %q, so the pods cannot start: "+
				"add the key to that Recipe's spec.secretKeys", writers[i].GetName(), use.key, use.name))
		}
	}
}
