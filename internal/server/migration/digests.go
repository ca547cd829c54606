package migration

import (
	"context"

	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/text/jsonvalue"
	"github.com/radial-project/radial/recipes"
)

// Up to 0.8.0, Radial itself added a digest to each bundled recipe. Such a registration now follows the server. It records its digest
// as the version in use, so that no resource has other settings until a rollout reaches it. A recipe set that a template has written
// stays as it is, because its next deployment would write the digests again.

// unpin adds to some converted records the recipe sets that lose their digests.
func (p *pass) unpin(ctx context.Context, converted []store.Record, found candidates) ([]store.Record, error) {
	if p.from > store.FirstDataVersion { // Since then, only people write digests.
		return converted, nil
	}

	keyOf := func(r store.Record) string { return r.Resource.Resource.ID.Key() }
	positions := make(map[string]int, len(converted))
	for i, r := range converted {
		positions[keyOf(r)] = i
	}

	unpinned, err := p.changedBy(ctx, found.recipeSets, func(ctx context.Context, r store.Record) (_ bool, err error) {
		recipeSet := &r.Resource.Resource
		if found.declared[recipeSet.ID.Key()] {
			return false, nil
		}
		if i, isConverted := positions[keyOf(r)]; isConverted {
			*recipeSet = converted[i].Resource.Resource
		} else if *recipeSet, _, err = p.Store.Get(ctx, recipeSet.ID); err != nil { // Another conversion may have changed it.
			return false, err
		}
		return dropDigests(recipeSet)
	})

	for _, r := range unpinned {
		if i, isConverted := positions[keyOf(r)]; isConverted {
			converted[i] = r
		} else {
			converted = append(converted, r)
		}
	}
	return converted, err
}

func dropDigests(recipeSet *core.Resource) (changed bool, _ error) {
	props, err := jsonvalue.Decode(recipeSet.Properties)
	if err != nil {
		return false, err
	}

	drop := func(registration map[string]any, field string) {
		if path, _ := registration[field].(string); recipes.Unpinned(path) != path {
			registration[field], changed = recipes.Unpinned(path), true
		}
	}
	for _, ofType := range jsonvalue.Object(props["recipes"]) {
		if recipe.IsPack(recipeSet.ID.Type()) {
			drop(jsonvalue.Object(ofType), "source")
			drop(jsonvalue.Object(ofType), "recipeLocation")
			continue
		}
		for _, registration := range jsonvalue.Object(ofType) {
			drop(jsonvalue.Object(registration), "templatePath")
		}
	}
	if !changed {
		return false, nil
	}

	next := *recipeSet
	if next.Properties, err = jsonvalue.Encode(props); err != nil {
		return false, err
	}
	if err := resource.RecordRegistrations(*recipeSet, &next); err != nil {
		return false, err
	}
	*recipeSet = next
	return true, nil
}
