package adoption

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
)

// Helm writes a release's workloads before its Recipes. A rollout therefore waits until the Recipes have the changes of the
// newest revision. It cannot wait for the end of the release, which may wait for the rollout.

const (
	// helmRecheck is when a rollout that waits for Helm is examined again without an event. Secrets are not watched.
	helmRecheck = 5 * time.Second
	// maxHelmDelay limits how long a pending revision delays new data for a workload that it has not changed. A revision
	// stays pending if Helm is killed.
	maxHelmDelay = 10 * time.Minute
	// maxRecipeText is the size of the largest document of a release that is parsed. A rollout does not wait for a larger Recipe.
	maxRecipeText = 256 << 10
)

// awaitHelmRelease blocks a rollout while the workload's Helm release has yet to change one of its Recipes.
func (p *pass) awaitHelmRelease(ctx context.Context) error {
	w, id := p.current, helmReleaseOf(p.current)
	rollsOut := w.held() || w.kind != jobKind && !p.injection.appliedTo(w.Name, w.template)
	if id.name == "" || p.report.blocked || !rollsOut {
		return nil
	}
	var recipes []*radapp.Recipe
	for _, v := range p.recipes {
		if v.recipe != nil && helmReleaseOf(v.recipe) == id {
			recipes = append(recipes, v.recipe)
		}
	}
	if len(recipes) == 0 {
		return nil
	}
	history := p.r.helmHistory(id)
	latest, err := history.latest(ctx, p.r.now())
	if err != nil {
		return fmt.Errorf("cannot read Helm release %s: %w", id.name, err)
	}
	if err := p.confirmRecipes(ctx, recipes); err != nil || latest == nil {
		return err
	}
	if unfinished, err := p.isPartOf(ctx, latest); err != nil || !unfinished {
		return err
	}
	unwritten, err := history.unwrittenRecipe(ctx, latest, recipes)
	if unwritten != "" {
		p.report.block(radapp.PhraseWaiting, radapp.ReasonHelmReleaseIncomplete, fmt.Sprintf(
			"revision %d of Helm release %s is %s and has not written its change of Recipe %s; "+
				"if Helm has ended, upgrade or roll back the release",
			latest.number, id.name, latest.status(), unwritten))
		p.report.requeueWithin(helmRecheck)
	}
	return err
}

// confirmRecipes returns errStale if the cache lacks a write of a Recipe, because Helm may have ended since that write.
func (p *pass) confirmRecipes(ctx context.Context, recipes []*radapp.Recipe) error {
	for _, cached := range recipes {
		var live radapp.Recipe
		if err := p.r.Reader.Get(ctx, client.ObjectKeyFromObject(cached), &live); client.IgnoreNotFound(err) != nil {
			return err
		}
		if live.UID != cached.UID || live.Generation != cached.Generation {
			return errStale
		}
	}
	return nil
}

// isPartOf reports whether the rollout belongs to a revision that Helm has not completed. A failed revision keeps a hold
// until someone writes the pod template again.
func (p *pass) isPartOf(ctx context.Context, v *helmRevision) (bool, error) {
	switch {
	case !p.current.held():
		return v.pending() && p.r.now().Sub(v.CreationTimestamp.Time) < maxHelmDelay, nil
	case v.status() != "failed":
		return v.pending(), nil
	}
	if err := p.refresh(ctx); err != nil {
		return false, err
	}
	writers := slices.DeleteFunc(slices.Clone(p.current.ManagedFields), func(m metav1.ManagedFieldsEntry) bool {
		fields := managedFields(m)
		for _, element := range p.current.kind.template.managed() {
			fields = fields.WithPrefix(element)
		}
		return m.Manager == FieldManager || fields.Empty()
	})
	return !lastWrite(writers).After(lastWrite(v.ManagedFields)), nil
}

func lastWrite(entries []metav1.ManagedFieldsEntry) (last time.Time) {
	for _, m := range entries {
		if m.Time != nil && m.Time.After(last) {
			last = m.Time.Time
		}
	}
	return last
}

// unwrittenRecipe returns the name of a Recipe that lacks a change which revision v makes, or "".
func (h *helmHistory) unwrittenRecipe(ctx context.Context, v *helmRevision, recipes []*radapp.Recipe) (string, error) {
	preceding, err := h.preceding(ctx, v)
	if err != nil || len(preceding) == 0 {
		return "", err
	}
	record, err := h.read(ctx, v)
	if err != nil {
		return "", err
	}
	var earlier []map[client.ObjectKey]specFields
	for _, revision := range preceding {
		record, err := h.read(ctx, revision)
		if err != nil {
			return "", err
		}
		earlier = append(earlier, record.recipes())
	}
	desired := record.recipes()
	for _, live := range recipes {
		key := client.ObjectKeyFromObject(live)
		change := recipeChange{desired: desired[key], serverSide: record.ApplyMethod == "ssa"}
		for _, specs := range earlier {
			if spec, ok := specs[key]; ok {
				change.earlier = append(change.earlier, spec)
			}
		}
		if change.missingFrom(fieldsOf(live.Spec)) {
			return live.Name, nil
		}
	}
	return "", nil
}

// recipes returns the specs of the Recipes in a revision. One that the API server would refuse equals no stored spec.
func (r helmRecord) recipes() map[client.ObjectKey]specFields {
	specs := map[client.ObjectKey]specFields{}
	var yaml document.KubernetesYAML
	for text := range strings.SplitSeq(r.Manifest, "\n---") {
		var o struct {
			metav1.TypeMeta
			Metadata struct{ Namespace, Name string }
			Spec     json.RawMessage
		}
		if len(text) > maxRecipeText || !strings.Contains(text, "Recipe") || yaml.Unmarshal([]byte(text), &o) != nil ||
			o.Kind != "Recipe" || o.GroupVersionKind().Group != radapp.GroupVersion.Group {
			continue
		}
		var spec radapp.RecipeSpec
		if json.Unmarshal(o.Spec, &spec) != nil {
			spec = radapp.RecipeSpec{}
		}
		specs[client.ObjectKey{Namespace: cmp.Or(o.Metadata.Namespace, r.Namespace), Name: o.Metadata.Name}] = fieldsOf(spec)
	}
	return specs
}

// specFields has the values of a spec that are not objects, by their JSON pointers.
type specFields map[string]any

func fieldsOf(spec radapp.RecipeSpec) specFields {
	fields := specFields{}
	var add func(pointer string, value any)
	add = func(pointer string, value any) {
		object, isObject := value.(map[string]any)
		for name, value := range object {
			add(pointer+"/"+core.EscapePointer(name), value)
		}
		if !isObject && value != nil {
			fields[pointer] = value
		}
	}
	var whole any
	_ = json.Unmarshal(marshal(spec), &whole) // It decodes what it has just encoded.
	add("", whole)
	return fields
}

// recipeChange is what a revision does to a Recipe.
type recipeChange struct {
	// desired is nil if the revision does not have the Recipe.
	desired specFields
	// earlier are its specs in the preceding revisions. A client-side apply writes only what differs from the last of them.
	earlier    []specFields
	serverSide bool
}

// missingFrom reports whether a field that Helm is going to write still has the value of an earlier revision. Any other value
// comes from someone else, such as a mutating webhook, and waiting for the desired one might never end. It is pure.
func (c recipeChange) missingFrom(live specFields) bool {
	if c.desired == nil {
		return false
	}
	for _, earlier := range c.earlier {
		for _, fields := range []specFields{c.desired, earlier} {
			for pointer := range fields {
				same := func(a, b specFields) bool { return reflect.DeepEqual(a[pointer], b[pointer]) }
				written := c.serverSide || !same(c.desired, c.earlier[len(c.earlier)-1])
				if written && !same(live, c.desired) && same(live, earlier) {
					return true
				}
			}
		}
	}
	return false
}
