package readiness

import (
	"slices"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// Definition has the parts of one version of a CustomResourceDefinition that describe its status. It is decoded from JSON.
type Definition struct {
	Name                     string
	AdditionalPrinterColumns []struct{ JSONPath string }
	Subresources             struct{ Status *struct{} }
	Schema                   struct{ OpenAPIV3Schema map[string]any }
}

var (
	// conditionColumn matches the path of a column that shows a condition. Its group is the condition's type.
	conditionColumn = lazyregexp.New(`^\.status\.conditions\[\?\(\s*@\.type\s*==\s*\\?["']([\w./-]+)\\?["']\s*\)\]`)
	// successType matches the types of conditions that commonly take the place of Ready.
	successType = lazyregexp.New(`^(Available|Programmed|Established|Healthy|Succeeded|(All\w+|Cluster)Ready)$`)
)

// field returns the value at a path in the schema of the status, or nil.
func (d Definition) field(path ...string) any {
	var v any = d.Schema.OpenAPIV3Schema
	for _, name := range slices.Concat([]string{"properties", "status"}, path) {
		fields, _ := v.(map[string]any)
		v = fields[name]
	}
	return v
}

// conditions returns the types of conditions that the definition shows in its columns or enumerates in its schema.
func (d Definition) conditions() (types []string) {
	for _, c := range d.AdditionalPrinterColumns {
		if m := conditionColumn().FindStringSubmatch(c.JSONPath); m != nil {
			types = append(types, m[1])
		}
	}
	enumerated, _ := d.field("properties", "conditions", "items", "properties", "type", "enum").([]any)
	for _, item := range enumerated {
		if name, ok := item.(string); ok {
			types = append(types, name)
		}
	}
	return types
}

// DeclaresReady reports whether the definition says that its objects get the condition Ready.
func (d Definition) DeclaresReady() bool { return slices.Contains(d.conditions(), Ready) }

// Suggest returns the annotation for the objects of a new recipe, or "" if they have no status. Where the definition does not name its
// conditions, it assumes Ready, because a wrong assumption then fails the recipe instead of releasing a rollout.
func (d Definition) Suggest() string {
	types := d.conditions()
	switch i := slices.IndexFunc(types, successType().MatchString); {
	case d.DeclaresReady():
		return Ready
	case i >= 0:
		return types[i]
	case d.field("properties", "conditions") != nil && d.field("properties", "conditions", "items", "properties", "type", "enum") == nil:
		return Ready
	case d.field() != nil || d.Subresources.Status != nil:
		return AnyStatus
	}
	return ""
}
