package dataloss

import (
	"fmt"
	"strings"
	"time"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// Tokens returns the tokens in a Recipe's allowDataLoss, or in the tag that it becomes.
func Tokens(list string) []string {
	return strings.Fields(strings.ReplaceAll(strings.ToLower(list), ",", " "))
}

// ConsentStep says how the author of a resource gives it a token.
func ConsentStep(r core.Resource, token string) string {
	if r.Owner.Kind == "Recipe" {
		return fmt.Sprintf("add allowDataLoss: %q to the spec of Recipe %s", token, r.Owner.Name)
	}
	return fmt.Sprintf("give %s the tag '%s': '%s' in its template", r.ID.Name(), radapp.TagAllowDataLoss, token)
}

// OneUpgrade is how far apart one upgrade of a release may delete a Recipe and create its successor.
const OneUpgrade = time.Minute
