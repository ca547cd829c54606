package diagnose

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

// Survey explains the rollouts of many workloads of one cluster, and sends no request twice. It follows no
// connections. It is safe for concurrent use.
type Survey struct{ q *inquiry }

// NewSurvey returns a survey in which each request may take as long as timeout. It carries on without what the
// cluster fails to read, so a caller that reports such failures must observe them in the cluster's methods.
func NewSurvey(c Cluster, timeout time.Duration) *Survey {
	return &Survey{newInquiry(context.Background(), Sources{Kubeconfig: func() (Cluster, error) { return c, nil }}, timeout)}
}

// RolloutProblem is why the pods of a workload do not run.
type RolloutProblem struct {
	// Reason and NextStep are those of the root cause. Message leads from the workload to it.
	Reason, Message, NextStep string
	// Broken means that the workload or a CronJob's latest Job has failed, or that the API server rejects its pods.
	Broken bool
	// Unscheduled is when a pod that fits no node began to wait, if that is the problem.
	Unscheduled time.Time
}

// Rollout returns the problem of a workload's pods, or nil if they have none.
func (s *Survey) Rollout(ctx context.Context, w *workload.Workload) *RolloutProblem {
	id := core.KubernetesID("", w.GetNamespace(), w.Kind.Group, w.Kind.Name, w.GetName())
	own := s.q.linkTo(id)
	own.object = &object{w.Unstructured, id}
	first := s.q.examineRollout(ctx, own, w)
	if first.ready {
		return nil
	}
	p := &RolloutProblem{Reason: first.root().Reason, NextStep: bound(first.root().nextStep.text)}
	var messages []string
	for l := first; l != nil; l = l.cause {
		if l != first && l.Kind != "Event" {
			l.Message = l.Kind + " " + l.Name + ": " + l.Message
		}
		messages = append(messages, bound(l.Message))
		p.Broken, p.Unscheduled = p.Broken || l.broken, cmp.Or(p.Unscheduled, l.unscheduled)
	}
	p.Message = strings.Join(messages, "; ")
	return p
}
