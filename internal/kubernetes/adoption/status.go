package adoption

import (
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/validation"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// workloadStatus is the content of the status annotation, which the CLI also reads.
type workloadStatus radapp.DeploymentStatus

// Condition types other than Ready. They are present only while they are true and do not prevent a Deployment
// from being Ready.
const (
	// conditionOverridden means that the user set variables with the same names.
	conditionOverridden = "VariablesOverridden"
	// conditionCollision means that two properties map to the same variable.
	conditionCollision = "VariableCollision"
	// conditionSkipped means that a value cannot be passed as a variable and was omitted.
	conditionSkipped = "VariablesSkipped"
	// conditionOrder means that a variable refers to an injected one that is listed after it.
	conditionOrder = "VariablesNotExpanded"
	// conditionUnknownContainer means that radapp.io/containers names a container that does not exist.
	conditionUnknownContainer = "UnknownContainer"
	// conditionAnnotation means that a radapp.io annotation is unknown or invalid.
	conditionAnnotation = "UnknownAnnotation"
)

// Reasons of the Ready condition and of events, in addition to those in api/radapp.
const (
	reasonPaused           = "PausedByUser"
	reasonUpdating         = "Updating"
	reasonRecipeNotReady   = "RecipeNotReady"
	reasonInvalid          = "InvalidAnnotation"
	reasonContainerFailed  = "ContainerFailed"
	reasonConnectionFailed = "ConnectionFailed"
	reasonNoContainer      = "NoSuchContainer"
	// reasonJobImmutable means that a Job was created without the reference to its connection Secret.
	reasonJobImmutable = "JobImmutable"
	// reasonWriteFailed means that the cluster rejected or reverted one of the controller's writes.
	reasonWriteFailed = "WriteFailed"
	// reasonStatusTruncated is used only in events. The status does not fit into the annotations.
	reasonStatusTruncated = "StatusTruncated"
	// reasonHeldLate is used only in events. Admission did not hold a rollout, so pods may have started without
	// their variables.
	reasonHeldLate = "HeldLate"
	// reasonTombstone is used only in events. A deletion is deferred until the server accepts it.
	reasonTombstone = "DeletionDeferred"
)

// parseStatus parses the status annotation.
func parseStatus(o metav1.Object) workloadStatus {
	return workloadStatus(radapp.ParseDeploymentStatus(o.GetAnnotations()))
}

// encode returns the value of the status annotation.
func (s workloadStatus) encode() string { return string(marshal(s)) }

// annotationReserve is the number of bytes reserved for the held annotation and for the annotations that
// Kubernetes adds to a Deployment and its ReplicaSets.
const annotationReserve = 256

// fit returns the longest encoding of the status that fits with the other annotations: the complete status,
// only its Ready condition, or "".
func (s workloadStatus) fit(annotations map[string]string) (text string, complete bool) {
	free := validation.TotalAnnotationSizeLimitB - annotationReserve - len(radapp.AnnotationStatus)
	for k, v := range annotations {
		if k != radapp.AnnotationStatus && k != radapp.AnnotationHeld {
			free -= len(k) + len(v)
		}
	}
	if text = s.encode(); len(text) <= free {
		return text, true
	}
	ready := s.ready()
	ready.Message = "see the events"
	short := workloadStatus{ObservedHash: s.ObservedHash, Phrase: s.Phrase, Conditions: []metav1.Condition{ready}}
	if text = short.encode(); len(text) <= free {
		return text, false
	}
	return "", false
}

// ready returns the Ready condition, or the zero value.
func (s workloadStatus) ready() metav1.Condition {
	if c := meta.FindStatusCondition(s.Conditions, radapp.ConditionReady); c != nil {
		return *c
	}
	return metav1.Condition{}
}

// maxMessage is the maximum length of a status message in bytes. All annotations of an object share 256 KiB,
// and every ReplicaSet gets a copy. It is also the Kubernetes limit for an event's note.
const maxMessage = 1024

func shorten(text string) string {
	if len(text) > maxMessage {
		return core.Truncate(text, maxMessage-len(core.Ellipsis))
	}
	return text
}
