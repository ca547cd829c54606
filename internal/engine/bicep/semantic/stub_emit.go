package semantic

import (
	"github.com/radial-project/radial/internal/engine/bicep/builtins"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
)

func (m *Model) Builtin(syntax.Node) *builtins.Function { return nil }
func (m *Model) Constant(syntax.Node) (any, bool)       { return nil, false }
