package adoption

import (
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/workload"
)

type (
	intent            = workload.Intent
	connectionRef     = workload.Connection
	annotationProblem = workload.AnnotationProblem
)

var parseIntent = workload.ParseIntent

const (
	annotationApplication     = radapp.AnnotationApplication
	annotationEnvironment     = radapp.AnnotationEnvironment
	annotationContainers      = radapp.AnnotationContainers
	reasonPaused              = radapp.ReasonPausedByUser
	reasonUpdating            = radapp.ReasonUpdating
	reasonRecipeNotReady      = radapp.ReasonRecipeNotReady
	reasonContainerFailed     = radapp.ReasonContainerFailed
	reasonJobImmutable        = radapp.ReasonJobImmutable
	reasonWriteFailed         = radapp.ReasonWriteFailed
	conditionOverridden       = radapp.ConditionVariablesOverridden
	conditionCollision        = radapp.ConditionVariableCollision
	conditionSkipped          = radapp.ConditionVariablesSkipped
	conditionOrder            = radapp.ConditionVariablesNotExpanded
	conditionUnknownContainer = radapp.ConditionUnknownContainer
	conditionAnnotation       = radapp.ConditionUnknownAnnotation
	conditionUnresolved       = radapp.ConditionUnresolvedConnection
)

func ownerKind(kind string) schema.GroupVersionKind {
	return schema.FromAPIVersionAndKind(workload.OwnerAPIVersion(kind), kind)
}

func Kinds() (all []schema.GroupVersionKind) {
	for _, k := range workload.Kinds {
		all = append(all, k.GroupVersionKind())
	}
	return all
}
