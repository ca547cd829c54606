package deploy

import (
	"context"
	"strings"

	"github.com/radial-project/radial/internal/engine/applier"
)

// Tracked implements [applier.Producer]. If an earlier attempt has deployed the resource, its body is evaluated again.
func (n *node) Tracked(ctx context.Context, sent map[string]any) (map[string]any, error) {
	switch options, err := n.f.expansion.Options(n.res); {
	case err != nil || options.OnlyIfNotExists:
		return nil, err
	case n.isOfControlPlane():
		return n.knownContent()
	case sent != nil:
		return sent, nil
	}
	return n.Body(ctx)
}

// knownContent returns the properties and tags of a control plane resource that need no other resource.
func (n *node) knownContent() (map[string]any, error) {
	known := n.f.expansion.Known
	if n.res.Extension == nil {
		known = n.f.expansion.KnownBody
	}
	body, unknown, err := known(n.res)
	content := map[string]any{"properties": body["properties"], "tags": body["tags"]}
	for _, pointer := range unknown { // A list is compared as a whole, so all of it must be known.
		if i := strings.Index(digitsAsZero(pointer)+"/", "/0"); i > 0 {
			pointer = pointer[:i]
		}
		content = applier.OmitPaths(content, pointer)
	}
	return content, err
}

func digitsAsZero(text string) string {
	return strings.Map(func(r rune) rune {
		if r >= '1' && r <= '9' {
			return '0'
		}
		return r
	}, text)
}

// isOfControlPlane reports whether a bound node has the scope of the control plane, with or without an import.
func (n *node) isOfControlPlane() bool {
	scope, _ := n.Dest.Snapshot()
	return applier.Handle{Scope: scope}.InControlPlane()
}
