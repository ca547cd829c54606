package terraform

import (
	"fmt"

	"github.com/radial-project/radial/internal/engine/recipe/terraform/module"
)

// importsFile holds the root's import blocks. A destroy does not get it.
const importsFile = "imports.tf"

const importBlock = `import {
  for_each = %[1]s%[2]s
  to       = %[1]s%[3]s
  %[4]s = each.value.%[4]s
}
`

// rootImports returns the content of importsFile.
func rootImports(m *module.Module) (blocks []byte) {
	for _, i := range m.Imports {
		blocks = fmt.Appendf(blocks, importBlock, modulePrefix, i.Output, i.To, i.Argument)
	}
	return blocks
}
