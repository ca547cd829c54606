package semantic

import (
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

type expressionResults struct{}

func (c *checker) inferType(x syntax.Expr) types.Type { return types.Any }
func (c *checker) localType(s *Symbol) types.Type     { return types.Any }
