package explain

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/diagnose"
)

// probeTimeout is longer than the API server waits for Radial's webhook.
const probeTimeout = 10 * time.Second

// WebhookWarnings warns if the subject is a workload whose changes are rejected because the webhook is out of reach. A rejected write
// leaves no trace, so it sends a dry run. It finds nothing if the user may not do that.
func WebhookWarnings(ctx context.Context, k *cmdutil.KubernetesFlags, id core.ID, subject arm.Cause) []arm.Cause {
	kind := workload.KindNamed(subject.Kind)
	if kind == nil || id.Plane.Name != "" {
		return nil
	}
	clients, err := k.Clients("examine")
	if err != nil {
		return nil
	}
	cluster, err := clients.WithoutWarnings().Dynamic()
	if err != nil {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	o, err := cluster.Resource(kind.GroupVersionResource()).Namespace(subject.Namespace).Get(ctx, subject.Name, metav1.GetOptions{})
	if err != nil {
		return nil
	}
	w := workload.Of(o)
	if !w.CanBypass() || w.GetLabels()[radapp.LabelBypassHold] == "true" || diagnose.HoldIsEmergency(w) {
		return nil
	}
	if _, err := setup.HoldsRollouts(ctx, cluster, subject.Namespace); !setup.IsWebhookFailure(err) {
		return nil
	}

	subject.Reason = "WebhookDown"
	subject.Message = "its changes are rejected, because the API server cannot call Radial's webhook; " + diagnose.BypassAdvice(w)
	return []arm.Cause{subject}
}
