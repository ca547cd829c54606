package kubernetes

import (
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/radial-project/radial/internal/core"
)

// These waits can be long, so they are reported when they begin.
const (
	waitingForJob     = "waiting for the Job to complete"
	waitingForAddress = "waiting for the cluster to give the load balancer an address " +
		"(the annotation " + readyTimeoutKey + `: "0" skips this)`
)

// computeStatus determines whether an object is ready for its dependents. It is stricter than kstatus, which
// accepts a running Job, a failed Pod and a load balancer without an address.
func computeStatus(o *unstructured.Unstructured) (*status.Result, error) {
	gk := o.GroupVersionKind().GroupKind()
	if isCloudResource(gk) {
		return cloudRequestStatus(o)
	}
	switch gk.String() {
	case "Job.batch":
		return jobStatus(o)
	case "Pod":
		if core.StringAt(o.Object, "status", "phase") == "Failed" {
			return &status.Result{Status: status.FailedStatus, Message: "its phase is Failed"}, nil
		}
	case "Service":
		if core.StringAt(o.Object, "spec", "type") == "LoadBalancer" && len(objectsAt(o.Object, "status", "loadBalancer", "ingress")) == 0 {
			return &status.Result{Status: status.InProgressStatus, Message: waitingForAddress}, nil
		}
	}
	return status.Compute(o)
}

func jobStatus(o *unstructured.Unstructured) (*status.Result, error) {
	job, err := status.GetObjectWithConditions(o.Object)
	if err != nil {
		return nil, err
	}
	for _, c := range job.Status.Conditions {
		switch {
		case c.Status != "True":
		case c.Type == "Complete":
			return &status.Result{Status: status.CurrentStatus}, nil
		case c.Type == "Failed":
			return &status.Result{
				Status: status.FailedStatus, Message: fmt.Sprintf("%s: %s; delete the Job to run it again", c.Reason, c.Message),
			}, nil
		}
	}
	return &status.Result{Status: status.InProgressStatus, Message: waitingForJob}, nil
}

// objectsAt returns the objects of the list at a path.
func objectsAt(o map[string]any, path ...string) []map[string]any {
	field, _, _ := unstructured.NestedFieldNoCopy(o, path...)
	list, _ := field.([]any)
	var objects []map[string]any
	for _, item := range list {
		if m, ok := item.(map[string]any); ok {
			objects = append(objects, m)
		}
	}
	return objects
}
