package installation

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

// schemaNode has the parts of a CRD's schema that decide what a server-side apply leaves of an emptied value.
type schemaNode struct {
	Type        string
	Nullable    bool
	Required    []string
	Properties  map[string]schemaNode
	Items       *schemaNode
	ListType    string                  `json:"x-kubernetes-list-type"`
	MapType     string                  `json:"x-kubernetes-map-type"`
	Validations []struct{ Rule string } `json:"x-kubernetes-validations"`
}

// refusesEmptying returns the paths at which the null of an emptied list or object would be refused.
func (n schemaNode) refusesEmptying(path string) (paths []string) {
	if n.MapType == "atomic" || n.Type == "array" && n.ListType != "set" && n.ListType != "map" {
		return nil // An apply replaces it as a whole.
	}
	needsField := len(n.Required) > 0 || len(n.Validations) > 0 && strings.Contains(n.Validations[0].Rule, ") != has(")
	if (n.Type == "array" || n.Type == "object") && !needsField && !n.Nullable {
		paths = append(paths, path)
	}
	if n.Items != nil {
		paths = append(paths, n.Items.refusesEmptying(path+"[]")...)
	}
	for name, property := range n.Properties {
		paths = append(paths, property.refusesEmptying(path+"."+name)...)
	}
	return paths
}

func TestEveryListAndObjectOfASpecCanBeEmptiedByAnApply(t *testing.T) {
	files, err := filepath.Glob("ankka/crd/*.yaml")
	if err != nil {
		t.Fatal(err)
	}
	versions := 0
	for _, file := range append(files, "crd.yaml", "crd-templates.yaml") {
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for document := range strings.SplitSeq(string(raw), "\n---\n") {
			var crd struct {
				Spec struct {
					Versions []struct {
						Schema struct{ OpenAPIV3Schema schemaNode }
					}
				}
			}
			if err := yaml.Unmarshal([]byte(document), &crd); err != nil {
				t.Fatal(err)
			}
			for _, v := range crd.Spec.Versions {
				versions++
				for _, path := range v.Schema.OpenAPIV3Schema.Properties["spec"].refusesEmptying("spec") {
					// Null values would run a Recipe's recipe, and atomic ones would refuse the tools that share them today.
					if file != "crd.yaml" || path != "spec.values" {
						t.Errorf("%s: %s is neither nullable nor atomic, so a rollback to an empty one fails", file, path)
					}
				}
			}
		}
	}
	if versions < 7 {
		t.Errorf("found %d versions of CRDs, want at least 7", versions)
	}
}
