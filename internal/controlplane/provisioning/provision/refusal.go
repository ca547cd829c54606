package provision

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/template"
)

// plainRefusal reduces the error of a recipe that has called fail() to the text that its author has written for the requester. The
// operation's log gets the position in the template. Any other error is returned as it is.
func plainRefusal(job *worker.Job, e *core.Error, def recipe.Definition) *core.Error {
	refusal, ok := errors.AsType[*template.Refusal](e)
	if !ok {
		return e
	}
	job.Log(e.Message)

	plain := *e
	plain.Message, plain.Details = fmt.Sprintf("%s (%s)", refusal.Text, def.Origin()), slices.Clone(e.Details)
	for i, detail := range plain.Details {
		if strings.HasSuffix(detail.Message, refusal.Error()) {
			plain.Details[i].Message = refusal.Text
		}
	}
	return &plain
}
