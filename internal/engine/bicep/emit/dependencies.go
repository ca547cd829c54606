package emit

import (
	"cmp"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep/semantic"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// use is a place where a declaration names a resource, a module or a variable.
type use struct {
	symbol *semantic.Symbol
	// index selects one element of a loop. It is nil if the element is not known outside the expression.
	index syntax.Expr
	// varies is set if the index uses the variables of the declaration's own loop.
	varies bool
	// identityOnly is set if the use does not read the resource, so that an existing one need not be waited for.
	identityOnly bool
}

// dependency is a resource or module that must be deployed first. source is the index that selected it.
type dependency struct {
	instance
	source syntax.Expr
}

// dependsOn returns the addresses of what r must wait for, ordered by symbolic name, or nil.
func (e *emitter) dependsOn(r instance) Value {
	found := slices.Clone(e.dependencies(r))
	if len(found) == 0 {
		return nil
	}
	slices.SortStableFunc(found, func(a, b dependency) int { return collate(a.QualifiedName(), b.QualifiedName()) })
	addresses := make(Array, len(found))
	for i, d := range found {
		addresses[i] = e.address(d.instance)
	}
	return addresses
}

// dependencies returns what a declaration uses, looking through variables and resources that are not deployed.
func (e *emitter) dependencies(r instance) []dependency {
	facts := &e.facts[r.Index]
	if r.at == nil && facts.reachKnown {
		return facts.reach
	}
	var found []dependency
	for _, u := range e.usesOf(r.Symbol) {
		if !e.spend(1, r.Decl) {
			return nil
		}
		used := dependency{instance: instance{Symbol: u.symbol}}
		if u.index != nil && (r.at != nil || !u.varies) {
			used.at, used.source = e.within(r, u.index), u.index
		}
		if u.symbol.Kind == semantic.KindVariable || u.symbol.Existing && (u.identityOnly || !e.hasSymbolicName(used.instance)) {
			behind := e.dependencies(used.instance)
			e.spend(len(behind), r.Decl)
			found = append(found, behind...)
		} else {
			found = append(found, used)
		}
	}
	found = e.distinct(found)
	if r.at == nil {
		facts.reach, facts.reachKnown = found, true
	}
	return found
}

// distinct removes repeated dependencies, and those on elements of a loop that is waited for as a whole.
func (e *emitter) distinct(all []dependency) []dependency {
	if len(all) < 2 {
		return all
	}
	type key struct {
		symbol *semantic.Symbol
		source syntax.Expr
		index  string
	}
	seen := map[key]bool{}
	all = slices.DeleteFunc(all, func(d dependency) bool {
		k := key{symbol: d.Symbol, source: d.source}
		if d.at != nil && !e.exhausted {
			var err error
			if k.index, err = ExpressionText(d.at); err != nil {
				e.steps = 0
			}
			e.spend(1+len(k.index)/64, d.source)
		}
		repeated := seen[k]
		seen[k] = true
		return repeated
	})
	return slices.DeleteFunc(all, func(d dependency) bool { return d.at != nil && seen[key{symbol: d.Symbol}] })
}

// usesOf returns the uses in a declaration, without those of the resources nested in it.
func (e *emitter) usesOf(s *semantic.Symbol) []use {
	facts := &e.facts[s.Index]
	if facts.usesKnown {
		return facts.uses
	}
	facts.usesKnown = true
	if s.Nested {
		facts.uses = append(facts.uses, use{symbol: s.Parent, identityOnly: true})
	}
	syntax.Walk(s.Value, func(n syntax.Node) bool {
		switch n.(type) {
		case *syntax.ResourceDecl:
			return false
		case *syntax.Ref, *syntax.ResourceAccess:
			used := e.model.SymbolOf(n)
			if used != nil && used.Origin == nil && (used.Kind == semantic.KindVariable || used.Body != nil) {
				facts.uses = append(facts.uses, e.classify(s, used, n))
			}
			return false
		}
		return true
	})
	return facts.uses
}

// classify describes how the declaration of user refers to used at a node.
func (e *emitter) classify(user, used *semantic.Symbol, n syntax.Node) use {
	u := use{symbol: used}
	if element := indexOf(n); element != nil && !element.FromEnd && loopOf(used) != nil {
		u.index = element.Index
		syntax.Walk(element.Index, func(n syntax.Node) bool {
			local := e.model.SymbolOf(n)
			if local == nil || local.Kind != semantic.KindLocal || element.Span().Contains(local.NameSpan) {
				return true
			}
			if u.varies = true; local.Decl.Parent() != user.Value {
				u.index = nil
			}
			return true
		})
	}
	if !used.Existing || !isAzure(used) {
		return u
	}
	switch consumer := consumerOf(used, n).(type) {
	case *syntax.Member:
		u.identityOnly = isIdentity(consumer.Name.Name)
	case *syntax.Index:
		name, _ := types.StringValue(e.model.TypeOf(consumer.Index))
		u.identityOnly = isIdentity(name)
	case *syntax.Call:
		u.identityOnly = e.model.IsScopeCall(consumer) || consumer.X != nil && consumer.X.Span().Contains(n.Span())
	}
	section := sectionOf(n)
	u.identityOnly = u.identityOnly || section == "parent" || section == "scope"
	return u
}

// loopOf returns the loop that is the value of a resource, module or variable, or nil.
func loopOf(s *semantic.Symbol) *syntax.For {
	loop, _ := s.Value.(*syntax.For)
	return loop
}

// indexOf returns the expression `n[index]` around a node, or nil.
func indexOf(n syntax.Node) *syntax.Index {
	n = outermost(n)
	if element, ok := n.Parent().(*syntax.Index); ok && element.X == n {
		return element
	}
	return nil
}

// consumerOf returns the node that takes the resource named at n, after the index if the resource is a loop.
func consumerOf(resource *semantic.Symbol, n syntax.Node) syntax.Node {
	if element := indexOf(n); element != nil && resource.Loop != nil {
		n = element
	}
	return outermost(n).Parent()
}

// sectionOf returns the name of the top-level property of a resource or module that contains a node, or "".
func sectionOf(n syntax.Node) (name string) {
	for ; n != nil; n = n.Parent() {
		switch n := n.(type) {
		case *syntax.Property:
			name, _ = syntax.KeyName(n.Key)
		case *syntax.ResourceDecl, *syntax.ModuleDecl:
			return name
		}
	}
	return ""
}

// collate orders symbolic names as a dictionary does: punctuation, digits, then letters, lower case first on a tie.
func collate(a, b string) int {
	weight := func(c byte) byte {
		switch c {
		case '_':
			return 0
		case ':':
			return 1
		}
		return c | 0x20
	}
	for i := range min(len(a), len(b)) {
		if order := cmp.Compare(weight(a[i]), weight(b[i])); order != 0 {
			return order
		}
	}
	return cmp.Or(cmp.Compare(len(a), len(b)), strings.Compare(b, a))
}
