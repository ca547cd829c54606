package emit

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/radial-project/radial/internal/engine/bicep/builtins"
	"github.com/radial-project/radial/internal/engine/bicep/diag"
	"github.com/radial-project/radial/internal/engine/bicep/semantic"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/types"
	"github.com/radial-project/radial/internal/engine/template"
)

// evaluation computes the values of one parameters file. It lowers each to a template expression and has the template
// engine evaluate that, so a function gives the same result here as in a deployment.
type evaluation struct {
	*paramsFile
	*emitter
	// engine is nil if it could not be started, which has been reported.
	engine *template.ConstantEvaluator
	// brokenImports is set if imported names cannot be evaluated.
	brokenImports bool
	// literals caches known values as they appear in expressions.
	literals map[*semantic.Symbol]Value
	// deferred is set while an expression with external inputs is lowered. err is the first failure of the current value.
	deferred bool
	err      error
}

var errSecretAsValue = errors.New("the result of getSecret() cannot be used in an expression: assign the call directly")

func newEvaluation(p *paramsFile, e *emitter) *evaluation {
	v := &evaluation{paramsFile: p, emitter: e, literals: map[*semantic.Symbol]Value{}}
	v.brokenImports = slices.ContainsFunc(e.model.Imports, func(s *semantic.Symbol) bool {
		return s.Origin == nil && s.Target == nil || cmp.Or(s.Target, s.Definition().Model).HasErrors()
	})
	imported := NewObject().Add("languageVersion", Text("2.0")).Add("contentVersion", Text("1.0.0.0")).Add("resources", NewObject())
	if !v.brokenImports {
		set, definitions, variables := e.imports(), NewObject(), NewObject()
		for _, s := range set.symbols {
			if s.Kind == semantic.KindType {
				definitions.Add(set.name(s), set.definition(set.name(s)))
			}
		}
		e.importedVariables(variables)
		imported.Add("definitions", definitions).Add("functions", e.functions()).Add("variables", variables)
	}
	text, err := Marshal(imported)
	if err == nil {
		v.engine, err = template.NewConstantEvaluator(text)
	}
	if err != nil {
		v.engine = nil
		e.refuse(e.model.Imports[0].Decl, diag.EvaluationFailed, "cannot evaluate the imports: "+err.Error())
	}
	e.override = v.lowerSpecial
	return v
}

// evaluate returns the result of x, which belongs to the declaration of s. The result has the preferred form unless x
// needs another.
func (v *evaluation) evaluate(s *semantic.Symbol, x syntax.Expr, preferred form) assigned {
	found := v.usesIn(x)
	if found.invalid || v.engine == nil || v.model.File.HasErrors(x) {
		return assigned{}
	}
	v.err, v.deferred = nil, found.external || preferred == formExpression
	if !v.checkReferences(s, found.references) {
		return assigned{}
	}
	var result assigned
	switch whole := syntax.Unparen(x); {
	case v.calls(whole, builtins.DirectAssignment):
		result = assigned{form: formSecret, lowered: v.secretReference(whole.(*syntax.Call))}
	case v.deferred:
		result = assigned{form: formExpression, lowered: v.expr(x)}
	default:
		result = assigned{form: formValue, value: v.compute(v.expr(x))}
	}
	switch {
	case v.err == nil:
		return result
	case s.Kind == semantic.KindVariable:
		return assigned{err: v.err}
	}
	v.refuse(x, diag.EvaluationFailed, fmt.Sprintf("cannot evaluate the %s %q: %v", s.Kind, s.Name, v.err))
	return assigned{}
}

// valueUses describes what an expression of a parameters file contains.
type valueUses struct {
	references        []valueReference
	external, invalid bool
}

// valueReference is a node that reads a variable or parameter of a parameters file.
type valueReference struct {
	node   syntax.Node
	symbol *semantic.Symbol
}

func (v *evaluation) usesIn(x syntax.Expr) (found valueUses) {
	var visit func(syntax.Node) bool
	visit = func(n syntax.Node) bool {
		switch n.(type) {
		case *syntax.Ref, *syntax.Member, *syntax.Index, *syntax.Call, *syntax.ResourceAccess, *syntax.Binary, *syntax.Unary:
		default:
			return true
		}
		s := v.referent(n)
		switch {
		case s != nil && s.Kind == semantic.KindNamespace:
		case v.model.HasErrors() && v.model.TypeOf(n) == types.Error, v.brokenImports && isImported(s):
			found.invalid = true
		case isImported(s):
			if call, ok := n.(*syntax.Call); ok {
				for _, argument := range call.Args {
					syntax.Walk(argument, visit)
				}
			}
		case s == nil:
			found.external = found.external || v.calls(n, builtins.ExternalInput)
			_, known := v.model.Constant(n)
			return !known
		case s.Kind == semantic.KindBase:
			for _, inherited := range s.Target.Assignments(semantic.KindParamAssignment) {
				if !v.spend(1, n) {
					break
				}
				found.references = append(found.references, valueReference{n, inherited})
			}
		case s.Kind != semantic.KindLocal:
			found.references = append(found.references, valueReference{n, s})
		}
		return false
	}
	syntax.Walk(x, visit)
	return found
}

// referent is like Model.SymbolOf, but also resolves the members of `base`.
func (v *evaluation) referent(n syntax.Node) *semantic.Symbol {
	if member, ok := n.(*syntax.Member); ok {
		if base := v.model.SymbolOf(member.X); base != nil && base.Kind == semantic.KindBase && base.Target != nil {
			if s := base.Target.Lookup(member.Name.Name); s != nil && s.Kind == semantic.KindParamAssignment {
				return s
			}
		}
	}
	return v.model.SymbolOf(n)
}

func isImported(s *semantic.Symbol) bool {
	return s != nil && (s.Origin != nil || s.Kind == semantic.KindWildcard || s.Model.File == nil || !s.Model.File.IsParams)
}

// checkReferences reports whether the declaration of user can read everything that it refers to.
func (v *evaluation) checkReferences(user *semantic.Symbol, references []valueReference) (ok bool) {
	ok = true
	for _, r := range references {
		result := v.results[r.symbol]
		_, byName := r.node.(*syntax.Ref)
		direct := byName && v.model.SymbolOf(r.node).Kind == semantic.KindParamAssignment && user.Kind != semantic.KindExtensionConfig
		switch {
		case result.form == formInvalid && result.err == nil:
			ok = false
		case result.form == formExpression:
			v.deferred = true
		case direct && result.form == formSecret:
			v.refuse(r.node, diag.KeyVaultValueNotKnown,
				fmt.Sprintf("%q is read from a key vault during the deployment: use it in the template", r.symbol.Name))
			ok = false
		case direct && result.value == nil:
			v.refuse(r.node, diag.DefaultValueNotKnown, fmt.Sprintf("%q is null, so the template decides its value: assign one here", r.symbol.Name))
			ok = false
		}
	}
	return ok
}

// lowerSpecial lowers the expressions that have another meaning in a parameters file than in a template, and returns nil for the others.
func (v *evaluation) lowerSpecial(x syntax.Expr) Value {
	if loop, ok := x.(*syntax.For); ok {
		args := []Value{String(loop.Item.Name.Name)}
		if loop.Index != nil {
			args = append(args, String(loop.Index.Name.Name))
		}
		return call("map", v.expr(loop.Source), call("lambda", append(args, v.expr(loop.Body))...))
	}
	switch s := v.referent(x); {
	case v.calls(x, builtins.ExternalInput):
		return v.externalInput(x.(*syntax.Call))
	case v.calls(x, builtins.DirectAssignment):
		return v.failure(errSecretAsValue)
	case s == nil:
	case isImported(s):
		// A parameters file cannot declare functions or variables, so an expression gets their results.
		if v.deferred {
			return constant(v.compute(v.lower(x)))
		}
	case s.Kind == semantic.KindLocal:
		return call("lambdaVariables", String(s.Name))
	case s.Kind == semantic.KindBase:
		base := NewObject()
		for _, inherited := range s.Target.Assignments(semantic.KindParamAssignment) {
			base.AddEscaped(inherited.Name, v.resultOf(inherited))
		}
		return base
	default:
		return v.resultOf(s)
	}
	return nil
}

// resultOf returns an expression for the result of a declaration that has been evaluated.
func (v *evaluation) resultOf(s *semantic.Symbol) Value {
	switch result := v.results[s]; {
	case result.form == formExpression:
		return result.lowered
	case result.form == formSecret:
		return v.failure(errSecretAsValue)
	case result.form == formInvalid:
		return v.failure(cmp.Or(result.err, fmt.Errorf("the %s %q has no value", s.Kind, s.Name)))
	case v.deferred:
		if v.literals[s] == nil {
			v.literals[s] = constant(result.value)
		}
		return v.literals[s]
	default:
		name := s.Model.Path + "#" + strconv.Itoa(s.Index)
		v.engine.SetVariable(name, result.value)
		return call("variables", String(name))
	}
}

// failure returns an expression that fails if it is evaluated, so that a branch which is not taken does no harm.
func (v *evaluation) failure(err error) Value {
	if v.deferred {
		v.fail(err)
	}
	return call("fail", String(err.Error()))
}

// compute evaluates an expression. After a failure it returns nil.
func (v *evaluation) compute(x Value) any {
	if v.err != nil || v.exhausted || v.engine == nil {
		return nil
	}
	text, err := ExpressionText(x)
	if v.fail(err); err != nil {
		v.steps = 0
		return nil
	}
	v.steps -= len(text) / bytesPerStep
	value, err := v.engine.Evaluate(text)
	if v.fail(err); err != nil {
		return nil
	}
	return value
}

// bytesPerStep is the length of an evaluated expression that counts as one step of the build.
const bytesPerStep = 64

func (v *evaluation) fail(err error) { v.err = cmp.Or(v.err, err) }

// calls reports whether n calls a built-in function that has a flag.
func (v *evaluation) calls(n syntax.Node, flag builtins.Flags) bool {
	f := v.model.Builtin(n)
	return f != nil && f.Flags&flag != 0
}
