package podtest

import (
	"github.com/radial-project/radial/internal/engine/extension"
)

// Objects returns the objects of a kind that the recipe has written.
func (r *Recipe) Objects(kind string) (all []map[string]any) {
	for _, output := range r.inventory {
		if o := r.objects.Object(output.ID); o != nil && o.GetKind() == kind {
			all = append(all, o.Object)
		}
	}
	return all
}

// PutSecret writes a Secret that the template can read in [Namespace].
func (r *Recipe) PutSecret(name string, data map[string]any) {
	r.t.Helper()
	target, err := r.objects.Resolve(r.t.Context(), nil, extension.Scope{Extension: "Kubernetes", Namespace: Namespace}, nil)
	if err == nil {
		_, err = target.Apply(r.t.Context(), extension.Resource{
			Type: "core/Secret", APIVersion: "v1", Properties: map[string]any{"metadata": map[string]any{"name": name}, "stringData": data},
		})
	}
	if err != nil {
		r.t.Fatal(err)
	}
}
