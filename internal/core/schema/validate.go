package schema

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/radial-project/radial/internal/core"
	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
)

// Validate checks plaintext properties. It returns a core.Error with one detail per violation. Each detail
// names the rule and the path of the property, whose first name is its Target. It never includes a submitted
// value or a nested name that the schema does not declare, because either may be a secret.
func (s *Schema) Validate(props map[string]any) error {
	c := &collector{schema: s, props: props, seen: map[string]bool{}}
	// Check the size of numbers first, because numeric rules use arbitrary precision.
	if c.checkNumbers(nil, props); len(c.errs) > 0 {
		return c.err()
	}
	err := s.root.validator.Validate(props)
	if err == nil {
		return nil
	}
	verr, ok := err.(*jsonschema.ValidationError)
	if !ok {
		return core.Errorf(core.CodeInvalidContent, "Schema validation failed: the properties cannot be read as JSON")
	}
	c.collect(verr)
	if len(c.errs) == 0 {
		c.errs = c.secondary
	}
	return c.err()
}

// These constants limit the length in bytes and the decimal exponent of a number. Both exceed the range of a
// 64-bit float.
const (
	maxNumberLength = 400
	maxExponent     = 400
)

// checkNumbers reports the numbers in v that exceed maxNumberLength or maxExponent.
func (c *collector) checkNumbers(at []string, v any) {
	switch v := v.(type) {
	case map[string]any:
		for name, e := range v {
			c.checkNumbers(append(at, name), e)
		}
	case []any:
		for i, e := range v {
			c.checkNumbers(append(at, strconv.Itoa(i)), e)
		}
	case json.Number:
		if !withinNumberLimits(v.String()) {
			c.add(at, "is a number with too many digits or too large an exponent (number)")
		}
	}
}

func withinNumberLimits(n string) bool {
	if len(n) > maxNumberLength {
		return false
	}
	at := strings.IndexAny(n, "eE")
	if at < 0 {
		return true
	}
	e, err := strconv.Atoi(n[at+1:])
	return err == nil && -maxExponent <= e && e <= maxExponent
}

// maxValidationErrors limits the number of details in a validation error.
const maxValidationErrors = 50

// err returns an error that lists the first violations and counts the rest.
func (c *collector) err() error {
	slices.SortStableFunc(c.errs, func(a, b core.Error) int {
		return cmp.Or(cmp.Compare(a.Target, b.Target), cmp.Compare(a.Message, b.Message))
	})
	more := len(c.errs) - maxValidationErrors
	c.errs = c.errs[:min(len(c.errs), maxValidationErrors)]
	texts := make([]string, len(c.errs))
	for i, f := range c.errs {
		texts[i] = f.Message
	}
	if more > 0 {
		texts = append(texts, fmt.Sprintf("and %d more", more))
	}
	return core.Errorf(core.CodeInvalidContent, "Schema validation failed: %s", strings.Join(texts, "; ")).WithDetails(c.errs...)
}

// collector flattens the validator's error tree into a list of violations.
type collector struct {
	schema *Schema
	props  map[string]any
	seen   map[string]bool
	errs   []core.Error
	// secondary errors are usually caused by other errors, and are reported only if there are no others.
	secondary []core.Error
}

func (c *collector) collect(e *jsonschema.ValidationError) {
	switch k := e.ErrorKind.(type) {
	case *kind.Schema, *kind.Group, *kind.AllOf, *kind.Reference:
		for _, cause := range e.Causes {
			c.collect(cause)
		}
	case *kind.AnyOf:
		if inner := nonNullCause(e.Causes); inner != nil {
			c.collect(inner)
			return
		}
		if branch := intendedBranch(e); branch != nil {
			c.collect(branch)
			return
		}
		c.add(e.InstanceLocation, "does not match any schema in anyOf")
	case *kind.OneOf:
		if len(k.Subschemas) > 1 {
			c.add(e.InstanceLocation, "matches more than one schema in oneOf")
		} else if branch := intendedBranch(e); branch != nil {
			c.collect(branch)
		} else {
			c.add(e.InstanceLocation, "does not match any schema in oneOf")
		}
	case *kind.FalseSchema:
		c.addUnknown(e.InstanceLocation[:max(0, len(e.InstanceLocation)-1)], last(e.InstanceLocation))
	case *kind.AdditionalProperties:
		for _, name := range k.Properties {
			c.addUnknown(e.InstanceLocation, name)
		}
	case *kind.Required:
		for _, name := range k.Missing {
			if len(e.InstanceLocation) == 0 {
				c.addTo(name, name+": is required")
			} else {
				target, path := c.describe(e.InstanceLocation)
				c.addTo(target, path+"."+name+": is required")
			}
		}
	default:
		c.add(e.InstanceLocation, ruleMessage(e.ErrorKind))
	}
}

// nonNullCause returns the error of the non-null branch of an anyOf that was generated for nullable. It returns
// nil for any other anyOf.
func nonNullCause(causes []*jsonschema.ValidationError) *jsonschema.ValidationError {
	if len(causes) != 2 {
		return nil
	}
	if t, ok := causes[0].ErrorKind.(*kind.Type); ok && len(t.Want) == 1 && t.Want[0] == "null" {
		return causes[1]
	}
	return nil
}

// intendedBranch returns the error of the only branch of a failed anyOf or oneOf whose type and discriminator
// (an enum property) match the value. It returns nil unless there is exactly one.
func intendedBranch(e *jsonschema.ValidationError) *jsonschema.ValidationError {
	var found *jsonschema.ValidationError
	for _, branch := range e.Causes {
		if isKindMismatch(branch, len(e.InstanceLocation)) {
			continue
		}
		if found != nil {
			return nil
		}
		found = branch
	}
	return found
}

func isKindMismatch(e *jsonschema.ValidationError, depth int) bool {
	switch e.ErrorKind.(type) {
	case *kind.Enum:
		return len(e.InstanceLocation) <= depth+1
	case *kind.Type:
		return len(e.InstanceLocation) == depth
	case *kind.Group, *kind.AllOf, *kind.Reference:
		return slices.ContainsFunc(e.Causes, func(c *jsonschema.ValidationError) bool { return isKindMismatch(c, depth) })
	}
	return false
}

// add records a violation for the value at loc.
func (c *collector) add(loc []string, problem string) {
	if len(loc) == 0 {
		c.addTo("", "properties: "+problem)
		return
	}
	target, path := c.describe(loc)
	c.addTo(target, path+": "+problem)
}

// describe returns the declared top-level property that contains the value at loc, if any, and the path of the value. A
// name that the client has chosen, such as the key of a map, is written as *.
func (c *collector) describe(loc []string) (target, path string) {
	path = "an additional property"
	if c.schema.Declares(loc[0]) {
		target, path = loc[0], loc[0]
	}
	st, value := c.schema.state.child(loc[0]), c.props[loc[0]]
	for _, name := range loc[1:] {
		st = cmp.Or(st, &state{})
		if items, ok := value.([]any); ok {
			i, _ := strconv.Atoi(name) // The validator has found the item.
			path, st, value = path+"["+name+"]", st.items, items[i]
			continue
		}
		if st.props[name] == nil {
			path += ".*"
		} else {
			path += "." + name
		}
		object, _ := value.(map[string]any)
		st, value = st.child(name), object[name]
	}
	return target, path
}

func (c *collector) addTo(target, message string) {
	if key := target + "\x00" + message; !c.seen[key] {
		c.seen[key] = true
		c.errs = append(c.errs, *core.Errorf(core.CodeInvalidContent, "%s", message).WithTarget(target))
	}
}

// addUnknown records an unknown property of the object at parent. Only a top-level property is reported by
// name, with a suggestion, because a nested name may be a secret.
func (c *collector) addUnknown(parent []string, name string) {
	declared := c.schema.state.at(append(slices.Clone(parent), name))
	if declared != nil {
		// A branch that did not match declares the property. That branch's error is more useful.
		problem := "has a property that belongs to a non-matching schema"
		saved := c.errs
		c.errs = nil
		c.add(parent, problem)
		c.secondary = append(c.secondary, c.errs...)
		c.errs = saved
		return
	}
	if len(parent) > 0 {
		c.add(parent, "has a property that the schema does not declare")
		return
	}
	message := fmt.Sprintf("%s: is not a property of this type", displayName(name))
	if near := core.Nearest(name, c.schema.names); len(near) > 0 {
		message += fmt.Sprintf("; did you mean %s?", near[0])
	}
	c.addTo("", message)
}

// displayName truncates and quotes a client-supplied name as needed for an error message.
func displayName(name string) string {
	name = core.Truncate(name, 80)
	if strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return strconv.Quote(name)
	}
	return name
}

// at returns the state of the value at loc, or nil if the value is not declared.
func (st *state) at(loc []string) *state {
	for _, seg := range loc {
		if st == nil {
			return nil
		}
		child := st.child(seg)
		if child == nil {
			child = st.items
		}
		st = child
	}
	return st
}

func last(loc []string) string {
	if len(loc) == 0 {
		return ""
	}
	return loc[len(loc)-1]
}

// ruleMessage describes a violated rule. It quotes only the schema, never the value.
func ruleMessage(k jsonschema.ErrorKind) string {
	switch k := k.(type) {
	case *kind.Type:
		got := k.Got
		if got == "null" {
			return fmt.Sprintf("must be %s and may not be null (type)", strings.Join(k.Want, " or "))
		}
		return fmt.Sprintf("must be %s, not %s (type)", strings.Join(k.Want, " or "), got)
	case *kind.Enum:
		return "must be one of " + formatValues(k.Want) + " (enum)"
	case *kind.Pattern:
		return "must match the pattern " + k.Want
	case *kind.Format:
		return "must have the format " + k.Want
	case *kind.MinLength:
		return fmt.Sprintf("must have at least %s (minLength)", pluralize(k.Want, "character"))
	case *kind.MaxLength:
		return fmt.Sprintf("must have at most %s (maxLength)", pluralize(k.Want, "character"))
	case *kind.Minimum:
		return "must be at least " + k.Want.RatString() + " (minimum)"
	case *kind.Maximum:
		return "must be at most " + k.Want.RatString() + " (maximum)"
	case *kind.ExclusiveMinimum:
		return "must be greater than " + k.Want.RatString() + " (exclusiveMinimum)"
	case *kind.ExclusiveMaximum:
		return "must be less than " + k.Want.RatString() + " (exclusiveMaximum)"
	case *kind.MultipleOf:
		return "must be a multiple of " + k.Want.RatString() + " (multipleOf)"
	case *kind.MinItems:
		return fmt.Sprintf("must have at least %s (minItems)", pluralize(k.Want, "item"))
	case *kind.MaxItems:
		return fmt.Sprintf("must have at most %s (maxItems)", pluralize(k.Want, "item"))
	case *kind.UniqueItems:
		return "must not contain duplicate items (uniqueItems)"
	case *kind.MinProperties:
		return fmt.Sprintf("must have at least %d properties (minProperties)", k.Want)
	case *kind.MaxProperties:
		return fmt.Sprintf("must have at most %d properties (maxProperties)", k.Want)
	case *kind.InvalidJsonValue:
		return "is not a JSON value"
	case *kind.RefCycle:
		return "is nested too deeply to validate"
	default:
		path := k.KeywordPath()
		if len(path) == 0 {
			return "does not satisfy the schema"
		}
		return "does not satisfy the schema (" + path[len(path)-1] + ")"
	}
}

func formatValues(values []any) string {
	out := make([]string, len(values))
	for i, v := range values {
		if s, ok := v.(string); ok {
			out[i] = s
			continue
		}
		b, _ := json.Marshal(v)
		out[i] = string(b)
	}
	return strings.Join(out, ", ")
}
