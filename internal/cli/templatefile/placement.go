package templatefile

import (
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// placesResources reports whether a template makes its parameter "environment" the environment of a resource, itself or in a
// module. Many templates have a parameter of that name for a label such as "test".
func placesResources(text []byte) bool {
	var t map[string]any
	return document.DecodeJSON(text, &t) == nil && placesWith(t, "environment")
}

func placesWith(t map[string]any, parameter string) bool {
	hasValueAt := func(o map[string]any, path ...string) bool {
		return strings.EqualFold(core.StringAt(o, path...), "[parameters('"+parameter+"')]")
	}

	listed, _ := t["resources"].([]any)
	for _, v := range slices.AppendSeq(listed, maps.Values(jsonvalue.Object(t["resources"]))) {
		r := jsonvalue.Object(v)
		properties := jsonvalue.Object(r["properties"])
		for name := range jsonvalue.Object(properties["parameters"]) {
			if hasValueAt(properties, "parameters", name, "value") && placesWith(jsonvalue.Object(properties["template"]), name) {
				return true
			}
		}

		if r["import"] != nil || r["extension"] != nil { // The properties are the whole body.
			properties = jsonvalue.Object(properties["properties"])
		}
		if hasValueAt(properties, "environment") && !strings.HasPrefix(strings.ToLower(core.StringAt(r, "type")), "microsoft.") {
			return true
		}
	}
	return false
}
