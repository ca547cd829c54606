package recipetest

import (
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/kubernetes/scheme"

	"github.com/radial-project/radial/internal/core"
)

type object = unstructured.Unstructured

// outcome is the result of one run of a recipe.
type outcome struct {
	// Values and Secrets are objects, or unknown in a plan.
	Values, Secrets any
	// Objects are keyed by kind and name.
	Objects map[string]*object
	// appliedModule is true if a module has run on a cluster.
	appliedModule bool
	warnings      []string
	masker
}

func isSecret(o *object) bool { return o.GetKind() == "Secret" && o.GetAPIVersion() == "v1" }

func describe(o *object) string { return o.GetKind() + "/" + o.GetName() }

func fieldsOf(v any) map[string]any {
	fields, _ := v.(map[string]any)
	return fields
}

// add stores an object. The key tells apart objects of the same name in different namespaces or API groups.
func (o outcome) add(x *object) {
	key := describe(x)
	for n := 2; o.Objects[key] != nil; n++ {
		key = fmt.Sprintf("%s (%d)", describe(x), n)
	}
	o.Objects[key] = x
}

// hasUnnamed reports whether a plan has an object of a kind whose name is not known yet.
func (o outcome) hasUnnamed(kind string) bool {
	for _, x := range o.Objects {
		if strings.EqualFold(x.GetKind(), kind) && x.GetName() == unknown {
			return true
		}
	}
	return false
}

// decodeSecret replaces the data of a Secret with its plain text.
func decodeSecret(o *object) {
	data := fieldsOf(o.Object["data"])
	for key, v := range data {
		if plain, err := base64.StdEncoding.DecodeString(fmt.Sprint(v)); err == nil {
			data[key] = string(plain)
		}
	}
}

var strictDecoder = serializer.NewCodecFactory(scheme.Scheme, serializer.EnableStrict).UniversalDeserializer()

// checkSchema reports unknown fields and values of the wrong type in an object of a built-in kind.
func checkSchema(o *object) error {
	if _, _, err := strictDecoder.Decode([]byte(compact(o.Object)), nil, nil); err != nil && !runtime.IsNotRegisteredError(err) {
		return fmt.Errorf("%s is invalid: %w", describe(o), err)
	}
	return nil
}

// mapLeaves copies a JSON value and replaces each scalar.
func mapLeaves(v any, replace func(any) any) any {
	switch v := v.(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		for key, item := range v {
			out[key] = mapLeaves(item, replace)
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, item := range v {
			out[i] = mapLeaves(item, replace)
		}
		return out
	}
	return replace(v)
}

// declared returns a copy of the outcome as a JSON object, without the fields that change by themselves.
func (o outcome) declared() map[string]any {
	objects := map[string]any{}
	for key, x := range o.Objects {
		fields := x.DeepCopy().Object
		delete(fields, "status")
		for _, name := range []string{"resourceVersion", "managedFields", "generation", "creationTimestamp", "finalizers"} {
			unstructured.RemoveNestedField(fields, "metadata", name)
		}
		objects[key] = fields
	}
	return map[string]any{"values": o.Values, "secrets": o.Secrets, "objects": objects}
}

// changes names the paths at which two JSON objects differ. It never shows values.
func changes(prefix string, before, after map[string]any) (problems []string) {
	keys := append(slices.Sorted(maps.Keys(before)), slices.Sorted(maps.Keys(after))...)
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		switch a, b := before[key], after[key]; {
		case equal(a, b):
		case a == nil:
			problems = append(problems, prefix+key+" was added")
		case b == nil:
			problems = append(problems, prefix+key+" was removed")
		case fieldsOf(a) != nil && fieldsOf(b) != nil:
			problems = append(problems, changes(prefix+key+".", fieldsOf(a), fieldsOf(b))...)
		default:
			problems = append(problems, prefix+key+" changed")
		}
	}
	return problems
}

func listAt(v any, path ...string) []any {
	field, _, _ := unstructured.NestedFieldNoCopy(fieldsOf(v), path...)
	list, _ := field.([]any)
	return list
}

// mountedClaims returns the names of the PersistentVolumeClaims that containers mount. The claim of a StatefulSet's
// first pod represents those of the others.
func (o outcome) mountedClaims() map[string]bool {
	mounted := map[string]bool{}
	for _, x := range o.Objects {
		spec := x.Object["spec"]
		claims := map[string]string{} // by volume name
		for _, template := range listAt(spec, "volumeClaimTemplates") {
			name := core.StringAt(template, "metadata", "name")
			claims[name] = name + "-" + x.GetName() + "-0"
		}
		if template := fieldsOf(fieldsOf(spec)["template"]); template != nil {
			spec = template["spec"]
		}
		for _, volume := range listAt(spec, "volumes") {
			if claim := core.StringAt(volume, "persistentVolumeClaim", "claimName"); claim != "" {
				claims[core.StringAt(volume, "name")] = claim
			}
		}
		for _, container := range listAt(spec, "containers") {
			for _, mount := range listAt(container, "volumeMounts") {
				if claim := claims[core.StringAt(mount, "name")]; claim != "" {
					mounted[claim] = true
				}
			}
		}
	}
	return mounted
}
