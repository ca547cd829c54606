package recipes

import "github.com/radial-project/radial/internal/product"

// ParameterStorage is the size of a server's volume. If it is empty, the server has none.
const ParameterStorage = product.ParameterStorage

// ServerAt returns the folder of the recipe of [Local] with [Recipe].Storage that a template path names, or "". The template may be
// built in, in a directory or in a registry. The path is only a guess: a template declares its product in its metadata.
func ServerAt(templatePath string) string { return product.GuessFromPath(templatePath) }
