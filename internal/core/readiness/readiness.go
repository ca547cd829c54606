// Package readiness decides whether a Kubernetes object is ready if its kind has no rule of its own, as a custom resource has not. It
// reads only the object, so that runs, the topology and diagnoses agree whatever their permissions.
package readiness

import (
	"errors"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
)

// These are the values of [radapp.AnnotationReadyCondition] that Radial writes or knows. Any other is the type of a condition.
const (
	Ready = "Ready"
	// AnyStatus accepts any status that is not empty.
	AnyStatus = "any"
	// None accepts an object without a status.
	None = "none"
)

// Unanswered is the message of an object whose operator has not reported on its present spec.
const Unanswered = "waiting for its operator to report it as ready (the annotation " + radapp.AnnotationReadyCondition +
	" names the condition, and " + None + " skips this)"

// Required returns what an object's annotation requires of its status, or "" if it has no annotation. The resource of an
// operator that Radial knows needs none, even if its definition does not declare its condition.
func Required(o *unstructured.Unstructured) string {
	required := strings.TrimSpace(core.StringAt(o.Object, "metadata", "annotations", radapp.AnnotationReadyCondition))
	if rollout := dataloss.RolloutOf(o); required == "" && rollout != nil && !rollout.Hibernates() {
		return Ready
	}
	return required
}

// AwaitsOperator reports whether an object is ready only when its operator says so.
func AwaitsOperator(o *unstructured.Unstructured) bool {
	required := Required(o)
	return required != "" && !strings.EqualFold(required, None)
}

// Of returns the readiness of an object. It is that of kstatus, which takes silence for readiness, unless the object's annotation
// requires an answer that its operator has not given.
func Of(o *unstructured.Unstructured) (*status.Result, error) {
	result, err := computeWithKstatus(o)
	if err != nil || !AwaitsOperator(o) {
		return result, err
	}
	if result.Status != status.CurrentStatus {
		return withProgress(result, dataloss.RolloutOf(o)), nil
	}

	required := Required(o)
	reported, _ := o.Object["status"].(map[string]any)
	if strings.EqualFold(required, AnyStatus) && len(reported) > 0 {
		return result, nil
	}
	conditions, _ := reported["conditions"].([]any)
	for _, item := range conditions {
		c, _ := item.(map[string]any)
		observed, known := c["observedGeneration"].(int64)
		switch {
		case !strings.EqualFold(core.StringAt(c, "type"), required), known && observed > 0 && observed < o.GetGeneration():
		case c["status"] == "True":
			return result, nil
		default:
			message := fmt.Sprintf("its condition %s is not true", required)
			if reason := core.StringAt(c, "reason"); reason != "" {
				message += ": " + reason
			}
			return &status.Result{Status: status.InProgressStatus, Message: message}, nil
		}
	}
	return &status.Result{Status: status.InProgressStatus, Message: Unanswered}, nil
}

// withProgress adds the phase of a custom resource that is not ready, because its condition gives no reason. rollout may be nil.
func withProgress(result *status.Result, rollout dataloss.Rollout) *status.Result {
	if rollout == nil {
		return result
	}

	text, failed := rollout.Progress()
	switch {
	case text == "", result.Status != status.InProgressStatus:
		return result
	case failed:
		return &status.Result{Status: status.FailedStatus, Message: text}
	}
	return &status.Result{Status: status.InProgressStatus, Message: text}
}

// computeWithKstatus turns the panic with which kstatus meets a field of an unexpected type into an error.
func computeWithKstatus(o *unstructured.Unstructured) (result *status.Result, err error) {
	defer func() {
		if recover() != nil {
			result, err = nil, errors.New("a field of its status has an unexpected type")
		}
	}()
	return status.Compute(o)
}
