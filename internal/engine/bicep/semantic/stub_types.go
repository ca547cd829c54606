package semantic

import (
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

type declarationResults struct{}

func (c *checker) checkSymbol(s *Symbol) types.Type                        { return types.Any }
func (c *checker) checkFile()                                              {}
func (c *checker) declaredType(n syntax.Type) types.Type                   { return types.Any }
func (c *checker) checkAssign(x syntax.Expr, target types.Type) types.Type { return c.typeOf(x) }
func (c *checker) checkConstant(x syntax.Expr) {}
func (m *Model) ResourceType(*syntax.ResourceDecl) *types.ResourceType { return nil }
