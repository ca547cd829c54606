package resource

import (
	"maps"
	"slices"

	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/core"
)

// A sealed value that can no longer be opened must not block a write that replaces it, a change of tags, or the
// deletion of its resource.

// opener opens a sealed value, as [seal.Sealer.Open] does.
type opener func(id core.ID, path string, sealed any) (any, error)

// unreadable is a placeholder for a value that cannot be opened. It holds the value's path.
type unreadable string

// openOrMark is an opener that returns an [unreadable] instead of an error.
func (p *Provider) openOrMark(id core.ID, path string, sealed any) (any, error) {
	if v, err := p.Sealer.Open(id, path, sealed); err == nil {
		return v, nil
	}
	return unreadable(path), nil
}

// ReadableProperties is like [Provider.Plaintext], but substitutes null for values that cannot be opened.
func (p *Provider) ReadableProperties(r core.Resource, tv *manifest.TypeVersion) (map[string]any, error) {
	return openProperties(r, tv, func(id core.ID, path string, sealed any) (any, error) {
		v, _ := p.Sealer.Open(id, path, sealed)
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
