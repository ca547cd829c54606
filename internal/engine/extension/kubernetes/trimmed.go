package kubernetes

// This file reads objects without their managedFields, which can be half of the text and most of the maps.

import (
	"encoding/json/jsontext"

	"github.com/radial-project/radial/internal/text/document"
)

// trimmedDocument is an object or a list. The managedFields of each object are read as text, and then dropped.
type trimmedDocument struct {
	Metadata *struct {
		ManagedFields jsontext.Value `json:"managedFields"`
		Others        map[string]any `json:",embed"`
	} `json:"metadata"`
	Items  []trimmedDocument `json:"items"`
	Others map[string]any    `json:",embed"`
}

// unmarshalTrimmed is like [unmarshalObject], but leaves out the managedFields of the object or of the items of a list.
func unmarshalTrimmed(raw []byte) (map[string]any, error) {
	var d trimmedDocument
	if err := document.UnmarshalKubernetes(raw, &d); err != nil {
		return nil, err
	}
	return d.content(), nil
}

func (d trimmedDocument) content() map[string]any {
	content := d.Others
	if content == nil {
		content = map[string]any{}
	}
	if d.Metadata != nil {
		content["metadata"] = d.Metadata.Others
	}
	if d.Items != nil {
		items := make([]any, len(d.Items))
		for i, item := range d.Items {
			items[i] = item.content()
		}
		content["items"] = items
	}
	return content
}
