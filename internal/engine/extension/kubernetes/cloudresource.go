package kubernetes

import (
	"cmp"
	"encoding/json"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// isCloudResource reports whether a kind is a cloud request. Cloud requests have no conditions, so kstatus
// cannot compute their readiness. They are garbage collected with their owner, and no account may delete them
// directly.
func isCloudResource(gk schema.GroupKind) bool {
	return gk == schema.GroupKind{Group: v1alpha1.Group, Kind: v1alpha1.CloudResourceKind}
}

// cloudRequestStatus computes readiness from the provider's response, ignoring responses to older generations.
// A failure includes the provider's message.
func cloudRequestStatus(o *unstructured.Unstructured) (*status.Result, error) {
	raw, err := json.Marshal(o.Object)
	if err != nil {
		return nil, err
	}
	var r v1alpha1.CloudResource
	if err := json.Unmarshal(raw, &r); err != nil {
		return nil, err
	}
	inProgress := func(message string) (*status.Result, error) {
		return &status.Result{Status: status.InProgressStatus, Message: message}, nil
	}
	detail := v1alpha1.Clean(r.Status.Detail)
	switch {
	case r.Status.ObservedGeneration == 0:
		return inProgress(v1alpha1.DetailUnanswered(r.Spec.Provider))
	case r.Status.ObservedGeneration != r.Generation:
		return inProgress(v1alpha1.DetailBehind(r.Generation))
	case r.Status.Phase.Done():
		return &status.Result{Status: status.CurrentStatus, Message: string(r.Status.Phase)}, nil
	case r.Status.Phase == v1alpha1.PhaseFailed:
		detail = cmp.Or(detail, v1alpha1.DetailNoReason)
		return &status.Result{Status: status.FailedStatus, Message: detail}, nil
	}
	detail = cmp.Or(detail, "the provider has read the request")
	return inProgress(detail)
}
