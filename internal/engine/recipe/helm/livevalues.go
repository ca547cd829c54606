package helm

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
)

// renderWithLiveValues renders a release, and renders it again after it has read generated values back from the cluster. It fails if the
// last rendering would replace the only copy of one.
func (d *Driver) renderWithLiveValues(ctx context.Context, blank release, chart oci.Content) (*release, error) {
	stored, fresh := blank.state.texts(), false
	for round := 1; ; round++ {
		r := new(blank)
		if err := d.renderObjects(ctx, r, chart); err != nil {
			return r, err
		}
		fresh = fresh || r.fresh
		r.fresh = fresh

		r.generation = recipe.Generation{Texts: r.state.texts(), Stored: stored, Derives: r.derives}
		if err := r.readLiveValues(ctx); err != nil {
			return r, err
		}
		if round == recipe.MaxReadBacks || !r.state.replaceTexts(r.live.ReadBack(r.generation)) {
			return r, r.generation.Refusal(r.live.Writes()...)
		}
	}
}

// readLiveValues sets r.live. It sends no request for a chart that generates nothing.
func (r *release) readLiveValues(ctx context.Context) error {
	r.live = recipe.NewLiveValues(r.run)
	if len(r.state.Generated) == 0 {
		return nil
	}

	before, after := r.events()
	hashKey := recipe.ApplySettings(r.run).HashKey
	for _, o := range slices.Concat(hooksOf(r.hooks, before, after), r.objects) {
		err := r.cluster.CheckValues(ctx, extension.Resource{
			Type: o.ref.Type, APIVersion: o.ref.APIVersion, Properties: o.Unstructured.Object, Owner: r.run.Owner,
			HashKey: hashKey, Conflicts: extension.Conflicts{Values: r.live},
		})
		if err != nil && !core.IsCode(err, core.CodeForbidden) { // A run may always read what it owns.
			return err
		}
	}
	return nil
}

// derives is the [recipe.Generation].Derives of a release.
func (r *release) derives(w extension.Write, v extension.Value) bool {
	secret := map[string]any{"kind": w.Kind, "metadata": map[string]any{"name": w.Object.Name(), "namespace": w.Namespace}}
	place := wire.SecretPlace(secret, r.run.Scope.Namespace, v.Name)
	for _, g := range r.state.Generated {
		if slices.Contains(g.Places, place) {
			return true
		}
	}
	return false
}

// textOf returns a generated value if it is a text, and otherwise "".
func textOf(g wire.Generated) (text string) {
	_ = json.Unmarshal(g.Value, &text)
	return text
}

// texts returns the texts by which the generated values are recognized.
func (s *state) texts() (texts []string) {
	for _, g := range s.Generated {
		texts = append(texts, g.Texts()...)
		if text := textOf(g); text != "" {
			texts = append(texts, text)
		}
	}
	slices.Sort(texts)
	return slices.Compact(texts)
}

// replaceTexts replaces generated texts, and reports whether it has found any.
func (s *state) replaceTexts(with map[string]string) (replaced bool) {
	for call, g := range s.Generated {
		if text, found := with[textOf(g)]; found {
			g.Value, _ = json.Marshal(text) // A text always marshals.
			s.Generated[call], replaced = g, true
		}
	}
	return replaced
}
