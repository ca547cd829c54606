package deployment

import (
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/validation"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/radapp"
)

// workloadStatus is what the controller says about a Deployment in its annotation;
// the command line reads it too.
type workloadStatus radapp.DeploymentStatus

// Types of conditions besides Ready. They are there only while they are true, and
// do not keep a Deployment from being Ready.
const (
	// conditionOverridden: the user set variables of the same name.
	conditionOverridden = "VariablesOverridden"
	// conditionCollision: two properties claim one variable.
	conditionCollision = "VariableCollision"
	// conditionSkipped: a value cannot be passed as a variable and is left out.
	conditionSkipped = "VariablesSkipped"
	// conditionOrder: a variable refers to an injected one that is listed after it.
	conditionOrder = "VariablesNotExpanded"
	// conditionUnknownContainer: radapp.io/containers names what is not there.
	conditionUnknownContainer = "UnknownContainer"
	// conditionAnnotation: an annotation of ours cannot be understood.
	conditionAnnotation = "UnknownAnnotation"
)

// Reasons of condition Ready, and of events, besides those in api/radapp.
const (
	reasonPaused           = "PausedByUser"
	reasonUpdating         = "Updating"
	reasonRecipeNotReady   = "RecipeNotReady"
	reasonInvalid          = "InvalidAnnotation"
	reasonContainerFailed  = "ContainerFailed"
	reasonConnectionFailed = "ConnectionFailed"
	reasonNoContainer      = "NoSuchContainer"
	// reasonWriteFailed says that the cluster refused or undid a write of the controller.
	reasonWriteFailed = "WriteFailed"
	// reasonStatusTruncated is an event only: the status does not fit into the annotations.
	reasonStatusTruncated = "StatusTruncated"
	// reasonHeldLate is an event only: a Deployment was written while nothing
	// held it, and its pods may have started without their variables.
	reasonHeldLate = "HeldLate"
	// reasonTombstone is an event only: a deletion waits for the server.
	reasonTombstone = "DeletionDeferred"
)

// parseStatus reads the annotation.
func parseStatus(o metav1.Object) workloadStatus {
	return workloadStatus(radapp.ParseDeploymentStatus(o.GetAnnotations()))
}

// Text is the annotation's value.
func (s workloadStatus) Text() string { return string(marshal(s)) }

// annotationReserve is the space left free for the hold's mark and for the
// annotations that Kubernetes adds to a Deployment and to its ReplicaSets.
const annotationReserve = 256

// fit returns the text of the status that fits beside the other annotations: all
// of it, only whether and why the Deployment is Ready, or "".
func (s workloadStatus) fit(annotations map[string]string) (text string, whole bool) {
	free := validation.TotalAnnotationSizeLimitB - annotationReserve - len(radapp.AnnotationStatus)
	for k, v := range annotations {
		if k != radapp.AnnotationStatus && k != radapp.AnnotationHeld {
			free -= len(k) + len(v)
		}
	}
	if text = s.Text(); len(text) <= free {
		return text, true
	}
	ready := s.ready()
	ready.Message = "see the events"
	short := workloadStatus{ObservedHash: s.ObservedHash, Phrase: s.Phrase, Conditions: []metav1.Condition{ready}}
	if text = short.Text(); len(text) <= free {
		return text, false
	}
	return "", false
}

// ready returns the condition Ready, or a zero one.
func (s workloadStatus) ready() metav1.Condition {
	if c := meta.FindStatusCondition(s.Conditions, radapp.ConditionReady); c != nil {
		return *c
	}
	return metav1.Condition{}
}

// maxMessage bounds the messages in the annotation, in bytes: all annotations
// of an object share 256 KiB, and every ReplicaSet gets a copy. It is also the
// most that Kubernetes accepts as the note of an event.
const maxMessage = 1024

func shorten(text string) string {
	if len(text) > maxMessage {
		return strings.ToValidUTF8(text[:maxMessage-len("…")], "") + "…"
	}
	return text
}
