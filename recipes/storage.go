package recipes

import (
	"path"
	"strings"
)

// ParameterStorage is the size of a server's volume. If it is empty, the server has none.
const ParameterStorage = "storage"

// ServerAt returns the folder of the recipe with [Recipe].Storage that a template path names, or "". The template may be built in,
// in a directory or in a registry.
func ServerAt(templatePath string) string {
	source := strings.TrimSuffix(strings.TrimPrefix(templatePath, BuiltinPrefix), "/"+TemplateFile)
	name, _, _ := strings.Cut(path.Base(source), "@")
	name, _, _ = strings.Cut(name, ":")

	for _, r := range Local() {
		if r.Storage && r.Dir == name {
			return name
		}
	}
	return ""
}
