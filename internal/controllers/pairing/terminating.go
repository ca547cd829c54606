package pairing

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// DescribeLostNamespace returns the message for a deletion that a plan holds up although its namespace is being deleted, or else "".
// The usual message would promise that nothing has changed, and that a policy can keep the data.
func DescribeLostNamespace(ctx context.Context, live kube.Reader, namespace string, refusal error) string {
	var n corev1.Namespace
	plan, found := client.PlanOf(refusal)
	if !found || live.Get(ctx, kube.ObjectKey{Name: namespace}, &n) != nil || n.DeletionTimestamp.IsZero() {
		return ""
	}

	state := fmt.Sprintf("the deletion waits for the approval of plan %s: run `radial plan approve %[1]s`", plan.Name)
	if core.IsCode(refusal, core.CodePlanRejected) {
		state = refusal.Error()
	}
	return fmt.Sprintf("%s. Kubernetes is deleting namespace %s with its PersistentVolumeClaims, which no plan or deletion policy stops: "+
		"`radial recovery list` shows the volumes that are kept. Only what is outside the namespace can still be retained", state, namespace)
}
