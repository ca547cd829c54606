package resource

import (
	"fmt"
	"strings"

	"github.com/radial-project/radial/internal/store"
)

// MaxListedDependents is the maximum number of resources named in an error.
const MaxListedDependents = 10

// FormatDependents joins the IDs in d and adds the number of omitted ones.
func FormatDependents(d store.Dependents) string {
	names := make([]string, len(d.IDs))
	for i, id := range d.IDs {
		names[i] = id.String()
	}
	text := strings.Join(names, ", ")
	if more := d.Count - len(names); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
