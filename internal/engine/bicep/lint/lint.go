// Package lint finds what is legal in a Bicep file but probably unintended, unsafe or needlessly complicated. The rules
// have the names that Bicep gives them, and bicepconfig.json sets their levels. docs/reference/bicep.md lists them.
package lint

import (
	"cmp"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep/diag"
	"github.com/radial-project/radial/internal/engine/bicep/semantic"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/types"
	"github.com/radial-project/radial/internal/engine/template"
)

// Check returns the findings in a file. The file may have errors already.
func Check(model *semantic.Model) diag.List {
	if enabled := model.Config.Analyzers.Core.Enabled; enabled != nil && !*enabled {
		return nil
	}
	l := &linter{model: model, origins: make([]origin, len(model.Symbols))}
	for _, s := range model.Ordered {
		l.declaration(s)
	}
	for _, s := range model.Symbols {
		l.checkUsed(s)
	}
	l.checkLimits()
	model.File.Walk(l.checkStyle)
	return l.findings
}

// linter holds the state of the checks of one file.
type linter struct {
	model    *semantic.Model
	findings diag.List
	secrets  types.SecretFinder
	// origins says where the value of each parameter and variable comes from. It is indexed like Model.Symbols.
	origins []origin
	// implicit caches the results of implicitReferences.
	implicit map[*semantic.Symbol][]*semantic.Symbol
}

// report adds a finding at the level that is configured for its rule.
func (l *linter) report(span diag.Span, rule, format string, args ...any) {
	level, _ := l.model.Config.Analyzers.Core.Rules[rule]["level"].(string)
	severity := diag.Warning
	switch strings.ToLower(cmp.Or(level, defaultLevel(rule))) {
	case "off":
		return
	case "error":
		severity = diag.Error
	case "info":
		severity = diag.Info
	}
	l.findings.Addf(severity, span, diag.Code(rule), format, args...)
}

func defaultLevel(rule string) string {
	switch rule {
	case "use-user-defined-types":
		return "off"
	case "max-params", "max-variables", "max-resources", "max-outputs", "max-asserts":
		return "error"
	}
	return "warning"
}

// declaration checks a declaration. Those that it depends on have been checked.
func (l *linter) declaration(s *semantic.Symbol) {
	switch s.Kind {
	case semantic.KindVariable:
		l.origins[s.Index] = l.originOf(s.Value)
	case semantic.KindParam:
		l.checkParam(s)
	case semantic.KindParamAssignment:
		l.checkAssignment(s)
	case semantic.KindOutput:
		l.checkOutput(s)
	case semantic.KindResource:
		l.checkResource(s)
		l.checkSecureInputs(s)
		l.checkDependsOn(s)
	case semantic.KindModule:
		l.checkDependsOn(s)
	}
}

func (l *linter) checkUsed(s *semantic.Symbol) {
	if s.Used || s.Exported || s.Name == "" {
		return
	}
	var rule string
	switch s.Decl.(type) {
	case *syntax.ParamDecl:
		rule = "no-unused-params"
	case *syntax.VarDecl:
		rule = "no-unused-vars"
	case *syntax.TypeDecl:
		rule = "no-unused-types"
	case *syntax.ImportItem, *syntax.ImportWildcard:
		if s.Origin != nil || s.Target != nil {
			rule = "no-unused-imports"
		}
	case *syntax.ResourceDecl:
		if s.Existing && !s.Nested && (s.Body == nil || !slices.ContainsFunc(s.Body.Items, isResource)) {
			rule = "no-unused-existing-resources"
		}
	}
	if rule != "" {
		l.report(s.NameSpan, rule, "nothing uses the %s %q: use or remove it", s.Kind, s.Name)
	}
}

func isResource(n syntax.Node) bool {
	_, ok := n.(*syntax.ResourceDecl)
	return ok
}

// maxAsserts is the number of assertions that ARM accepts in a template.
const maxAsserts = 32

// checkLimits finds more declarations of a kind than a deployment accepts.
func (l *linter) checkLimits() {
	if l.model.File.IsParams {
		return
	}
	check := func(rule string, symbols []*semantic.Symbol, limit int) {
		if len(symbols) > limit {
			l.report(symbols[0].NameSpan, rule, "the file has %d %ss, and a template can have %d: combine them, or split the file into modules",
				len(symbols), symbols[0].Kind, limit)
		}
	}
	limits := template.DefaultLimits()
	check("max-params", l.model.Params, limits.Parameters)
	check("max-variables", l.model.Variables, limits.Variables)
	check("max-resources", l.model.Resources, limits.Resources)
	check("max-outputs", l.model.Outputs, limits.Outputs)
	check("max-asserts", l.model.Asserts, maxAsserts)
}

// origin is a set of the sources that a value is computed from.
type origin uint8

const (
	fromNewGUID origin = 1 << iota
	fromClock
	fromParam
	fromSecureParam
	fromResource
)

// originOf returns the sources of an expression, including those of the variables and default values that it uses.
func (l *linter) originOf(x syntax.Expr) (result origin) {
	syntax.Walk(x, func(n syntax.Node) bool {
		if s := l.model.SymbolOf(n); s != nil && s.Model == l.model {
			result |= l.origins[s.Index]
			if s.Kind == semantic.KindResource || s.Kind == semantic.KindModule {
				result |= fromResource
			}
		}
		switch name := l.builtinName(n); {
		case name == "newGuid":
			result |= fromNewGUID
		case name == "utcNow":
			result |= fromClock
		case name == "reference" || strings.HasPrefix(name, "list"):
			result |= fromResource
		}
		return true
	})
	return result
}

// builtinName returns the name of the built-in function that n calls, or an empty string.
func (l *linter) builtinName(n syntax.Node) string {
	if call, ok := n.(*syntax.Call); ok && l.model.Builtin(call) != nil {
		return call.Name.Name
	}
	return ""
}

// isString reports whether every value of a type is a string.
func isString(t types.Type) bool {
	return t != types.Any && t != types.Error && t != types.Never && types.Assignable(t, types.String)
}
