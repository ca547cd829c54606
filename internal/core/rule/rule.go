// Package rule defines what the rules on requests see and return, and which parameters a lock covers. It does not evaluate
// rules, so programs without a control plane need not contain an evaluator.
package rule

import (
	"context"
	"errors"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/schema"
)

// Evaluator compiles and runs rules. It is safe for concurrent use.
type Evaluator interface {
	// CheckSchema returns an error for the rules of a schema that cannot run or may cost too much.
	CheckSchema(s *schema.Schema) error
	// CheckRule is like CheckSchema for a rule of an environment or a registration.
	CheckRule(ctx context.Context, r arm.Rule) error
	// Evaluate returns the violations of a request. It fails only if ctx is done or its budget is used up.
	Evaluate(ctx context.Context, r Request) ([]Violation, error)
}

// Secret stands for a sealed value in the properties of a [State].
type Secret struct {
	// Value is the plaintext. Only the rules of a type read it, and no message does.
	Value any
	// Private means that the rules of the type may not read it either.
	Private bool
}

// State is a resource as rules see it.
type State struct {
	ID core.ID
	// Properties holds decoded JSON, and a [Secret] for each sealed value.
	Properties map[string]any
	Tags       map[string]string
	// Namespace is that of the Kubernetes object that owns the resource, or empty.
	Namespace string
}

// Set is a list of rules that an environment or a registration adds.
type Set struct {
	// Source names the holder of the rules in messages, such as: environment "production".
	Source string
	Rules  []arm.Rule
	// Established means that the stored resource was already accepted under this holder. Only then may it go on breaking a rule.
	Established bool
}

// Request is a write of a resource, or a stored resource that is examined.
type Request struct {
	Schema *schema.Schema
	// Inactive means that the rules of the schema only warn.
	Inactive bool
	New      State
	// Old is the stored resource, or nil.
	Old *State
	// Environment is zero if the resource has none. EnvironmentUnknown means that a preview cannot tell, and Moved that the
	// stored resource has another.
	Environment               core.Resource
	EnvironmentUnknown, Moved bool
	Sets                      []Set
	// Stored means that New is not being written. A rule with oldSelf then gives no verdict, nor does one of the type that needs
	// a private secret.
	Stored bool
}

// Violation is a rule that a request breaks, or that cannot be evaluated for it. It contains no secret.
type Violation struct {
	// Source is that of the [Set], or empty for a rule of the type.
	Source string
	// Path is the property, or empty for all.
	Path    string
	Reason  string
	Message string
	// Tolerated means that the violation only warns, because the rule is inactive or the request leaves the value as it is stored.
	Tolerated bool
	// FromEnvironment means that the verdict depends on the environment or on one of its recipe packs.
	FromEnvironment bool
}

// The values of [Violation].Reason, which are those of Kubernetes.
const (
	ReasonInvalid   = "FieldValueInvalid"
	ReasonForbidden = "FieldValueForbidden"
	ReasonRequired  = "FieldValueRequired"
	ReasonDuplicate = "FieldValueDuplicate"
)

// String returns the message with its property and its source.
func (v Violation) String() string {
	text := v.Message
	if v.Path != "" {
		text = v.Path + ": " + text
	}
	if v.Source != "" {
		text += " (" + v.Source + ")"
	}
	return text
}

// infoFromEnvironment is the type of the additional information in a refusal that depends wholly on the environment.
const infoFromEnvironment = "refusedByEnvironment"

// Refusal returns the error for the violations that refuse a request, or nil if there are none.
func Refusal(violations []Violation) error {
	if len(violations) == 0 {
		return nil
	}
	texts, details := make([]string, len(violations)), make([]core.Error, len(violations))
	for i, v := range violations {
		texts[i] = v.String()
		details[i] = core.Error{Code: core.Code(v.Reason), Message: texts[i], Target: v.Path}
	}
	err := core.Errorf(core.CodeInvalidContent, "Rule validation failed: %s", strings.Join(texts, "; ")).WithDetails(details...)
	if !slices.ContainsFunc(violations, func(v Violation) bool { return !v.FromEnvironment }) {
		err.Info = []core.ErrorInfo{{Type: infoFromEnvironment, Info: true}}
	}
	return err
}

// RefusedByEnvironment reports whether err is a [Refusal] that a change of the environment or its recipe packs could lift.
func RefusedByEnvironment(err error) bool {
	e, ok := errors.AsType[*core.Error](err)
	return ok && slices.ContainsFunc(e.Info, func(info core.ErrorInfo) bool { return info.Type == infoFromEnvironment })
}

// SameName reports whether a template may take two names for the same. Templates ignore case, some by folding and some by
// converting, which differ for a few letters outside ASCII.
func SameName(a, b string) bool {
	if strings.EqualFold(a, b) {
		return true
	}
	fold := func(s string) string { return strings.ToLower(strings.ToUpper(s)) }
	return (!isASCII(a) || !isASCII(b)) && fold(a) == fold(b)
}

func isASCII(text string) bool { return utf8.RuneCountInString(text) == len(text) }

// NamesAfter returns a list of parameters after a change has added and removed some. It ignores case, and has no name twice.
func NamesAfter(current, added, removed []string) (names []string) {
	for _, name := range slices.Concat(current, added) {
		if !slices.ContainsFunc(slices.Concat(names, removed), func(other string) bool { return strings.EqualFold(name, other) }) {
			names = append(names, name)
		}
	}
	return names
}

// Locks reports whether a lock covers a parameter. The lock * covers all. A parameter replaces the registered one as a whole, so
// of a dotted name only the first part counts.
func Locks(lock, parameter string) bool {
	lock, _, _ = strings.Cut(lock, ".")
	parameter, _, _ = strings.Cut(parameter, ".")
	return lock == "*" || SameName(lock, parameter)
}

// Selects reports whether a selector, which is a type, NAMESPACE/* or *, covers a type. canonical resolves aliases.
func Selects(selector, resourceType string, canonical func(string) (string, bool)) bool {
	if prefix, ok := strings.CutSuffix(selector, "*"); ok {
		return strings.HasPrefix(strings.ToLower(resourceType), strings.ToLower(prefix))
	}
	if name, ok := canonical(selector); ok {
		selector = name
	}
	return strings.EqualFold(selector, resourceType)
}
