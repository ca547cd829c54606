package lint

import (
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep/semantic"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
)

// checkResource checks the type and the name of a resource.
func (l *linter) checkResource(s *semantic.Symbol) {
	resource := s.ResourceType()
	if resource == nil {
		return
	}
	if strings.EqualFold(resource.Name, "Microsoft.Resources/deployments") {
		l.report(s.Decl.(*syntax.ResourceDecl).Type.Span(), "no-deployments-resources",
			"the template of a deployment resource is not checked: declare %q as a module", s.Name)
	}
	name := s.Property("name")
	if l.originOf(name)&(fromNewGUID|fromClock) != 0 {
		l.report(name.Span(), "use-stable-resource-identifiers",
			"the name of %q depends on newGuid() or utcNow(), so each deployment creates another resource: use a fixed name", s.Name)
	}
	if parent := l.parentInName(s); parent != nil {
		l.report(name.Span(), "use-parent-property", "the name repeats that of %q: write `parent: %[1]s` and only the last segment", parent.Name)
	}
}

// parentInName returns the resource of the parent type whose name is the first segment of the name of s, or nil.
func (l *linter) parentInName(s *semantic.Symbol) *semantic.Symbol {
	name, ok := s.Property("name").(*syntax.String)
	if !ok || s.Parent != nil || len(name.Exprs) == 0 || name.Segments[0] != "" || !strings.HasPrefix(name.Segments[1], "/") {
		return nil
	}
	member, ok := name.Exprs[0].(*syntax.Member)
	if !ok || member.Name.Name != "name" {
		return nil
	}
	parent, child := l.model.SymbolOf(member.X), s.ResourceType().Name
	if parent == nil || parent.ResourceType() == nil ||
		!strings.EqualFold(parent.ResourceType().Name, child[:max(0, strings.LastIndexByte(child, '/'))]) {
		return nil
	}
	return parent
}

// maxSearched bounds the references that are followed from one resource, which keeps the time for a file linear.
const maxSearched = 256

// checkDependsOn finds explicit dependencies that references, or earlier entries, already imply.
func (l *linter) checkDependsOn(s *semantic.Symbol) {
	entries, ok := s.Property("dependsOn").(*syntax.Array)
	if !ok || s.Cyclic {
		return
	}
	implied := map[*semantic.Symbol]bool{}
	queue := []*semantic.Symbol{s}
	for i := 0; i < len(queue); i++ {
		if next := queue[i]; !implied[next] {
			implied[next] = true
			references := l.implicitReferences(next)
			queue = append(queue, references[:min(len(references), maxSearched-len(queue))]...)
		}
	}
	for _, entry := range entries.Items {
		target := l.model.SymbolOf(entry)
		if target == nil || target.Body == nil || target.Loop != nil || target.Existing {
			continue
		}
		if implied[target] {
			l.report(entry.Span(), "no-unnecessary-dependson", "%q already depends on %q: remove this entry", s.Name, target.Name)
		}
		implied[target] = true
	}
}

// implicitReferences returns the resources, modules and variables that a declaration uses outside dependsOn.
func (l *linter) implicitReferences(s *semantic.Symbol) []*semantic.Symbol {
	references, ok := l.implicit[s]
	if ok {
		return references
	}
	if s.Nested {
		references = append(references, s.Parent)
	}
	explicit := s.Property("dependsOn")
	syntax.Walk(s.Value, func(n syntax.Node) bool {
		if n == explicit || isResource(n) || l.builtinName(n) == "nameof" {
			return false
		}
		if used := l.model.SymbolOf(n); used != nil && used.Model == l.model && (used.Body != nil || used.Kind == semantic.KindVariable) {
			references = append(references, used)
		}
		return true
	})
	if l.implicit == nil {
		l.implicit = map[*semantic.Symbol][]*semantic.Symbol{}
	}
	l.implicit[s] = references
	return references
}
