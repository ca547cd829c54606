package backups

import (
	"context"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// record writes the present time into an annotation of a bundled server's settings, from which the control plane learns the state of
// its backups. A failure is only a warning, because the work itself is done.
func (c *Cluster) record(ctx context.Context, s Server, annotation string) {
	if !s.IsBundled() {
		return
	}

	settings := s.owners[0]
	now := time.Now().UTC().Format(time.RFC3339)
	patch := fmt.Appendf(nil, `{"metadata": {"uid": %q, "annotations": {%q: %q}}}`, settings.UID, annotation, now)
	options := metav1.PatchOptions{FieldManager: "radial-backup"}
	if _, err := c.typed.CoreV1().ConfigMaps(s.Namespace()).Patch(ctx, settings.Name, types.MergePatchType, patch, options); err != nil {
		c.term.PrintLine(fmt.Sprintf("Warning: later commands will not know of this step, because it cannot be recorded: %v", err))
	}
}
