package module

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// ContextVariable is the variable through which a module receives the recipe's context.
const ContextVariable = "context"

var (
	// readsContext matches an expression that only the recipe's context can satisfy.
	readsContext = lazyregexp.New(`\bvar\.context\W{1,3}(resource\b|runtime\b|(application|environment|azure|aws)\W{0,2}[.\[])`)
	// contextType matches an attribute of the recipe's context in a type. Cloud Posse's has an environment too, which is a string.
	contextType = lazyregexp.New(`\b(resource|runtime|application|environment|azure|aws) ?[=:] ?(optional\( ?)?(object|map|any)\b`)
)

// takesContext reports whether the module has the variable for the recipe's context. A variable of that name is the module's own if
// its type or its default has another shape, unless the module reads it as the recipe's context.
func (m *Module) takesContext(files []string) bool {
	v, declared := m.Variables[ContextVariable]
	var byDefault any
	_ = json.Unmarshal(v.Default, &byDefault)
	switch fields, isObject := byDefault.(map[string]any); {
	case !declared:
		return false
	case slices.ContainsFunc(files, func(name string) bool { return readsContext().Match(m.tree.files[name].data) }):
		return true
	case strings.HasPrefix(v.Type, "object"):
		return contextType().MatchString(v.Type) || !strings.ContainsAny(v.Type, "=:")
	case v.Type != "any" && !strings.HasPrefix(v.Type, "map(") || v.Type == "map(string)":
		return false
	case !isObject || len(fields) == 0:
		return byDefault == nil || isObject
	default:
		return slices.ContainsFunc(slices.Collect(maps.Keys(fields)), func(name string) bool {
			_, nested := fields[name].(map[string]any)
			return name == "resource" || name == "runtime" || nested && contextType().MatchString(name+"=object")
		})
	}
}
