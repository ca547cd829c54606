package backups

import (
	"context"
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

var recordOptions = metav1.PatchOptions{FieldManager: "radial-backup"}

// record writes the present time, and any details after it, into an annotation of a bundled server's settings. The control plane and
// later commands learn the state of its backups from those. A failure is only a warning, because the work itself does not depend on it.
func (c *Cluster) record(ctx context.Context, s Server, annotation string, details ...string) {
	c.annotate(ctx, s, annotation, strings.Join(append([]string{timestamp(time.Now())}, details...), " "))
}

// annotate is like record, for any value.
func (c *Cluster) annotate(ctx context.Context, s Server, annotation, value string) {
	if !s.IsBundled() {
		return
	}

	settings := s.owners[0]
	patch := fmt.Appendf(nil, `{"metadata": {"uid": %q, "annotations": {%q: %q}}}`, settings.UID, annotation, value)
	_, err := c.typed.CoreV1().ConfigMaps(s.Namespace()).Patch(ctx, settings.Name, types.MergePatchType, patch, recordOptions)
	c.warnUnrecorded(err)
}

func (c *Cluster) warnUnrecorded(err error) {
	if err != nil {
		c.term.PrintLine(fmt.Sprintf("Warning: later commands will not know of this step, because it cannot be recorded: %v", err))
	}
}

// timestamp formats a time so that an earlier one sorts first.
func timestamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }
