package helm

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/core/secrecy"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/document"
)

// Nothing can follow a secret through a chart's templates. If an output has the text of one, the chart is therefore rendered once
// more with other secrets. A field that is the same in both renderings does not depend on them.

// control is a second rendering of a chart with other secrets. Comparing it with the real one shows which fields depend on the secrets.
type control struct {
	objects []*unstructured.Unstructured
	// secrets holds the passwords that the chart itself supplies, which are the same in both renderings.
	secrets redact.Values
}

// renderControl renders a request with other secrets. It gives the chart no object and no generated value, because these have the
// real ones. The control of a chart that fails has no objects.
func (d *Driver) renderControl(ctx context.Context, q wire.Request) *control {
	var values any
	_ = document.Unmarshal(q.Values, &values) // The first rendering has read them.
	q.Values, _ = json.Marshal(redact.MapFields("", values, func(name string, v any) any {
		if !redact.From(ctx).RevealsField(name, v) {
			return v
		} else if _, isText := v.(string); isText {
			return strings.ToLower(rand.Text())
		}
		return 1 // A number that counts as a secret has at least four digits.
	}))
	fresh := *q.Release
	fresh.Install, fresh.Generated, fresh.Seed = true, nil, []byte(rand.Text())
	q.Release = &fresh
	rendered, _ := d.call(ctx, q, func(context.Context, wire.Lookup) (map[string]any, error) { return map[string]any{}, nil })
	c := &control{}
	for _, m := range slices.Concat(rendered.Objects, rendered.Hooks) {
		o := &unstructured.Unstructured{}
		if document.Unmarshal(m.Object, &o.Object) != nil {
			continue
		}
		if c.objects = append(c.objects, o); o.GetKind() == "Secret" {
			for name, v := range secretData(o.Object) {
				if text, _ := v.(string); secrecy.NamesSecret(name) && !redact.IsWord(text) {
					c.secrets.Add(text)
				}
			}
		}
	}
	return c
}

// has reports whether the control has the same value in the field of an object.
func (c *control) has(o *object, path string, v any) bool {
	return !c.secrets.Reveals(v) && slices.ContainsFunc(c.objects, func(other *unstructured.Unstructured) bool {
		same, found := field(other.Object, path)
		return found && other.GetKind() == o.GetKind() && other.GetName() == o.GetName() && fmt.Sprint(same) == fmt.Sprint(v)
	})
}

// noteIndependent records the outputs of a result that have the text of a secret only by chance.
func (r *reading) noteIndependent(ctx context.Context, result recipe.Result) {
	known := redact.From(ctx)
	for _, m := range r.mapped.Mappings() {
		v, public := result.Values[m.Name]
		if !public || m.Secret || m.Grant || !known.RevealsField(m.Name, v) {
			continue
		}
		parts, _ := partsOf(m) // The rendering has checked it.
		explained := false
		for _, p := range parts {
			piece, _, _ := r.valueOf(ctx, p) // The result has read it.
			if !known.Reveals(piece) {
				continue
			}
			if explained = r.isIndependent(ctx, p, piece); !explained {
				break
			}
		}
		if explained {
			known.Independent(m.Name, v)
		}
	}
}

// isIndependent reports whether a part of an output has the same value with other secrets.
func (r *release) isIndependent(ctx context.Context, p part, v any) bool {
	if p.kind == "" {
		expanded, err := recipe.ExpandParameters(map[string]any{"outputs": r.withRelease(p.text)}, r.run.Context.WithoutSecrets(ctx))
		return err == nil && reflect.DeepEqual(expanded["outputs"], v)
	}
	o, _, _ := r.find(p) // The result has found it.
	return o != nil && r.control().has(o, p.field, v)
}
