package schema

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// A case twin is an undeclared name that differs only in case from a declared
// name with a sensitive value at or below it: ApiKey beside apiKey. Where the
// schema takes additional properties, the twin's value would not be sealed.

// CheckTwins refuses properties in which a case twin would leave a secret
// unsealed. The sensitive names of versions, the schemas of the type's other
// API versions, count as well. The error quotes declared names only.
func (s *Schema) CheckTwins(props map[string]any, versions ...*Schema) error {
	var names []string
	collect := func(declared string, v any) any {
		names = append(names, declared)
		return v
	}
	walkTwins(s.state, s.state, "", props, collect)
	for _, other := range versions {
		if other != nil && other != s {
			walkTwins(s.state, other.state, "", props, collect)
		}
	}
	if len(names) == 0 {
		return nil
	}
	name := slices.Min(names)
	return core.Errorf(core.CodeInvalidContent, "Schema validation failed: a property differs only in case from %q, which holds "+
		"a sensitive value, and would be stored unsealed: spell it %q in an API version that declares it, or remove it", name, name).
		WithTarget("properties")
}

// redactTwins replaces the secrets under case twins by null. Only resources
// that were stored before twins were refused have any.
func (s *Schema) redactTwins(props map[string]any) {
	walkTwins(s.state, s.state, "", props, func(string, any) any { return nil })
}

// walkTwins replaces by f's result every value that is sensitive according to
// meant, lies under a case twin, and is not sealed according to actual. actual
// is nil in a free-form value; declared is the right spelling of the last twin
// on the way to v, "" for none.
func walkTwins(actual, meant *state, declared string, v any, f func(declared string, v any) any) any {
	if v == nil || meant == nil || !meant.sensitiveBelow || actual != nil && actual.sensitive {
		return v
	}
	if meant.sensitive && declared != "" {
		return f(declared, v)
	}
	if actual == nil {
		actual = &state{}
	}
	switch v := v.(type) {
	case map[string]any:
		for name, e := range v {
			e = walkTwins(actual.child(name), meant.child(name), declared, e, f)
			if actual.props[name] == nil {
				for _, twin := range meant.twinsOf(name) {
					e = walkTwins(actual.additional, meant.props[twin], twin, e, f)
				}
			}
			v[name] = e
		}
	case []any:
		for i, e := range v {
			v[i] = walkTwins(actual.items, meant.items, declared, e, f)
		}
	}
	return v
}

// twinsOf returns the declared names of which name is a case twin.
func (st *state) twinsOf(name string) (declared []string) {
	if st.props[name] != nil {
		return nil
	}
	for other, child := range st.props {
		if child.sensitiveBelow && strings.EqualFold(other, name) {
			declared = append(declared, other)
		}
	}
	return declared
}

// SensitiveOutput reports whether a value that a recipe returns under name is a
// secret: name is sensitive, or it is undeclared and matches, in any case, a
// sensitive property or a sensitive member of the property secrets.
func (s *Schema) SensitiveOutput(name string) bool {
	if s.Sensitive(name) || len(s.state.twinsOf(name)) > 0 {
		return true
	}
	secrets := s.state.props[secretsProperty]
	if secrets == nil || s.Declares(name) {
		return false
	}
	for member, child := range secrets.props {
		if (secrets.sensitive || child.sensitiveBelow) && strings.EqualFold(member, name) {
			return true
		}
	}
	return false
}
