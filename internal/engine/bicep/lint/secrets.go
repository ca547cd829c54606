package lint

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep/semantic"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

func isSecure(t types.Type) bool { return types.FlagsOf(t)&types.Secure != 0 }

// checkParam finds a secret in a default value, and a secret in a parameter that is not secure.
func (l *linter) checkParam(s *semantic.Symbol) {
	from := l.originOf(s.Value)
	l.origins[s.Index] = from&^fromSecureParam | fromParam
	if !isSecure(s.Type) && l.model.Decorator(s.Decl, "secure") == nil {
		if from&fromSecureParam != 0 || suggestsSecret(s.Name) && (isString(s.Type) || types.IsObject(s.Type)) {
			l.report(s.NameSpan, "secure-secrets-in-params", "the parameter %q seems to hold a secret: mark it with @secure()", s.Name)
		}
		return
	}
	l.origins[s.Index] |= fromSecureParam
	if s.Value == nil || isEmpty(s.Value) || from&fromNewGUID != 0 || isSecure(l.model.TypeOf(s.Value)) {
		return
	}
	l.report(l.spanFrom('=', s.Value), "secure-parameter-default",
		"anyone who can read the template can read the default value of the secure parameter %q: remove it", s.Name)
}

func suggestsSecret(name string) bool {
	name = strings.ToLower(name)
	has := func(words ...string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(name, word) })
	}
	return has("password", "pwd", "secret", "accountkey", "acctkey") &&
		!has("secretname", "secreturi", "secreturl", "secretversion", "secretpermissions")
}

func isEmpty(x syntax.Expr) bool {
	if object, ok := x.(*syntax.Object); ok {
		return len(object.Items) == 0
	}
	text, ok := syntax.StringValue(x)
	return ok && text == ""
}

// checkAssignment finds a secret that a parameters file copies into a parameter that is not secure.
func (l *linter) checkAssignment(s *semantic.Symbol) {
	l.origins[s.Index] = l.originOf(s.Value)
	switch declared := l.model.DeclaredParam(s.Name); {
	case declared == nil:
	case l.secrets.Contains(declared.Type):
		l.origins[s.Index] |= fromSecureParam
	case l.origins[s.Index]&fromSecureParam != 0:
		l.report(s.Value.Span(), "secure-params-in-parameters-file",
			"the value of %q is computed from a secure parameter: mark its declaration with @secure()", s.Name)
	}
}

// checkOutput finds secrets in an output that is not secure.
func (l *linter) checkOutput(s *semantic.Symbol) {
	if l.model.Decorator(s.Decl, "secure") != nil {
		return
	}
	report := func(n syntax.Node, reason string) {
		l.report(n.Span(), "outputs-should-not-contain-secrets",
			"the output %q may reveal a secret, because %s: mark the output with @secure()", s.Name, reason)
	}
	if strings.Contains(strings.ToLower(s.Name), "password") {
		report(s.Decl, "its name suggests one")
	}
	syntax.Walk(s.Value, func(n syntax.Node) bool {
		function := l.builtinName(n)
		if strings.HasPrefix(function, "list") {
			report(n, "it calls "+function+"()")
		}
		_, name := selection(n)
		if _, ok := n.(*syntax.Ref); ok {
			name = n
		}
		// A value of which only a part is selected does not reveal the secrets in its other parts.
		selected, _ := selection(n.Parent())
		if t := l.model.TypeOf(n); name != nil && (isSecure(t) || selected != n && l.secrets.Contains(t)) {
			report(name, "it uses a secure value")
		}
		return function != "nameof"
	})
}

// checkSecureInputs finds credentials in the body of a resource that the template or its parameters would reveal.
func (l *linter) checkSecureInputs(s *semantic.Symbol) {
	syntax.Walk(s.Value, func(n syntax.Node) bool {
		property, ok := n.(*syntax.Property)
		if !ok {
			return !isResource(n)
		}
		name, _ := syntax.KeyName(property.Key)
		value := l.model.TypeOf(property.Value)
		if _, literal := types.StringValue(value); literal && strings.EqualFold(name, "adminUsername") &&
			l.originOf(property.Value)&fromParam == 0 {
			l.report(property.Value.Span(), "adminusername-should-not-be-literal", "the administrator's name is fixed: use a parameter")
		}
		expected := l.model.ExpectedProperty(property)
		if expected != nil && isSecure(expected.Type.Resolve()) && slices.ContainsFunc(types.Members(value), isPlain) &&
			l.originOf(property.Value)&fromResource == 0 {
			l.report(property.Value.Span(), "use-secure-value-for-secure-inputs",
				"the property %q takes a secret, but this value is not secure: use a parameter with @secure()", name)
		}
		return true
	})
}

// isPlain reports whether the values of a type have content that is not marked as secure.
func isPlain(t types.Type) bool {
	text, literal := types.StringValue(t)
	return t != types.Error && t != types.Null && !isSecure(t) && (!literal || text != "")
}
