package recipe

import (
	"context"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/core"
)

// maxEventNote keeps the note of an event, with its ellipsis, within the 1,024 bytes that Kubernetes accepts.
const maxEventNote = 1000

// reportLeftovers records an event for what a finished deletion has left behind, such as a storage account with data of the
// application. It is one event, because a recorder merges those with the same reason. The Recipe does not wait for a log that cannot
// be read.
func (p *pass) reportLeftovers(ctx context.Context, operation string) {
	left, err := p.r.Server.Leftovers(ctx, operation)
	if err != nil {
		p.log.Warn("cannot read what the deletion has left", "operation", operation, "error", err.Error())
	}
	if len(left) > 0 {
		note := "operation " + operation + " is " + strings.Join(left, "; ")
		p.r.events.Eventf(p.recipe, nil, corev1.EventTypeWarning, "NotDeleted", "DeleteResource", "%s", core.Truncate(note, maxEventNote))
	}
}
