// Package recipeschema builds the JSON Schema of Recipe objects from their CRD and from the schemas of resource types.
package recipeschema

import (
	"encoding/json"
	"fmt"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/core/schema/outline"
	"github.com/radial-project/radial/internal/text/document"
)

// Document returns the schema of a Kubernetes object. It accepts every other kind, so that it can apply to a whole chart. The spec of
// a Recipe must match the CRD and the further schemas.
func Document(further ...Schema) (Schema, error) {
	var crd struct {
		Spec struct {
			Versions []struct {
				Name   string
				Schema struct{ OpenAPIV3Schema json.RawMessage }
			}
		}
	}
	text, err := installation.Files.ReadFile("crd.yaml")
	if err == nil {
		err = new(document.KubernetesYAML).Unmarshal(text, &crd)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the CRD of Recipes: %w", err)
	}

	var versions []string
	for _, v := range crd.Spec.Versions {
		versions = append(versions, radapp.GroupVersion.Group+"/"+v.Name)
	}
	o, _ := outline.Read(crd.Spec.Versions[0].Schema.OpenAPIV3Schema) // All versions have the same schema.
	spec := FromOpenAPI(o, o.Properties["spec"])
	if len(further) > 0 {
		spec["allOf"] = further
	}

	return Schema{
		"$schema": "http://json-schema.org/draft-07/schema#",
		"title":   Title,
		"if": Schema{
			"type": "object", "required": []string{"apiVersion", "kind"},
			"properties": Schema{"apiVersion": Schema{"pattern": `^radapp\.io/`}, "kind": Schema{"const": "Recipe"}},
		},
		"then": Schema{
			"required": []string{"metadata", "spec"}, "additionalProperties": false,
			"properties": Schema{
				"apiVersion": Schema{"enum": versions}, "kind": Schema{}, "metadata": Schema{"type": "object"}, "spec": spec, "status": Schema{},
			},
		},
	}, nil
}

// Title is the title of a [Document].
const Title = "Radial Recipe"
