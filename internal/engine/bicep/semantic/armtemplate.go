package semantic

import (
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

func loadTemplate(path, reference string, source []byte) *Model {
	return &Model{Path: path, JSON: source, Config: &Config{}, TargetScope: types.ScopeResourceGroup}
}
