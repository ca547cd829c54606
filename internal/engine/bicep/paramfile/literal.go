// Package paramfile writes and edits parameters files: it gives a template's parameters placeholders, and overrides
// the values of a .bicepparam file.
package paramfile

import (
	"fmt"
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/template"
)

// literal returns a value of package template as a Bicep expression of one line.
func literal(value any) string {
	var parts []string
	switch v := value.(type) {
	case nil:
		return "null"
	case bool, int64:
		return fmt.Sprint(v)
	case string:
		return syntax.Quote(v)
	case []any:
		for _, item := range v {
			parts = append(parts, literal(item))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case *template.Object:
		for key, item := range v.All() {
			parts = append(parts, syntax.QuoteKey(key)+": "+literal(item))
		}
		if parts == nil {
			return "{}"
		}
		return "{ " + strings.Join(parts, ", ") + " }"
	}
	return fmt.Sprintf("json('%v')", value) // Bicep has no literal for a fraction or a larger integer.
}
