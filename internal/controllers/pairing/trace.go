package pairing

import (
	"context"

	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/radial-project/radial/internal/platform/telemetry"
)

// Traced wraps r so that every reconcile starts a trace. Its requests to the control plane, and the work that
// they cause there, become spans of that trace.
func Traced(kind string, r reconcile.Reconciler) reconcile.Reconciler {
	return reconcile.Func(func(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
		ctx, span := telemetry.Start(ctx, "reconcile "+kind, telemetry.Kind(kind), telemetry.Object(req.Namespace, req.Name))
		res, err := r.Reconcile(ctx, req)
		span.End(err)
		return res, err
	})
}
