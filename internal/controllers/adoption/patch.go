package adoption

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/structured-merge-diff/v7/fieldpath"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/core/identity"
)

// fieldPath is the path to a field of a workload.
type fieldPath []string

// pointer returns the JSON pointer of the field, or of the given keys and indexes below it.
func (f fieldPath) pointer(below ...any) string {
	pointer := "/" + strings.Join(f, "/")
	for _, segment := range below {
		pointer += "/" + core.EscapePointer(fmt.Sprint(segment))
	}
	return pointer
}

// managed returns the path that the field, or one below it, has in managedFields.
func (f fieldPath) managed(below ...any) (path fieldpath.Path) {
	for _, name := range f {
		path = append(path, fieldpath.FieldNameElement(name))
	}
	return append(path, fieldpath.MakePathOrDie(below...)...)
}

// with returns a JSON object in which only this field is set.
func (f fieldPath) with(value any) map[string]any {
	if len(f) > 1 {
		value = f[1:].with(value)
	}
	return map[string]any{f[0]: value}
}

var metadataPath = fieldPath{"metadata"}

func byName(name string) fieldpath.PathElement { return fieldpath.KeyElementByFields("name", name) }

// managed returns the path that the container, or a field below it, has in managedFields.
func (c podContainer) managed(below ...any) fieldpath.Path {
	return c.template.managed(append([]any{"spec", c.list, byName(c.Name)}, below...)...)
}

// pointer returns the JSON pointer of the container, or of a field below it.
func (c podContainer) pointer(below ...any) string {
	return c.template.pointer(append([]any{"spec", c.list, c.index}, below...)...)
}

// appliedFields returns the fields of a server-side apply. The set is empty for other entries.
func appliedFields(m metav1.ManagedFieldsEntry) *fieldpath.Set {
	if m.Operation != metav1.ManagedFieldsOperationApply {
		return fieldpath.NewSet()
	}
	return managedFields(m)
}

func managedFields(m metav1.ManagedFieldsEntry) *fieldpath.Set {
	fields := fieldpath.NewSet()
	if m.FieldsV1 == nil || fields.FromJSON(bytes.NewReader(m.FieldsV1.GetRawBytes())) != nil {
		return fieldpath.NewSet()
	}
	return fields
}

// op is one operation of a JSON patch.
type op struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	From  string `json:"from,omitempty"`
	Value any    `json:"value,omitempty"`
}

func marshal(v any) []byte {
	raw, err := json.Marshal(v)
	if err != nil {
		panic("deployment: cannot encode a patch as JSON: " + err.Error()) // Unreachable: patches contain only plain data.
	}
	return raw
}

// applySet returns the body of the controller's server-side apply: the finalizer, the template's hash and label, and the
// variables. The apply removes previously applied fields that the body omits. The resourceVersion makes it fail
// if the snapshot is outdated.
func applySet(w *Snapshot, hash string, env containerEnv, label bool) map[string]any {
	set, template, pod := map[string]any{}, map[string]any{}, map[string][]any{}
	for _, c := range w.containers {
		if len(env[c.Name]) > 0 {
			pod[c.list] = append(pod[c.list], map[string]any{"name": c.Name, "env": env[c.Name]})
			template["spec"] = pod
		}
	}
	if hash != "" {
		metadata := map[string]any{"annotations": map[string]any{connection.HashAnnotation: hash}}
		if template["metadata"] = metadata; label {
			metadata["labels"] = map[string]any{identity.AzureLabel: "true"}
		}
	}
	if len(template) > 0 {
		set = w.kind.template.with(template)
	}
	set["apiVersion"], set["kind"] = w.kind.ToAPIVersionAndKind()
	set["metadata"] = map[string]any{
		"name": w.Name, "namespace": w.Namespace, "uid": w.UID, "resourceVersion": w.ResourceVersion, "finalizers": []string{Finalizer},
	}
	return set
}

// withoutUserVariables removes the user's variables from a set of managed fields, and each container that has no
// other variables in it.
func withoutUserVariables(w *Snapshot, fields *fieldpath.Set) *fieldpath.Set {
	for _, c := range w.containers {
		for _, name := range w.userVariables[c.Name] {
			rest := fields.RecursiveDifference(fieldpath.NewSet(c.managed("env", byName(name))))
			env := rest
			for _, element := range c.managed("env") {
				env = env.WithPrefix(element)
			}
			if env.Empty() && !rest.Equals(fields) {
				rest = rest.RecursiveDifference(fieldpath.NewSet(c.managed()))
			}
			fields = rest
		}
	}
	return fields
}

// removeLeftovers returns the operations that remove the injected variables and the hash that are not part of
// inj. Unlike an apply, they also remove fields that another tool owns because it copied the template (kubectl
// rollout undo).
func removeLeftovers(w *Snapshot, inj injection) []op {
	if w.kind == jobKind {
		return nil // Its template is immutable.
	}
	ops := removeEnv(w, func(container string, e corev1.EnvVar) bool {
		return isInjected(w.Name, e) && (secretRef(e).Name != inj.source(e.Name).Name || !slices.Contains(inj.Variables[container], e.Name))
	})
	if w.dataHash != "" && inj.Hash == "" {
		ops = append(ops, op{Op: "remove", Path: w.kind.template.pointer("metadata", "annotations", connection.HashAnnotation)})
	}
	return ops
}

// removeEnv returns the operations that remove the matching env entries.
func removeEnv(w *Snapshot, match func(container string, e corev1.EnvVar) bool) (ops []op) {
	for _, c := range w.containers {
		for i, e := range slices.Backward(c.Env) { // Going backwards keeps the indexes valid.
			if match(c.Name, e) {
				ops = append(ops, op{Op: "remove", Path: c.pointer("env", i)})
			}
		}
	}
	return ops
}

// reorder returns the operations that move the injected variables of misordered
// containers to the front. A server-side apply can only add them at the end.
func (inj injection) reorder(w *Snapshot) []op {
	var ops []op
	for _, c := range w.containers {
		if !inj.refersAhead(c) {
			continue
		}
		front := 0
		for i, e := range c.Env {
			if isInjected(w.Name, e) {
				ops = append(ops, op{Op: "move", From: c.pointer("env", i), Path: c.pointer("env", front)})
				front++
			}
		}
	}
	return ops
}

// removeAllFields returns the operations that remove all fields that Radial wrote, regardless of their current
// manager, and Radial's entries in managedFields. status is the status annotation to leave behind, or "" for
// none.
func removeAllFields(w *Snapshot, status string) []op {
	ops := removeLeftovers(w, injection{})
	remove := func(pointer string) { ops = append(ops, op{Op: "remove", Path: pointer}) }
	if i := slices.Index(w.Finalizers, Finalizer); i >= 0 {
		remove(metadataPath.pointer("finalizers", i))
	}
	if have, ok := w.Annotations[radapp.AnnotationStatus]; ok && status == "" {
		remove(metadataPath.pointer("annotations", radapp.AnnotationStatus))
	} else if have != status {
		ops = append(ops, op{Op: "add", Path: metadataPath.pointer("annotations", radapp.AnnotationStatus), Value: status})
	}
	if w.marked {
		remove(markPointer)
	}
	if w.ownsLabel() {
		remove(w.kind.template.pointer("metadata", "labels", identity.AzureLabel))
	}
	ops = append(ops, releaseOps(w)...)
	for i, m := range slices.Backward(w.ManagedFields) {
		if len(ops) > 0 && m.Manager == FieldManager && m.Subresource == "" {
			remove(metadataPath.pointer("managedFields", i))
		}
	}
	return ops
}
