package adoption

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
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
	// maxObjectText is the size of the largest document of a release that is parsed. A rollout does not wait for a larger Recipe.
	maxObjectText = 256 << 10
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
	if err := p.confirmRecipes(ctx); err != nil || latest == nil {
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
func (p *pass) confirmRecipes(ctx context.Context) error {
	for _, v := range p.recipes {
		if !v.Valid() {
			continue
		}

		var live radapp.Recipe
		if err := p.r.Reader.Get(ctx, v.key, &live); client.IgnoreNotFound(err) != nil {
			return err
		}
		if !allows(&live, p.key.Namespace) {
			live = radapp.Recipe{}
		}
		if cached := ptr.Deref(v.recipe, radapp.Recipe{}); live.UID != cached.UID || live.Generation != cached.Generation {
			return errStale
		}
	}
	return nil
}

// isPartOf reports whether the rollout belongs to a revision that Helm has not completed. A revision that has failed, or whose Helm
// was killed, keeps a hold until another writer changes the pod template.
func (p *pass) isPartOf(ctx context.Context, v *helmRevision) (bool, error) {
	switch {
	case !p.current.held():
		return v.pending() && p.r.now().Sub(v.CreationTimestamp.Time) < maxHelmDelay, nil
	case !v.pending() && v.status() != "failed":
		return false, nil
	}

	if err := p.refresh(ctx); err != nil {
		return false, err
	}
	return p.current.rewrittenAt().Before(v.CreationTimestamp.Time), nil
}

// unwrittenRecipe returns the name of a Recipe that lacks a change which revision v makes, or "".
func (h *helmHistory) unwrittenRecipe(ctx context.Context, v *helmRevision, recipes []*radapp.Recipe) (string, error) {
	changes, err := h.recipeChanges(ctx, v)
	for _, live := range recipes {
		if changes[client.ObjectKeyFromObject(live)].missingFrom(fieldsOf(live.Spec)) {
			return live.Name, nil
		}
	}
	return "", err
}

// recipeChanges returns what revision v does to each of its Recipes.
func (h *helmHistory) recipeChanges(ctx context.Context, v *helmRevision) (map[client.ObjectKey]recipeChange, error) {
	record, err := h.read(ctx, v)
	if err != nil {
		return nil, err
	}
	changes := map[client.ObjectKey]recipeChange{}
	for key, spec := range record.recipes() {
		changes[key] = recipeChange{desired: spec, serverSide: record.ApplyMethod == "ssa"}
	}

	preceding, err := h.preceding(ctx, v)
	if err != nil {
		return nil, err
	}
	for _, revision := range preceding {
		record, err := h.read(ctx, revision)
		if err != nil {
			return nil, err
		}
		for key, spec := range record.recipes() {
			if change, ok := changes[key]; ok {
				change.earlier = append(change.earlier, spec)
				changes[key] = change
			}
		}
	}
	return changes, nil
}

// objects yields the key and the JSON of each object of a kind in a revision.
func (r helmRecord) objects(kind schema.GroupKind) iter.Seq2[client.ObjectKey, json.RawMessage] {
	return func(yield func(client.ObjectKey, json.RawMessage) bool) {
		var yaml document.KubernetesYAML
		for text := range strings.SplitSeq(r.Manifest, "\n---") {
			var raw json.RawMessage
			if len(text) > maxObjectText || !strings.Contains(text, kind.Kind) || yaml.Unmarshal([]byte(text), &raw) != nil {
				continue
			}

			var o struct {
				metav1.TypeMeta
				Metadata struct{ Namespace, Name string }
			}
			if json.Unmarshal(raw, &o) != nil || o.GroupVersionKind().GroupKind() != kind {
				continue
			}
			if !yield(client.ObjectKey{Namespace: cmp.Or(o.Metadata.Namespace, r.Namespace), Name: o.Metadata.Name}, raw) {
				return
			}
		}
	}
}

// recipes returns the specs of the Recipes in a revision. One that the API server would refuse equals no stored spec.
func (r helmRecord) recipes() map[client.ObjectKey]specFields {
	specs := map[client.ObjectKey]specFields{}
	for key, raw := range r.objects(radapp.GroupVersion.WithKind("Recipe").GroupKind()) {
		var o struct{ Spec radapp.RecipeSpec }
		if json.Unmarshal(raw, &o) != nil {
			o.Spec = radapp.RecipeSpec{}
		}
		specs[key] = fieldsOf(o.Spec)
	}
	return specs
}

// workload returns a workload as a revision declares it, or nil if it does not.
func (r helmRecord) workload(live *Snapshot) *Snapshot {
	for key, raw := range r.objects(live.kind.GroupKind()) {
		if key == client.ObjectKeyFromObject(live.object) {
			declared, _ := live.kind.decode(raw) // Helm cannot have written what cannot be decoded.
			return declared
		}
	}
	return nil
}

// recipeChange is what a revision does to a Recipe.
type recipeChange struct {
	// desired is nil if the revision does not have the Recipe.
	desired specFields
	// earlier are its specs in the preceding revisions. A client-side apply writes only what differs from the last of them.
	earlier    []specFields
	serverSide bool
}

// unwritten returns the fields that Helm is going to write, and that still have the value of an earlier revision. Any other value
// comes from someone else, such as a mutating webhook, and waiting for the desired one might never end. It is pure.
func (c recipeChange) unwritten(live specFields) []string {
	if len(c.earlier) == 0 {
		return nil
	}
	return slices.DeleteFunc(c.desired.differences(live), func(pointer string) bool {
		helmWrites := c.serverSide || !c.desired.sameAt(pointer, c.earlier[len(c.earlier)-1])
		isEarlier := slices.ContainsFunc(c.earlier, func(earlier specFields) bool { return live.sameAt(pointer, earlier) })
		return !helmWrites || !isEarlier
	})
}

// missingFrom reports whether Helm has yet to write the change.
func (c recipeChange) missingFrom(live specFields) bool { return len(c.unwritten(live)) > 0 }

// appliedTo returns the spec that a Recipe has once Helm has written the change.
func (c recipeChange) appliedTo(live specFields) specFields {
	result := maps.Clone(live)
	for _, pointer := range c.unwritten(live) {
		delete(result, pointer)
		if value, ok := c.desired[pointer]; ok {
			result[pointer] = value
		}
	}
	return result
}
