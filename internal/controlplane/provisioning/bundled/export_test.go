package bundled

import (
	"github.com/opencontainers/go-digest"

	"github.com/radial-project/radial/recipes"
)

// InRelease returns the templates as a release sees them that has only one, and the path of that one.
func (t Templates) InRelease(name, content string) (Templates, string) {
	t.paths = map[string]string{name: recipes.BuiltinPrefix + name + "@" + digest.FromString(content).String()}
	t.embedded = func(recipes.Recipe) []byte { return []byte(content) }
	return t, t.paths[name]
}
