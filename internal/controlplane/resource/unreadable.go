package resource

import (
	"context"
	"maps"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/manifest"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// A sealed value that can no longer be opened must not block a write that replaces it, a change of tags, or the
// deletion of its resource.

// opener opens a sealed value, as [seal.Sealer.Open] does.
type opener func(id core.ID, path string, sealed any) (any, error)

// unreadable is a placeholder for a value that cannot be opened. It holds the value's path.
type unreadable string

// openOrMark is an opener that returns an [unreadable] instead of an error.
func (p *Provider) openOrMark(id core.ID, path string, sealed any) (any, error) {
	if v, err := p.opts.Sealer.Open(id, path, sealed); err == nil {
		return v, nil
	}
	return unreadable(path), nil
}

// readableProperties is like [Provider.plaintext], but substitutes null for values that cannot be opened.
func (p *Provider) readableProperties(r core.Resource, tv *manifest.TypeVersion) (map[string]any, error) {
	return openProperties(r, tv, func(id core.ID, path string, sealed any) (any, error) {
		v, _ := p.opts.Sealer.Open(id, path, sealed)
		return v, nil
	})
}

// checkReplaced refuses a patched value that still holds an [unreadable].
func checkReplaced(id core.ID, v any) error {
	switch v := v.(type) {
	case unreadable:
		return errUnreadable(id, string(v))
	case map[string]any:
		return checkReplaced(id, slices.Collect(maps.Values(v)))
	case []any:
		for _, e := range v {
			if err := checkReplaced(id, e); err != nil {
				return err
			}
		}
	}
	return nil
}

func errUnreadable(id core.ID, path string) error {
	return core.Errorf(core.CodeInvalidContent,
		"the stored value %s of %s cannot be decrypted, so this request cannot keep it: send a new value for it",
		path, id).WithTarget(id.String())
}

func changesOnlyTags(patch map[string]any) bool {
	_, tags := patch["tags"]
	props, _ := patch["properties"].(map[string]any)
	return tags && len(props) == 0
}

// retag returns a write that changes the tags and keeps the stored properties byte
// for byte. It has no operation, because a recipe cannot run without all its values.
func (p *Provider) retag(
	ctx context.Context, tv *manifest.TypeVersion, req Request, stored core.Resource, body arm.Put,
) (store.Write, error) {
	edges, err := p.edges(stored.ID, tv, body.Properties)
	if err != nil {
		return store.Write{}, err
	}
	r, now := stored, p.opts.Now()
	r.Tags, r.SystemData = body.Tags, mergeSystemData(req.SystemData, stored.SystemData)
	r.SystemData.LastModifiedAt = now.UTC()
	err = p.recordAuthorship(ctx, req, stored, &r, runsRecipe(tv, body.Properties))
	return store.Write{Resource: r, Edges: edges, Expect: stored.ETag, Now: now}, err
}
