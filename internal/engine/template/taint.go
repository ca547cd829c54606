package template

import "strings"

// secrecy classifies a value that a parent passes to a nested deployment.
type secrecy uint8

const (
	notSecret secrecy = iota
	// maybeSecret values come from an expression that mentions a secret or
	// newGuid(). They are redacted from messages.
	maybeSecret
	// isSecret values were computed from a secret. Outputs derived from them are secret too.
	isSecret
)

// secrecyOf classifies n, whose evaluation began when secretReads was reads.
func (p *Expansion) secrecyOf(n *node, reads int) secrecy {
	switch {
	case p.secretReads > reads || n.get("reference") != nil:
		return isSecret
	case p.tainted(n):
		return maybeSecret
	}
	return notSecret
}

// isSecure reports whether a parameter's value is redacted from messages, either because of its type or because
// the parent derived it from a secret.
func (p *Expansion) isSecure(q *parameter) bool {
	return q.secure || p.secure[strings.ToLower(q.name)] != notSecret
}

// secureType reports whether a declaration is or contains a secure type.
func (t *Template) secureType(def *node) bool {
	return t.findType(def, func(d *node) bool {
		typ := d.get("type")
		return typ != nil && hasPrefixFold(typ.text, "secure")
	}) != nil
}

// tainted reports whether a node's expressions use secure parameters or list*() results, directly or through
// variables and defaults. The analysis is static, so it also works for expressions that cannot be evaluated
// yet.
func (p *Expansion) tainted(n *node) bool { return p.taintedIn(n, map[any]bool{}) }

func (p *Expansion) taintedIn(n *node, seen map[any]bool) bool {
	if n == nil || seen[n] {
		return false
	}
	seen[n] = true
	if n.secret || p.budget.step(1+len(n.text)/bytesPerStep) != nil {
		return true
	}
	for _, m := range n.children() {
		if p.taintedIn(m, seen) {
			return true
		}
	}
	for _, x := range []expression{n.expr, n.keyExpr} {
		if x != nil && p.taintedExpr(x, seen) {
			return true
		}
	}
	return false
}

func (p *Expansion) taintedExpr(x expression, seen map[any]bool) bool {
	found := false
	_ = walk(x, func(x expression) error {
		c, ok := x.(*call)
		found = found || ok && p.taintedCall(c, seen)
		return nil
	})
	return found
}

func (p *Expansion) taintedCall(c *call, seen map[any]bool) bool {
	if c.fn == nil {
		return false // This is a user-defined function; the caller walks its arguments.
	}
	name, constantName := literalArg(c, 0)
	switch c.fn.name {
	case "list", "invokeResourceMethod":
		return true
	case "newGuid":
		return true // Templates use it to generate passwords.
	case "parameters":
		for _, q := range p.t.parameters {
			if constantName && !strings.EqualFold(q.name, name) {
				continue
			}
			if p.isSecure(q) || p.taintedIn(q.def.get("defaultValue"), seen) && p.params[q] != nil && !p.params[q].supplied {
				return true
			}
		}
	case "variables":
		if constantName {
			return p.taintedIn(p.t.variables[strings.ToLower(name)], seen)
		}
		for _, v := range p.t.variables {
			if p.taintedIn(v, seen) {
				return true
			}
		}
	case "extensions":
		for _, x := range p.Extensions {
			if len(x.Secure) > 0 && (!constantName || strings.EqualFold(x.Alias, name)) {
				return true
			}
		}
	}
	return false
}
