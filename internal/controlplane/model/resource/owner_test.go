package resource

import (
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func TestTemplateCannotSetAnOwnerInAnySpelling(t *testing.T) {
	put, err := decodePut(core.GroupID("shop"), map[string]any{
		"Owner": map[string]any{"namespace": "bank"}, "IMPLICITPARENTS": true, "Replaces": "1",
	})
	if err != nil || put.Owner != nil || put.ImplicitParents || put.Replaces != "" {
		t.Errorf("decodePut() = %+v, %v; want no fields reserved for controllers", put, err)
	}
}
