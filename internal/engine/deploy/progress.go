package deploy

import (
	"context"

	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/engine/extension"
)

// withProgress turns a target's reasons for waiting into events of the node.
func (n *node) withProgress(ctx context.Context) context.Context {
	return extension.WithProgress(ctx, func(text string) {
		n.f.r.tell(n.event("Create", "Running", "not ready: "+redact.Text(ctx, text)))
	})
}
