package offer

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core/rule"
	"github.com/radial-project/radial/internal/core/secrecy"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/text/document"
)

// maxDefault limits the length of a default that is shown.
const maxDefault = 80

// parametersOf returns the parameters of a recipe that no lock covers.
func parametersOf(d recipe.Description, locks []string) (all []arm.CatalogParameter) {
	declarations := map[string]json.RawMessage{}
	maps.Copy(declarations, d.Optional)
	maps.Copy(declarations, d.Required)
	for _, name := range slices.Sorted(maps.Keys(declarations)) {
		if slices.ContainsFunc(locks, func(lock string) bool { return lock == "*" || rule.SameName(lock, name) }) {
			continue
		}
		var fields struct {
			Type, Description string
			Metadata          struct{ Description string }
			DefaultValue      any
			Secure            bool
		}
		_ = document.Unmarshal(declarations[name], &fields) // A field of another type stays empty.
		p := arm.CatalogParameter{
			Name: name, Type: fields.Type, Description: cmp.Or(fields.Description, fields.Metadata.Description),
			Required: d.Required[name] != nil, Registered: slices.Contains(d.Registered, name),
		}
		if !p.Registered && !fields.Secure {
			p.Default = shownDefault(name, fields.DefaultValue, d.Marks)
		}
		all = append(all, p)
	}
	return all
}

// shownDefault returns a default as JSON. It is empty for one that is long, is an expression, or may hold a secret.
func shownDefault(name string, value any, marks secrecy.Marks) string {
	text, _ := value.(string)
	raw, err := json.Marshal(value)
	named := map[string]any{name: value}
	secret := secrecy.Guess{Marks: marks, Named: secrecy.Secret}.Fields(named).With(marks.Tree(named))
	if value == nil || err != nil || len(raw) > maxDefault || strings.HasPrefix(text, "[") || !secret.IsPublic() {
		return ""
	}
	return string(raw)
}
