package doctor

import (
	"context"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/diagnose"
)

// rolloutProblem returns the reason why a workload's pods do not run, or nil if they do. A workload that a user has
// paused, or a Job that is at work, is no problem while its pods are available.
func (e *examination) rolloutProblem(ctx context.Context, w *workload.Workload) *Finding {
	r := w.Rollout
	if r.AllAvailable() && (r.State == workload.Paused || r.Reason == workload.ReasonJobRunning) {
		return nil
	}
	p := e.survey.Rollout(ctx, w)
	if p == nil {
		return nil
	}
	f := &Finding{Reason: "WorkloadFailing", Object: diagnose.ObjectOf(w), Cause: p.Message, NextStep: p.NextStep}
	if r.Finished && workload.Scheduler(w) != nil { // It is history, and further runs follow.
		f.Severity = Warning
	}
	if !p.Broken && (p.Unscheduled.IsZero() || e.isRecent(p.Unscheduled)) {
		f.Severity, f.Reason, f.recent = Warning, string(workload.ReasonPodsUnavailable), e.isRecent(diagnose.LastChange(w))
	}
	return f
}

// surveyedCluster records what a survey cannot read as skipped or failed checks.
type surveyedCluster struct {
	diagnose.Cluster
	e *examination
}

// Inspect implements [diagnose.Cluster].
func (c surveyedCluster) Inspect(ctx context.Context, gk schema.GroupKind, namespace, name string) (*unstructured.Unstructured, error) {
	o, err := c.Cluster.Inspect(ctx, gk, namespace, name)
	if !apierrors.IsNotFound(err) && !core.IsCode(err, core.CodeNotFound) {
		c.e.recordError(checkOf(gk), err)
	}
	return o, err
}

// InspectAll implements [diagnose.Cluster].
func (c surveyedCluster) InspectAll(
	ctx context.Context, gk schema.GroupKind, namespace string, options metav1.ListOptions,
) ([]unstructured.Unstructured, error) {
	all, err := c.Cluster.InspectAll(ctx, gk, namespace, options)
	c.e.recordError(checkOf(gk), err)
	return all, err
}

// checkOf names the check that reads the objects of a kind.
func checkOf(gk schema.GroupKind) string {
	if workload.KindOf(gk.Group, gk.Kind) != nil {
		return gk.Kind + "s"
	}
	return strings.ToLower(gk.Kind) + "s"
}
