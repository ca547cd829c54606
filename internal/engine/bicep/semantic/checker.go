package semantic

import (
	"github.com/radial-project/radial/internal/engine/bicep/diag"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// checker fills in the model of one file.
type checker struct {
	*Model
	host   Host
	loader *loader
	// reserved holds the names of the implicit namespaces.
	reserved []string
	hintWork int
}

func (c *checker) errorf(span diag.Span, code, format string, args ...any) {
	c.Diagnostics.Errorf(span, code, format, args...)
}

func (c *checker) warnf(span diag.Span, code, format string, args ...any) {
	c.Diagnostics.Warnf(span, code, format, args...)
}

// checkTypes checks every declaration after those that it depends on, so that a long chain needs no deep recursion.
func (c *checker) checkTypes() {
	c.prepareDeclarations()
	for _, s := range c.Ordered {
		if s.Cyclic && !s.tooDeep {
			// The cycle must not hide the other errors in the declaration.
			c.checkSymbol(s)
			s.Type = types.Error
		}
		c.symbolType(s)
	}
	c.checkFile()
}

// typeOf returns the type of an expression, which it checks on the first call.
func (c *checker) typeOf(x syntax.Expr) types.Type {
	t := c.nodeTypes[x.ID()]
	if t == nil {
		t = c.inferType(x)
		c.nodeTypes[x.ID()] = t
	}
	return t
}

// symbolType returns the type of a symbol, whose declaration it checks on the first call.
func (c *checker) symbolType(s *Symbol) types.Type {
	if s.Type != nil {
		return s.Type
	}
	if s.checking {
		return types.Error
	}
	s.checking = true
	switch s.Kind {
	case KindLocal, KindThis:
		s.Type = c.localType(s)
	default:
		s.Type = c.checkSymbol(s)
	}
	return s.Type
}
