package recipetest

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/client-go/kubernetes/scheme"

	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// resultReader converts a module's outputs to the recipe's result.
type resultReader func(outputs map[string]any) (recipe.Result, error)

// plannedChange is a change in a plan. Unknown and Sensitive have the shape of After, with true at the values they mark.
type plannedChange struct {
	After     any `json:"after"`
	Unknown   any `json:"after_unknown"`
	Sensitive any `json:"after_sensitive"`
}

func (c plannedChange) value() any {
	return visitMarked(c.After, c.Unknown, func(any) any { return unknown })
}

// visitMarked replaces the parts of v at which marks is true.
func visitMarked(v, marks any, replace func(any) any) any {
	if marks == true {
		return replace(v)
	}
	switch v := v.(type) {
	case map[string]any:
		for key, mark := range fieldsOf(marks) {
			v[key] = visitMarked(v[key], mark, replace)
		}
	case []any:
		list, _ := marks.([]any)
		for i := range min(len(v), len(list)) {
			v[i] = visitMarked(v[i], list[i], replace)
		}
	}
	return v
}

// readPlan returns the outcome that a plan predicts.
func readPlan(raw []byte, read resultReader, secrets *redact.Values) (outcome, error) {
	var plan struct {
		Resources []struct {
			Mode, Type, Name string
			Change           plannedChange
		} `json:"resource_changes"`
		Outputs map[string]plannedChange `json:"output_changes"`
	}
	if err := document.Unmarshal(raw, &plan); err != nil {
		return outcome{}, fmt.Errorf("cannot read the module's plan: %w", err)
	}
	register := func(v any) any {
		secrets.Add(v)
		return v
	}
	o := outcome{Objects: map[string]*object{}}
	for _, r := range plan.Resources {
		if r.Mode == "managed" {
			visitMarked(r.Change.After, r.Change.Sensitive, register)
			o.add(plannedObject(r.Type, r.Name, fieldsOf(r.Change.value())))
		}
	}
	err := o.readPlannedOutputs(plan.Outputs, read)
	return o, err
}

// readPlannedOutputs checks and maps the outputs by the rules of a real run, as far as they are known.
func (o *outcome) readPlannedOutputs(changes map[string]plannedChange, read resultReader) error {
	outputs := map[string]any{}
	for name, change := range changes {
		outputs[name] = change.value()
	}
	if outputs["result"] == unknown {
		o.Values, o.Secrets = unknown, unknown
		return nil
	}
	fields := fieldsOf(outputs["result"])
	if slices.Contains(leaves(fields["resources"]), unknown) {
		delete(fields, "resources")
	}
	for key, part := range map[string]*any{"values": &o.Values, "secrets": &o.Secrets} {
		if fields[key] == unknown {
			*part = unknown
			delete(fields, key)
		}
	}
	result, err := read(outputs)
	o.warnings = result.Warnings
	if o.Values == nil {
		o.Values = result.Values
	}
	if o.Secrets == nil {
		o.Secrets = result.Secrets
	}
	return err
}

var kubernetesType = lazyregexp.New(`^kubernetes_(\w+?)(?:_(v\d\w*))?$`)

// plannedObject converts a resource of the Kubernetes provider to the object that it creates, so that the same
// assertions hold offline and on a cluster. Any other resource has its type as the kind.
func plannedObject(resourceType, name string, attributes map[string]any) *object {
	if m := kubernetesType().FindStringSubmatch(resourceType); m != nil {
		for _, version := range scheme.Scheme.PrioritizedVersionsAllGroups() {
			if version.Version != m[2] && (m[2] != "" || version.Version != "v1") {
				continue
			}
			for kind, shape := range scheme.Scheme.KnownTypes(version) {
				if strings.EqualFold(kind, strings.ReplaceAll(m[1], "_", "")) {
					o := &object{Object: fieldsOf(fromProvider(attributes, shape))}
					o.SetGroupVersionKind(version.WithKind(kind))
					return o
				}
			}
		}
	}
	return &object{Object: map[string]any{"kind": resourceType, "metadata": map[string]any{"name": name}, "attributes": attributes}}
}

// fromProvider converts a value to the shape of a Kubernetes type. The provider writes names in snake case, lists of
// blocks in the singular, single blocks as lists, and some numbers as strings.
func fromProvider(v any, shape reflect.Type) any {
	if shape.Kind() == reflect.Pointer {
		shape = shape.Elem()
	}
	switch v := v.(type) {
	case []any:
		if len(v) == 0 {
			return nil
		}
		if shape.Kind() != reflect.Slice {
			return fromProvider(v[0], shape)
		}
		for i := range v {
			v[i] = fromProvider(v[i], shape.Elem())
		}
	case string:
		numeric := shape.Kind() == reflect.Int32 || shape.Kind() == reflect.Int64 || shape == reflect.TypeFor[intstr.IntOrString]()
		if n, err := strconv.ParseInt(v, 0, 64); err == nil && numeric {
			return json.Number(strconv.FormatInt(n, 10))
		}
	case map[string]any:
		if shape.Kind() == reflect.Struct {
			return blockFromProvider(v, shape)
		}
	}
	return v
}

func blockFromProvider(block map[string]any, shape reflect.Type) map[string]any {
	out := map[string]any{}
	for _, field := range reflect.VisibleFields(shape) {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		for key, v := range block {
			key = strings.ReplaceAll(key, "_", "")
			plural := strings.EqualFold(name, key+"s") || strings.EqualFold(name, key+"es")
			if strings.EqualFold(name, key) || plural && field.Type.Kind() == reflect.Slice {
				if v = fromProvider(v, field.Type); v != nil && v != "" {
					out[name] = v
				}
			}
		}
	}
	return out
}
