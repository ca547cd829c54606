package recipe

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/secrecy"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// ReferencePattern matches a reference to a field of a chart's object: KIND[/NAME]:FIELD.
const ReferencePattern = `([A-Z]\w*)(?:/((?:[^\s{}]|\{\{ *[\w.-]+ *\}\})+))?:([^\s:{}]+)`

// computed matches the parts of a chart's output that are read from its objects or from the context.
var computed = lazyregexp.New(`^` + ReferencePattern + `$|\{\{\s*` + ReferencePattern + `\s*\}\}|\{\{[^{}]*\}\}`)

// IsWrittenSecret reports whether an entry of a chart's outputs.secrets has the secret itself, and does not just say where it is.
func IsWrittenSecret(entry any) bool {
	text, _ := entry.(string)
	written := computed().ReplaceAllString(text, "")
	return written == text || secrecy.InText(written)
}

// Known returns the secrets of a set that are known without its template. complete means that it has no others.
func (s ParameterSet) Known() (t secrecy.Tree, complete bool) {
	def := s.definition()
	if !s.outputs {
		return def.Marks.Tree(s.Values), false
	}
	return secrecy.OfFields(s.Values, func(_ string, entry any) (t secrecy.Tree) {
		if strings.EqualFold(def.Kind, KindHelm) && IsWrittenSecret(entry) {
			t.Level = secrecy.Hidden
		}
		return t
	}), true
}

// Classify fetches the template that a set applies to, and says which of its values are secrets. The recipe is looked up in environment.
func (e *Engine) Classify(ctx context.Context, environment core.Resource, set ParameterSet) (secrecy.Tree, error) {
	def := set.definition()
	if set.registration == nil {
		env, err := ReadEnvironment(ctx, environment, e.o.Load)
		if err != nil {
			return secrecy.Tree{}, err
		}
		if def, err = env.Lookup(set.resourceType, set.name, e.o.Canonical); err != nil {
			return secrecy.Tree{}, err
		}
	}
	driver, unsupported := e.driver(def.Kind, set.resourceType)
	if unsupported != nil {
		return secrecy.Tree{}, unsupported
	}
	def.Settings, def.Parameters = e.forReading(environment), set.Values
	t, err := reading(ctx, def, driver.Classify)
	return t.With(def.Marks.Tree(set.Values)), err
}

// ClassifyByDeclarations implements [Driver.Classify] for templates that declare their secure parameters. What looks like a secret in
// another parameter is hidden, but changes no result of the recipe.
func ClassifyByDeclarations(ctx context.Context, driver Driver, def Definition) (secrecy.Tree, error) {
	declared, err := driver.Parameters(ctx, def)
	if err != nil {
		return secrecy.Tree{}, err
	}
	secure := map[string]bool{}
	for name, raw := range declared {
		var declaration struct{ Secure bool }
		key := strings.ToLower(name)
		secure[key] = json.Unmarshal(raw, &declaration) != nil || declaration.Secure || secure[key]
	}
	return secrecy.OfFields(def.Parameters, func(name string, v any) secrecy.Tree {
		switch isSecure, isDeclared := secure[strings.ToLower(name)]; {
		case isSecure:
			return secrecy.Tree{Level: secrecy.Secret}
		case !isDeclared:
			return secrecy.Tree{Level: secrecy.Hidden}
		}
		// The declaration has decided about the parameter's own name.
		return secrecy.Guess{Marks: def.Marks, Named: secrecy.Hidden}.Below(name).Value("", v)
	}), nil
}

// RegisterSecrets passes the secret parts of a run's inputs to the redactor of ctx.
func RegisterSecrets(ctx context.Context, t secrecy.Tree, inputs map[string]any) {
	t.Visit("", inputs, func(level secrecy.Level, name string, v any) {
		if level == secrecy.Secret {
			redact.Add(ctx, map[string]any{name: v})
		}
	})
}
