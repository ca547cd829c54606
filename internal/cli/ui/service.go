package ui

import (
	"fmt"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// Service is a service with its status decoded.
type Service struct {
	arm.Service
	Status *v1alpha1.AnkkaServiceStatus `json:"status,omitempty"`
}

// Argument implements [Named].
func (v Service) Argument() string { return v.Name }

// Lifecycle returns the overall status of the service.
func (v Service) Lifecycle() string {
	switch {
	case v.State == string(core.StateFailed), v.State == string(core.StateCanceled), v.State == string(core.StateDeleting):
		return v.State
	case v.Status == nil || v.Status.Lifecycle == "":
		return "UpdateInProgress"
	case v.Status.Generation < v.Generation && v.Status.Lifecycle != "NotDeployed":
		return "UpdateInProgress"
	}
	return string(v.Status.Lifecycle)
}

// Detail explains the lifecycle.
func (v Service) Detail() string {
	switch {
	case v.Error != "":
		return v.Error
	case v.Status == nil || v.Status.Lifecycle == "":
		return "waiting for the operator"
	}
	return v.Status.Detail
}

// Instances returns the numbers of ready and desired instances.
func (v Service) Instances() string {
	if v.Status == nil {
		return "0/0"
	}
	return fmt.Sprintf("%d/%d", v.Status.ReadyInstances, v.Status.DesiredInstances)
}

// Storage describes the bucket, if there is one.
func (v Service) Storage() string {
	if v.Status == nil {
		return ""
	}
	return StorageText(v.Status.ObjectStorage, "object storage")
}

// IsDegraded reports whether instances that should be ready by now are not.
func (v Service) IsDegraded() bool {
	lifecycle := v1alpha1.Lifecycle(v.Lifecycle())
	return lifecycle == v1alpha1.LifecycleUnavailable || lifecycle == v1alpha1.LifecyclePartiallyReady
}

// Summary names the service with its lifecycle and the detail.
func (v Service) Summary() string {
	text := fmt.Sprintf("service %q is %s", v.Name, v.Lifecycle())
	if detail := v.Detail(); detail != "" {
		text += ": " + detail
	}
	return text
}
