package inspect

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/text/logline"
)

const (
	// DefaultTail and MaxTail are the usual and the largest number of lines of a log.
	DefaultTail, MaxTail = 500, 5000
	// maxLogBytes limits a log as the cluster sends it. Escaping its characters and encoding it may multiply that by logGrowth.
	maxLogBytes, logGrowth = 1 << 20, 16
)

// LogOptions select a part of a log. The zero value selects the last lines of the pod's default container.
type LogOptions struct {
	Container string
	Previous  bool
	Tail      int
	After     logline.Cursor
}

// Log returns the end of the log of a resource's pod.
func (s *Service) Log(ctx context.Context, resource, pod core.ID, o LogOptions) (arm.PodLog, error) {
	if !isPod(pod) {
		return arm.PodLog{}, core.Errorf(core.CodeBadRequest, "only a pod has a log, and the object is a %.200s", pod.Type()).WithTarget("object")
	}
	cluster, live, err := s.open(ctx, resource, pod)
	if err != nil {
		return arm.PodLog{}, err
	}
	state := describePod(live, "")
	log := arm.PodLog{Container: cmp.Or(o.Container, state.DefaultContainer), Lines: []arm.LogLine{}, Next: o.After.String()}
	i := slices.IndexFunc(state.Containers, func(c arm.PodContainer) bool { return c.Name == log.Container })
	if i < 0 {
		return log, core.Errorf(core.CodeNotFound, "pod %s has no container %.80q", live.GetName(), log.Container).WithTarget("container")
	}
	text, truncated, err := readTail(ctx, cluster, kubernetes.LogRequest{
		Namespace: live.GetNamespace(), Pod: live.GetName(), Container: log.Container, Previous: o.Previous,
		Tail: cmp.Or(o.Tail, DefaultTail), Since: o.After.Time, MaxBytes: maxLogBytes,
	})
	switch {
	case errors.Is(err, kubernetes.ErrNoLog) && o.Previous:
		log.Notice = "The container has no previous log."
	case errors.Is(err, kubernetes.ErrNoLog):
		log.Notice = "The container has no log yet. Its state is " + state.Containers[i].State + "."
	case core.IsCode(err, core.CodeForbidden):
		return log, core.Errorf(core.CodeForbidden, "the server may not read the logs of pods in cluster %q: an administrator can allow that "+
			"with the chart value podLogs.enabled=true there; radial logs uses your own permissions instead", pod.Plane.Name)
	case err != nil:
		return log, err
	}
	if err := budget.From(ctx).Charge(logGrowth * len(text)); err != nil {
		return log, err
	}
	log.Truncated = truncated
	addLines(&log, string(text), o.After)
	return log, nil
}

// readTail returns the last lines that fit the limit. A kubelet that reaches the limit drops the newest lines instead.
func readTail(ctx context.Context, cluster *kubernetes.Target, r kubernetes.LogRequest) (text []byte, truncated bool, err error) {
	for ; ; truncated = true {
		text, err = cluster.Log(ctx, r)
		lines := bytes.Count(text, []byte("\n"))
		if err != nil || len(text) < r.MaxBytes || r.Tail == 1 {
			return text, truncated || len(text) >= r.MaxBytes || lines >= r.Tail, err
		}
		r.Tail = max(min(lines, r.Tail)/2, 1)
	}
}

func addLines(log *arm.PodLog, text string, cursor logline.Cursor) {
	isNew := cursor.Resume()
	for raw := range strings.Lines(text) {
		line := logline.Parse(raw)
		switch {
		case line.Time.IsZero() && len(log.Lines) == 0:
			log.Notice = "The node no longer has this log." // It answers with an error of its own in place of the lines.
		case !isNew(line):
			log.Truncated = false // The response reaches back to the cursor.
		case !line.Time.IsZero() && len(log.Lines) < MaxTail:
			log.Lines = append(log.Lines, arm.LogLine{Time: line.Time.UTC().Format(time.RFC3339Nano), Text: logline.Harmless(line.Text)})
		}
	}
	if first, _, _ := strings.Cut(text, "\n"); log.Truncated {
		cursor.SkipBeforeTail(logline.Parse(first).Time)
	}
	log.Next = cursor.String()
}
