package recipe

import (
	"strings"

	"github.com/radial-project/radial/internal/product"
)

// namedService returns the Service that the run's recipe creates for clients with a host that is known in advance, or "".
func (r *Run) namedService() string {
	for name, value := range r.Parameters {
		if !strings.EqualFold(name, product.ParameterServiceName) {
			continue
		}
		expanded, _ := ExpandValid(map[string]any{name: value}, r.Context, r.Supplied...) // The driver reports an invalid placeholder.
		service, _ := expanded[name].(string)
		return service
	}
	return ""
}
