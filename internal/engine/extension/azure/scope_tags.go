package azure

import (
	"maps"
	"strings"
)

// This file treats the type Microsoft.Resources/tags, whose PUT replaces all tags of its scope.

func (a address) isTagsOfScope() bool { return a.kind() == "microsoft.resources/tags" }

// setAsideKeptTags returns the properties of the live resource without the tags that the declaration does not remove.
func (w *write) setAsideKeptTags(live map[string]any) map[string]any {
	others := map[string]any{}
	w.keptTags = map[string]any{}
	for name, v := range tagsOf(propertiesOf(live)) {
		if _, declared := field(tagsOf(propertiesOf(w.body)), name); strings.EqualFold(name, OwnerTag) || declared == nil && isKeptTag(name) {
			w.keptTags[name] = v
		} else {
			others[name] = v
		}
	}
	return map[string]any{"tags": others}
}

// addKeptTags completes the body of a request with the tags that [write.setAsideKeptTags] has found.
func (w *write) addKeptTags(body map[string]any) {
	if len(w.keptTags) > 0 {
		tags := maps.Clone(w.keptTags)
		maps.Copy(tags, tagsOf(propertiesOf(body)))
		body["properties"] = map[string]any{"tags": tags}
	}
}
