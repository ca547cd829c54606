package pods

import (
	"bufio"
	"context"
	"errors"
	"io"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/logline"
)

// LogOptions select the lines of logs.
type LogOptions struct {
	// Container is the name of the only containers to read. If it is empty, all are read.
	Container        string
	Follow, Previous bool
	// Since, unless it is zero, leaves out older lines.
	Since time.Duration
	// Tail limits the lines that each container has written so far, unless it is negative.
	Tail int64
}

// LogEntry is a line of a container's log. Its text is as the container has written it.
type LogEntry struct {
	Time      time.Time `json:"time,omitzero"`
	Namespace string    `json:"namespace"`
	Pod       string    `json:"pod"`
	Container string    `json:"container"`
	Text      string    `json:"text"`
	// Alone is true if the pod has no other container.
	Alone bool `json:"-"`
}

// logReader reads the logs of a subject.
type logReader struct {
	*Subject
	LogOptions
	began time.Time
	print func(LogEntry) error
	// sources holds the containers by the names of their namespace, pod and themselves. A pod that takes the name of
	// another continues its sources, because a request for a log cannot tell the two apart.
	sources map[[3]string]*logSource
}

// logSource is the log of a container across its restarts.
type logSource struct {
	entry  LogEntry
	cursor logline.Cursor
	// knownRestarts is the container's count of restarts before the command began.
	knownRestarts int32

	// The mutex of the follower guards these fields. wake signals a change of them.
	status       corev1.ContainerStatus
	gone, active bool
	wake         chan struct{}
}

// Logs prints the logs of the subject's pods so far, merged by time, and then follows them if the options say so. It calls
// print from one goroutine at a time.
func (s *Subject) Logs(ctx context.Context, o LogOptions, print func(LogEntry) error) error {
	r := &logReader{Subject: s, LogOptions: o, began: time.Now(), print: print, sources: map[[3]string]*logSource{}}
	var sources []*logSource
	names := map[string]bool{}
	for _, selection := range Select(s.Owners...) {
		set, err := s.list(ctx, selection)
		if err != nil {
			return err
		}
		for _, pod := range set.sorted() {
			for _, status := range statusesOf(pod) {
				if names[status.Name] = true; o.Container == "" || o.Container == status.Name {
					source := r.sourceOf(pod, status.Name)
					source.status, source.knownRestarts, sources = status, status.RestartCount, append(sources, source)
				}
			}
		}
	}
	if len(names) > 0 && len(sources) == 0 {
		return core.Errorf(core.CodeNotFound, "%s has no container %q: its pods have %s", s.Name, o.Container,
			strings.Join(slices.Sorted(maps.Keys(names)), ", "))
	}
	if sources = slices.DeleteFunc(sources, func(s *logSource) bool { return !hasLog(s.status, o.Previous) }); len(sources) == 0 {
		if err := r.reportNoLog(len(names) > 0); err != nil {
			return err
		}
	}
	if err := r.printSoFar(ctx, sources); err != nil || !o.Follow {
		return err
	}
	return r.follow(ctx)
}

func (r *logReader) reportNoLog(hasPods bool) error {
	switch {
	case r.Follow:
		r.Notify("Waiting: no container of " + r.Name + " has started yet")
		return nil
	case !hasPods:
		return errNoPods(r.Name)
	case r.Previous:
		return core.Errorf(core.CodeNotFound, "no container of %s has restarted, so there is no previous log", r.Name)
	}
	return core.Errorf(core.CodeNotFound, "no container of %s has started (radial why explains a problem, and --follow waits)", r.Name)
}

func errNoPods(subject string) error {
	return core.Errorf(core.CodeNotFound, "%s has no pods (radial why explains a problem, and --follow waits for them)", subject)
}

// statusesOf returns a status for each container of a pod, even if the node has reported none.
func statusesOf(pod *corev1.Pod) (all []corev1.ContainerStatus) {
	reported := slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses)
	for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		all = append(all, corev1.ContainerStatus{Name: c.Name})
		if i := slices.IndexFunc(reported, func(s corev1.ContainerStatus) bool { return s.Name == c.Name }); i >= 0 {
			all[len(all)-1] = reported[i]
		}
	}
	return all
}

func hasLog(s corev1.ContainerStatus, previous bool) bool {
	return s.LastTerminationState.Terminated != nil || !previous && (s.State.Running != nil || s.State.Terminated != nil)
}

func (r *logReader) sourceOf(pod *corev1.Pod, container string) *logSource {
	key := [3]string{pod.Namespace, pod.Name, container}
	if r.sources[key] == nil {
		r.sources[key] = &logSource{wake: make(chan struct{}, 1), entry: LogEntry{
			Namespace: pod.Namespace, Pod: pod.Name, Container: container, Alone: len(pod.Spec.InitContainers)+len(pod.Spec.Containers) == 1,
		}}
	}
	return r.sources[key]
}

// printSoFar merges the logs as they arrive, so that it holds only one line of each.
func (r *logReader) printSoFar(ctx context.Context, sources []*logSource) error {
	o := corev1.PodLogOptions{Previous: r.Previous}
	if r.Tail >= 0 {
		o.TailLines = new(max(r.Tail, 1)) // The last line is the position from which to follow, even if it is not printed.
	}
	heads, nexts := make([]*LogEntry, len(sources)), make([]func() (LogEntry, error, bool), len(sources))
	var failures []error
	advance := func(i int) {
		entry, err, ok := nexts[i]()
		if heads[i] = nil; err != nil {
			failures = append(failures, err)
		} else if ok {
			heads[i] = &entry
		}
	}
	for i, source := range sources {
		var stop func()
		nexts[i], stop = iter.Pull2(r.read(ctx, source, o))
		defer stop()
		if advance(i); len(failures) > 0 && core.IsCode(failures[len(failures)-1], core.CodeForbidden) {
			return failures[len(failures)-1]
		}
	}
	for i := earliest(heads); i >= 0; i = earliest(heads) {
		if r.Tail != 0 {
			if err := r.print(*heads[i]); err != nil {
				return err
			}
		}
		advance(i)
	}
	if r.Follow { // Following tries those logs again.
		return ctx.Err()
	}
	return errors.Join(failures...)
}

// earliest returns the index of the entry with the earliest time, or -1 if all are nil.
func earliest(entries []*LogEntry) int {
	first := -1
	for i, e := range entries {
		if e != nil && (first < 0 || e.Time.Before(entries[first].Time)) {
			first = i
		}
	}
	return first
}

// read yields the lines of one request that follow the source's cursor. A log that does not exist has none.
func (r *logReader) read(ctx context.Context, s *logSource, o corev1.PodLogOptions) iter.Seq2[LogEntry, error] {
	return func(yield func(LogEntry, error) bool) {
		if o.Container, o.Timestamps = s.entry.Container, true; !s.cursor.Time.IsZero() {
			o.SinceTime = new(metav1.NewTime(s.cursor.Time))
		} else if r.Since > 0 {
			o.SinceSeconds = new(int64((r.Since + time.Since(r.began) + time.Second/2) / time.Second))
		}
		body, err := r.Typed.CoreV1().Pods(s.entry.Namespace).GetLogs(s.entry.Pod, &o).Stream(ctx)
		if err == nil {
			defer body.Close()
		}
		var first time.Time
		var count int64
		for lines, isNew := bufio.NewReader(body), s.cursor.Resume(); err == nil; {
			var raw string
			if raw, err = lines.ReadString('\n'); raw == "" || err != nil && err != io.EOF {
				break // The next request repeats a line that a broken connection has cut.
			}
			entry, line := s.entry, logline.Parse(raw)
			if entry.Time, entry.Text = line.Time, line.Text; line.Time.IsZero() && r.Follow {
				continue // The node says that it has removed an earlier container.
			}
			if count++; count == 1 {
				first = line.Time
			}
			if isNew(line) && !yield(entry, nil) {
				return
			}
		}
		if o.TailLines != nil && count >= *o.TailLines {
			s.cursor.SkipBeforeTail(first)
		}
		if err != nil && err != io.EOF && !apierrors.IsBadRequest(err) && !apierrors.IsNotFound(err) {
			yield(s.entry, Explain(err, "get", "pods/log", s.entry.Namespace))
		}
	}
}
