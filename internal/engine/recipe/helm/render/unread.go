package render

import (
	"errors"
	"io"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
	releaseutil "helm.sh/helm/v4/pkg/release/v1/util"
)

// unreadFiles returns the sorted names of the rendered files in which Helm's parser passes over what may be an object.
func unreadFiles(files map[string]string) (names []string) {
	for name, text := range files {
		for _, document := range releaseutil.SplitManifests(text) {
			if hasUnreadText(document) {
				names = append(names, name)
				break
			}
		}
	}
	slices.Sort(names)
	return names
}

// hasUnreadText reports whether text follows the end of a document, as after a line "...", or whether one object hides another because
// the line "---" between them is missing.
func hasUnreadText(document string) bool {
	decoder := yaml.NewDecoder(strings.NewReader(document))
	var first yaml.Node
	if decoder.Decode(&first) != nil || len(first.Content) == 0 {
		return false // It is empty, or Helm refuses it.
	}

	count := map[string]int{}
	for pair := range slices.Chunk(first.Content[0].Content, 2) {
		count[pair[0].Value]++
	}
	if count["kind"] > 1 && count["metadata"] > 1 {
		return true
	}

	for {
		var next yaml.Node
		if err := decoder.Decode(&next); err != nil {
			return !errors.Is(err, io.EOF)
		}
		if len(next.Content) > 0 && next.Content[0].ShortTag() != "!!null" {
			return true
		}
	}
}
