package scaffold

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/readiness"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/jsonvalue"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// maxCRDValues allows for files that have all definitions of a large project.
const maxCRDValues = 2_000_000

// CRD has the parts of a CustomResourceDefinition that a type is derived from.
type CRD struct {
	APIVersion string
	Metadata   struct{ Name string }
	Spec       struct {
		Group, Scope string
		Names        struct{ Kind, Plural string }
		Versions     []crdVersion
	}
}

type crdVersion struct {
	readiness.Definition
	Served, Storage bool
}

// ReadCRD returns the definition with a name from YAML or JSON. name may be empty if there is only one. Other objects are ignored.
func ReadCRD(raw []byte, name string) (crd CRD, err error) {
	objects, err := document.ReadAll(raw, document.Options{MaxValues: maxCRDValues})
	if err != nil {
		return crd, err
	}
	byName := map[string]any{}
	for ; len(objects) > 0; objects = objects[1:] {
		object, _ := objects[0].(map[string]any)
		items, _ := object["items"].([]any)
		metadata, _ := object["metadata"].(map[string]any)
		if objects = append(objects, items...); object["kind"] == "CustomResourceDefinition" {
			byName[fmt.Sprint(metadata["name"])] = object
		}
	}
	names := slices.Sorted(maps.Keys(byName))
	switch {
	case len(names) == 0:
		return crd, errors.New("it has no CustomResourceDefinition")
	case name == "" && len(names) == 1:
		name = names[0]
	case byName[name] == nil:
		return crd, fmt.Errorf("set --crd to one of its definitions: %s", strings.Join(names, ", "))
	}
	text, err := jsonvalue.Encode(byName[name])
	if err == nil {
		err = document.Unmarshal(text, &crd)
	}
	return crd, err
}

// derivation says how a recipe builds a custom resource from the properties of a type.
type derivation struct {
	Group, Version, Kind string
	Namespaced           bool
	// Condition is what the recipe requires of the object's status. It is empty if the kind has none.
	Condition string
	// Spec has the fields of the object's spec if HasSpec is set, and Root has its other fields.
	HasSpec    bool
	Spec, Root []field
}

// field is a field of a custom resource, and the property that sets it.
type field struct{ Name, Property string }

// resultProperty is the read-only property with the name of the custom resource.
const resultProperty = "objectName"

var kubernetesName = lazyregexp.New(`^[A-Za-z0-9][-.A-Za-z0-9]*$`)

// FromCRD returns a type whose properties are the fields of a custom resource, and a recipe that creates one. An empty
// version selects the one that the cluster stores.
func FromCRD(o Options, crd CRD, version string) (Scaffold, error) {
	chosen, others, err := crd.choose(version)
	if err != nil {
		return Scaffold{}, err
	}
	d := &derivation{Group: crd.Spec.Group, Version: chosen.Name, Kind: crd.Spec.Names.Kind, Namespaced: crd.Spec.Scope != "Cluster"}
	d.Condition = chosen.Suggest()
	for _, name := range []string{d.Group, d.Version, d.Kind, crd.Spec.Names.Plural} {
		if !kubernetesName().MatchString(name) {
			return Scaffold{}, fmt.Errorf("the definition has the invalid group, version, kind or plural %q", name)
		}
	}
	c := &converter{dropped: map[string][]string{}}
	root := chosen.Schema.OpenAPIV3Schema
	schema := c.typeSchema(root, d)
	description, _ := root["description"].(string)
	description, _, _ = strings.Cut(strings.TrimSpace(description), "\n\n")
	description = cmp.Or(strings.Join(strings.Fields(description), " "), fmt.Sprintf("A %s of %s.", d.Kind, d.Group))
	s, err := data{Options: o, Description: description, Schema: schema, CRD: d}.render("crd")
	s.Notes = c.notes()
	if d.Condition != "" && !chosen.DeclaresReady() {
		awaited := "the condition " + d.Condition
		if d.Condition == readiness.AnyStatus {
			awaited = "any status"
		}
		s.Notes = append(s.Notes, fmt.Sprintf("The definition declares no condition Ready. The recipe waits for %s: "+
			"check that against the operator, and correct the annotation %s.", awaited, radapp.AnnotationReadyCondition))
	}
	if len(others) > 0 {
		s.Notes = append(s.Notes,
			fmt.Sprintf("The type follows version %s. The definition also serves %s.", d.Version, strings.Join(others, ", ")))
	}
	if !d.Namespaced {
		s.Notes = append(s.Notes, d.Kind+" is cluster-scoped, and Radial creates such objects only for root, never for a Recipe object.")
	}
	return s, err
}

// choose returns a served version, and the names of the others.
func (crd CRD) choose(name string) (chosen crdVersion, others []string, err error) {
	if crd.APIVersion != "apiextensions.k8s.io/v1" {
		return chosen, nil, fmt.Errorf("the definition has the apiVersion %q: only apiextensions.k8s.io/v1 is supported", crd.APIVersion)
	}
	served := slices.DeleteFunc(slices.Clone(crd.Spec.Versions), func(v crdVersion) bool { return !v.Served })
	if len(served) == 0 {
		return chosen, nil, errors.New("the definition serves no version")
	}
	for _, v := range served {
		others = append(others, v.Name)
	}
	i := slices.Index(others, name)
	if name == "" {
		i = max(slices.IndexFunc(served, func(v crdVersion) bool { return v.Storage }), 0)
	}
	if i < 0 {
		return chosen, nil, fmt.Errorf("the definition does not serve version %q: use one of %s", name, strings.Join(others, ", "))
	}
	if served[i].Schema.OpenAPIV3Schema == nil {
		return chosen, nil, fmt.Errorf("version %q of the definition has no schema", others[i])
	}
	return served[i], slices.Delete(others, i, i+1), nil
}

// typeSchema returns the schema of the type and fills in the fields of d. The fields of the spec and those beside it
// become properties. A spec that allows undeclared fields stays one property, because a Recipe passes only declared ones.
func (c *converter) typeSchema(root map[string]any, d *derivation) map[string]any {
	root = maps.Clone(root)
	fields := maps.Clone(objectAt(root, "properties"))
	if fields["status"] != nil {
		c.other = append(c.other, "The status is not carried over. Return the fields that workloads need from the recipe.")
	}
	if root[preserveUnknown] == true && fields["spec"] == nil {
		fields = map[string]any{"spec": map[string]any{"type": "object"}}
		c.other = append(c.other, "The definition does not describe its fields, so the type has only the property spec, which accepts any.")
	}
	for _, own := range []string{"apiVersion", "kind", "metadata", "status"} {
		delete(fields, own)
	}
	t := &typeProperties{converter: c, required: []any{"environment"}, declared: map[string]any{
		resultProperty: map[string]any{"type": "string", "readOnly": true, "description": "Name of the " + d.Kind + "."},
	}}
	schema, spec := map[string]any{"type": "object"}, objectAt(fields, "spec")
	if d.HasSpec = spec["properties"] != nil && spec[preserveUnknown] != true; d.HasSpec {
		delete(fields, "spec")
		spec = c.convert(spec, "spec", true)
		d.Spec = t.add(spec, "spec")
		c.liftRules(spec, schema, d.Spec)
	}
	root["properties"] = fields
	delete(root, preserveUnknown)
	rules, _ := root[rulesKeyword].([]any)
	c.setRules(root, "", nil, len(rules)) // They see the whole object, which the type does not have.
	d.Root = t.add(c.convert(root, "", true), "object")
	schema["properties"], schema["required"] = t.declared, t.required
	if c.usesAny {
		schema["$defs"] = anyValueDefinition()
	}
	return schema
}

// typeProperties collects the top-level properties of a type.
type typeProperties struct {
	*converter
	declared map[string]any
	required []any
}

// add declares the fields of a converted object. One whose name is not free gets a prefix.
func (t *typeProperties) add(object map[string]any, prefix string) (fields []field) {
	schemas := objectAt(object, "properties")
	required, _ := object["required"].([]any)
	for _, name := range slices.Sorted(maps.Keys(schemas)) {
		property := name
		for property == "" || t.isTaken(property) || property != name && schemas[property] != nil {
			first := min(len(property), 1)
			property = prefix + strings.ToUpper(property[:first]) + property[first:]
		}
		if property != name {
			t.other = append(t.other, fmt.Sprintf("The field %s is the property %s, because the type needs its name.", name, property))
		}
		if t.declared[property] = schemas[name]; slices.Contains(required, any(name)) {
			t.required = append(t.required, property)
		}
		fields = append(fields, field{name, property})
	}
	return fields
}

// isTaken ignores case, as templates do when they read a property.
func (t *typeProperties) isTaken(name string) bool {
	for other := range t.declared {
		if strings.EqualFold(other, name) {
			return true
		}
	}
	return isReserved(name)
}

func objectAt(object map[string]any, key string) map[string]any {
	inner, _ := object[key].(map[string]any)
	return inner
}
