package template

import (
	"cmp"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extensionid"
	"github.com/radial-project/radial/internal/text/document"
)

// Parameter describes a declared parameter.
type Parameter struct {
	Name     string
	Type     string
	Required bool
	Secure   bool
	// Definition is the declaration as JSON.
	Definition json.RawMessage
}

// Parse converts text, such as an argument of a command, to a value of the parameter's type. Objects and arrays are JSON.
func (p Parameter) Parse(text string) (any, error) {
	switch strings.ToLower(p.Type) {
	case "string", "securestring":
		return text, nil
	case "int":
		n, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
		if err != nil {
			return nil, fmt.Errorf("parameter %s must be an integer", p.Name)
		}
		return n, nil
	case "bool":
		if word := strings.ToLower(strings.TrimSpace(text)); word == "true" || word == "false" {
			return word == "true", nil
		}
		return nil, fmt.Errorf("parameter %s must be true or false", p.Name)
	}
	var v any
	if err := document.DecodeJSON([]byte(text), &v); err != nil {
		return nil, fmt.Errorf("parameter %s is of type %s and must be JSON: %w", p.Name, p.Type, err)
	}
	return v, nil
}

type parameter struct {
	name string
	def  *node
	// nullable is true if the declaration or the type that it refers to is nullable.
	nullable bool
	// secure is true if the type is or contains a secure type.
	secure bool
}

// declaredType returns the name of the built-in type of a declaration.
func (t *Template) declaredType(def *node) string {
	for d := range t.typeChain(def) {
		if typ := d.get("type"); typ != nil {
			return typ.text
		}
	}
	return "any"
}

func isTrue(n *node) bool { return n != nil && n.kind == kindBool && n.value == true }

func (p *parameter) optional() bool { return p.def.get("defaultValue") != nil || p.nullable }

func (t *Template) readParameters(root *node) error {
	ps, err := root.section("parameters", kindObject)
	if err != nil {
		return err
	}
	if len(ps) > t.limits.Parameters {
		return root.get("parameters").errorf("%d parameters; the limit is %d", len(ps), t.limits.Parameters)
	}
	for _, m := range ps {
		if err := m.expectKind("a parameter", kindObject); err != nil {
			return err
		}
		p := &parameter{name: m.key, def: m, secure: t.secureType(m)}
		if err := t.checkType(m, 0); err != nil {
			return err
		}
		p.nullable = t.isNullable(m)
		t.parameters = append(t.parameters, p)
		if other := t.paramIndex[strings.ToLower(m.key)]; other != nil {
			return m.errorf("the parameters %q and %q differ only in case: rename one", other.name, m.key)
		}
		t.paramIndex[strings.ToLower(m.key)] = p
	}
	return nil
}

// maxTypeChain limits how many declarations a chain of $ref has.
const maxTypeChain = 16

// typeChain yields a declaration and those that its $ref leads through. Each can add constraints.
func (t *Template) typeChain(def *node) iter.Seq[*node] {
	return func(yield func(*node) bool) {
		for i, d := 0, def; i < maxTypeChain && d != nil && yield(d); i++ {
			d = t.referencedType(d)
		}
	}
}

// resolveType follows $ref. It returns nil if the definition is missing or circular.
func (t *Template) resolveType(def *node) *node {
	for d := range t.typeChain(def) {
		if d.get("$ref") == nil {
			return d
		}
	}
	return nil
}

// findType returns the first matching declaration among def and the types that it contains or names, or nil.
func (t *Template) findType(def *node, matches func(*node) bool) *node {
	seen := map[*node]bool{}
	for queue := []*node{def}; len(queue) > 0; queue = queue[1:] {
		d := queue[0]
		if d == nil || d.kind != kindObject || seen[d] {
			continue
		}
		seen[d] = true
		if matches(d) {
			return d
		}
		queue = append(queue, t.referencedType(d), d.get("items"), d.get("additionalProperties"))
		for _, list := range []*node{d.get("properties"), d.get("prefixItems"), d.get("discriminator").get("mapping")} {
			queue = append(queue, list.children()...)
		}
	}
	return nil
}

// referencedType returns the declaration that the $ref of def names, or nil.
func (t *Template) referencedType(def *node) *node {
	ref := def.get("$ref")
	if ref == nil {
		return nil
	}
	name, ok := strings.CutPrefix(ref.text, "#/definitions/")
	if !ok {
		return nil
	}
	if def = t.definitions.get(name); def != nil {
		return def
	}
	def = t.definitions // The name points into a definition, as in #/definitions/x/properties/y.
	for part := range strings.SplitSeq(name, "/") {
		if def == nil {
			return nil
		}
		if decoded, ok := extensionid.Unescape(part); ok && def.get(core.UnescapePointer(part)) == nil {
			part = decoded
		}
		if i, err := strconv.Atoi(part); err == nil && i >= 0 && i < len(def.items) {
			def = def.items[i]
		} else {
			def = def.get(core.UnescapePointer(part))
		}
	}
	return def
}

// isNullable reports whether a value of a type may be omitted. The nearest declaration that sets nullable decides.
func (t *Template) isNullable(def *node) bool {
	for d := range t.typeChain(def) {
		if nullable := d.get("nullable"); nullable != nil {
			return isTrue(nullable)
		}
	}
	return false
}

// checkType checks the declaration of a type, not a value.
func (t *Template) checkType(def *node, depth int) error {
	if depth > 16 {
		return nil // A recursive definition has been checked by now.
	}
	if err := t.checkAllowedFields(def, "a parameter or type", typeFieldNames); err != nil {
		return err
	}
	if ref := def.get("$ref"); ref != nil {
		target := t.resolveType(def)
		if target == nil {
			return ref.errorf("%q is not defined in this template", ref.text)
		}
		return nil
	}
	typ := def.get("type")
	if typ == nil {
		return nil // Any value is allowed.
	}
	if err := typ.expectKind("a type", kindString); err != nil {
		return err
	}
	switch strings.ToLower(typ.text) {
	case "string", "securestring", "int", "bool", "object", "secureobject", "array":
	default:
		return typ.errorf("%q is not a type (string, securestring, int, bool, object, secureObject, array)", typ.text)
	}
	return t.checkInnerTypes(def, depth)
}

// checkInnerTypes checks the declarations of a type's items, properties and variants.
func (t *Template) checkInnerTypes(def *node, depth int) error {
	for _, name := range []string{"items", "additionalProperties"} {
		if d := def.get(name); d != nil && d.kind == kindObject {
			if err := t.checkType(d, depth+1); err != nil {
				return err
			}
		}
	}
	var inside []*node
	if ps := def.get("properties"); ps != nil && ps.kind == kindObject {
		inside = append(inside, ps.fields...)
	}
	if ps := def.get("prefixItems"); ps != nil && ps.kind == kindArray {
		inside = append(inside, ps.items...)
	}
	if m := def.get("discriminator").get("mapping"); m != nil {
		inside = append(inside, m.fields...)
	}
	for _, d := range inside {
		if d.kind != kindObject {
			return d.errorf("a type must be an object, got %s", d.kind)
		}
		if err := t.checkType(d, depth+1); err != nil {
			return err
		}
	}
	return nil
}

// mismatch returns the error for a value that does not match its declaration. The error never includes the
// value.
func mismatch(where, format string, args ...any) *core.Error {
	return core.Errorf(core.CodeRecipeInvalid, "%s "+format, append([]any{where}, args...)...)
}

// typeCheck checks one value against a declared type.
type typeCheck struct {
	p *Expansion
	// secret keeps the value's keys out of errors.
	secret bool
}

// checkValue checks a value against a declared type, within the budget.
func (p *Expansion) checkValue(def *node, v any, where string, secret bool) *core.Error {
	typeErr := typeCheck{p, secret}.check(def, v, where, 0)
	if err := p.budget.step(0); err != nil {
		return core.AsError(err)
	}
	return typeErr
}

// displayKey returns a key of the value in a form that is safe to include in errors.
func (c typeCheck) displayKey(key string) string {
	if c.secret {
		return "…"
	}
	return core.Truncate(key, maxQuoted)
}

// check validates a value against its declared type. where describes the value in errors, for example
// `parameter "size", property "cpu",`.
func (c typeCheck) check(def *node, v any, where string, depth int) *core.Error {
	if depth > c.p.t.limits.Depth {
		return mismatch(where, "is nested too deeply")
	}
	text, _ := v.(string)
	if err := c.p.budget.step(2 + (len(where)+len(text))/bytesPerStep); err != nil {
		return core.AsError(err)
	}
	t := c.p.t
	if t.resolveType(def) == nil {
		return mismatch(where, "has a type that the template does not define")
	}
	if isNull(v) && t.isNullable(def) {
		return nil
	}
	if isNull(v) && t.declaredType(def) != "any" {
		return mismatch(where, "is %s", typeName(v))
	}
	for d := range t.typeChain(def) {
		if err := c.checkConstraints(d, v, where, depth); err != nil {
			return err
		}
	}
	return nil
}

func (c typeCheck) checkConstraints(def *node, v any, where string, depth int) *core.Error {
	if typ := def.get("type"); typ != nil {
		want := strings.TrimPrefix(strings.ToLower(typ.text), "secure")
		if want != typeName(v) {
			return mismatch(where, "must be of type %s, got %s", typ.text, typeName(v))
		}
	}
	if allowed := def.get("allowedValues"); allowed != nil && !c.isAllowed(allowed, v) {
		raw := allowed.raw()
		return mismatch(where, "must be one of %s", core.Truncate(toJSON(raw), maxQuoted))
	}
	length := -1
	switch v := v.(type) {
	case string:
		length = utf8.RuneCountInString(v)
	case []any:
		length = len(v)
	case *orderedMap:
		length = v.Len()
	case int64:
		if m := intOf(def.get("minValue")); m != nil && v < *m {
			return mismatch(where, "must be %d or more", *m)
		}
		if m := intOf(def.get("maxValue")); m != nil && v > *m {
			return mismatch(where, "must be %d or less", *m)
		}
	}
	if length >= 0 {
		if m := intOf(def.get("minLength")); m != nil && int64(length) < *m {
			return mismatch(where, "must have a length of %d or more, got %d", *m, length)
		}
		if m := intOf(def.get("maxLength")); m != nil && int64(length) > *m {
			return mismatch(where, "must have a length of %d or less, got %d", *m, length)
		}
	}
	switch v := v.(type) {
	case []any:
		return c.checkArray(def, v, where, depth)
	case *orderedMap:
		return c.checkObject(def, v, where, depth)
	}
	return nil
}

func intOf(n *node) *int64 {
	if n == nil {
		return nil
	}
	if i, ok := n.value.(int64); ok {
		return &i
	}
	return nil
}

// isAllowed reports whether v is one of the allowed values. If none of them is an array, v may also be an array
// of allowed values.
func (c typeCheck) isAllowed(allowed *node, v any) bool {
	matches := func(v any) bool {
		for _, a := range allowed.items {
			if c.p.budget.step(1+a.size/elementBytes) != nil {
				return false
			}
			if equal(a.raw(), v) || equal(unescaped(a), v) {
				return true
			}
		}
		return false
	}
	if matches(v) {
		return true
	}
	list, ok := v.([]any)
	if !ok || slices.ContainsFunc(allowed.items, func(a *node) bool { return a.kind == kindArray }) {
		return false
	}
	return !slices.ContainsFunc(list, func(item any) bool { return !matches(item) })
}

// unescaped returns a constant without the escapes that keep its strings and keys from being evaluated.
func unescaped(n *node) any {
	switch n.kind {
	case kindString:
		return unescapeText(n.text)
	case kindArray:
		items := make([]any, len(n.items))
		for i, item := range n.items {
			items[i] = unescaped(item)
		}
		return items
	case kindObject:
		o := newOrderedMap()
		for _, m := range n.fields {
			o.Set(unescapeText(m.declaredName()), unescaped(m))
		}
		return o
	}
	return n.value
}

func unescapeText(text string) string {
	if literal, is := isExpression(text); !is {
		return literal
	}
	return text
}

func (c typeCheck) checkArray(def *node, v []any, where string, depth int) *core.Error {
	prefix, items := def.get("prefixItems"), def.get("items")
	if want := len(prefix.children()); len(v) < want {
		return mismatch(where, "must have at least %d items, got %d", want, len(v))
	}
	for i, e := range v {
		d := items
		if prefix != nil && i < len(prefix.items) {
			d = prefix.items[i]
		}
		switch {
		case d == items && (d == nil || d.kind != kindObject && d.value != false):
			return nil // The remaining items may be anything.
		case d.kind == kindBool && d.value == false:
			return mismatch(where, "must have no more than %d items", i)
		case d.kind == kindObject:
			if err := c.check(d, e, where+", an item,", depth+1); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c typeCheck) checkObject(def *node, v *orderedMap, where string, depth int) *core.Error {
	if d := def.get("discriminator"); d != nil {
		return c.checkDiscriminated(d, v, where, depth)
	}
	props := def.get("properties")
	if props != nil {
		for _, p := range props.fields {
			if err := cmp.Or(c.p.budget.step(1), c.p.budget.chargeLookup(v, p.key)); err != nil {
				return core.AsError(err)
			}
			value, ok := v.Get(p.key)
			if !ok {
				if c.p.t.isNullable(p) {
					continue
				}
				return mismatch(where, "lacks the property %q", p.key)
			}
			if err := c.check(p, value, where+", property \""+p.key+"\",", depth+1); err != nil {
				return err
			}
		}
	}
	extra := def.get("additionalProperties")
	if extra == nil || extra.kind != kindObject && extra.value != false {
		return nil
	}
	for _, k := range v.Keys() {
		if props.get(k) != nil {
			continue
		}
		if extra.kind == kindBool && extra.value == false {
			names := props.keys()
			return mismatch(where, "has the property %q, which its type does not declare%s", c.displayKey(k), didYouMean(k, names))
		}
		if extra.kind == kindObject {
			value, _ := v.Get(k)
			if err := c.check(extra, value, where+", property \""+c.displayKey(k)+"\",", depth+1); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c typeCheck) checkDiscriminated(d *node, v *orderedMap, where string, depth int) *core.Error {
	name, mapping := d.get("propertyName"), d.get("mapping")
	if name == nil || mapping == nil {
		return mismatch(where, "has a type whose discriminator lacks propertyName or mapping")
	}
	value, _ := v.Get(name.text)
	text, _ := value.(string)
	def := mapping.getExact(text)
	if def == nil {
		names := mapping.keys()
		return mismatch(where, "must have the property %q set to one of %s", name.text, strings.Join(names, ", "))
	}
	return c.check(def, v, where, depth+1)
}

// CheckValue reports whether a value has the type of the parameter name and meets its constraints. It ignores a
// parameter that is not declared. The error does not contain the value.
func (t *Template) CheckValue(name string, value any) error {
	q := t.paramIndex[strings.ToLower(name)]
	if q == nil {
		return nil
	}
	v, err := importValue(value)
	if err != nil {
		return core.Errorf(core.CodeRecipeInvalid, "parameter %q: %w", q.name, err)
	}
	p := &Expansion{t: t, shared: newShared(t.limits)}
	if err := p.checkValue(q.def, v, "parameter "+strconv.Quote(q.name), true); err != nil {
		return err.WithTarget("parameters." + q.name)
	}
	return nil
}

// checkSupplied rejects values that the template does not declare.
func (t *Template) checkSupplied(values map[string]any) error {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if !t.Declares(name) {
			names := t.parameterNames()
			return core.Errorf(core.CodeRecipeInvalid, "the template has no parameter %q%s (it declares: %s)",
				name, didYouMean(name, names), listOr(names, "none")).WithTarget("parameters." + name)
		}
	}
	return nil
}

func (t *Template) parameterNames() (names []string) {
	for _, p := range t.parameters {
		names = append(names, p.name)
	}
	return names
}
