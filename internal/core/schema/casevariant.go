package schema

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// A case variant is an undeclared name that differs only in case from a declared property that is or contains a
// sensitive value, such as ApiKey for apiKey. If the schema accepts additional properties, the variant's value
// would not be sealed.

// CheckCaseVariants rejects properties in which a case variant would leave a secret unsealed. It also considers
// the sensitive names in versions, the schemas of the type's other API versions. The error quotes only declared
// names.
func (s *Schema) CheckCaseVariants(props map[string]any, versions ...*Schema) error {
	var names []string
	collect := func(declared string, v any) any {
		names = append(names, declared)
		return v
	}
	walkCaseVariants(s.state, s.state, "", props, collect)
	for _, other := range versions {
		if other != nil && other != s {
			walkCaseVariants(s.state, other.state, "", props, collect)
		}
	}
	if len(names) == 0 {
		return nil
	}
	name := slices.Min(names)
	return core.Errorf(core.CodeInvalidContent, "Schema validation failed: a property differs only in case from %q, which holds "+
		"a sensitive value, and would be stored unencrypted: spell it %q in an API version that declares it, or remove it", name, name).
		WithTarget("properties")
}

// redactCaseVariants replaces the secrets under case variants with null. Only resources stored before variants
// were rejected have any.
func (s *Schema) redactCaseVariants(props map[string]any) {
	walkCaseVariants(s.state, s.state, "", props, func(string, any) any { return nil })
}

// walkCaseVariants replaces a value with the result of f if it is under a case variant, is sensitive according
// to intended, and is not sealed according to actual. actual is nil inside a free-form value. declared is the
// correct spelling of the last variant on the path to v, if any.
func walkCaseVariants(actual, intended *state, declared string, v any, f func(declared string, v any) any) any {
	if v == nil || intended == nil || !intended.sensitiveBelow || actual != nil && actual.sensitive {
		return v
	}
	if intended.sensitive && declared != "" {
		return f(declared, v)
	}
	if actual == nil {
		actual = &state{}
	}
	switch v := v.(type) {
	case map[string]any:
		for name, e := range v {
			e = walkCaseVariants(actual.child(name), intended.child(name), declared, e, f)
			if actual.props[name] == nil {
				for _, variant := range intended.declaredSpellings(name) {
					e = walkCaseVariants(actual.additional, intended.props[variant], variant, e, f)
				}
			}
			v[name] = e
		}
	case []any:
		for i, e := range v {
			v[i] = walkCaseVariants(actual.items, intended.items, declared, e, f)
		}
	}
	return v
}

// declaredSpellings returns the declared names of which name is a case variant.
func (st *state) declaredSpellings(name string) (declared []string) {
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

// SensitiveOutput reports whether the named recipe output is a secret. It is if the property is sensitive, or
// if the name is undeclared and matches, ignoring case, a sensitive property or a sensitive field of the
// "secrets" object.
func (s *Schema) SensitiveOutput(name string) bool {
	if s.Sensitive(name) || len(s.state.declaredSpellings(name)) > 0 {
		return true
	}
	secrets := s.state.props[secretsProperty]
	if secrets == nil || s.Declares(name) {
		return false
	}
	for field, child := range secrets.props {
		if (secrets.sensitive || child.sensitiveBelow) && strings.EqualFold(field, name) {
			return true
		}
	}
	return false
}
