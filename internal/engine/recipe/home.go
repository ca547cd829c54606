package recipe

import (
	"bytes"
	"encoding/json"

	"github.com/radial-project/radial/internal/core"
)

// HomeOf returns the home of a resource without an owner: the namespace of a member cluster that has requested it through a template, and
// that takes the place of its environment's. It is zero for any other resource.
func HomeOf(r core.Resource) core.Namespace {
	var status struct {
		Home core.Namespace `json:"home"`
	}
	if bytes.Contains(r.Status, []byte(`"home"`)) {
		_ = json.Unmarshal(r.Status, &status) // The resource's operations report an unreadable status.
	}
	return status.Home
}
