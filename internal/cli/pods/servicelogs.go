package pods

import (
	"context"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/subject"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/diagnose"
)

// maxServedLines is the most lines that the server returns for one request.
const maxServedLines = 5000

// quietLogBackoff spaces the requests for a log without new lines. The server offers no stream of it.
var quietLogBackoff = core.Backoff{Initial: 250 * time.Millisecond, Max: 2 * time.Second}

// ReadLogs prints the logs of the subject that the arguments name. The owner of a service needs no rights in the cluster, so the server
// reads its logs unless the user's kubeconfig does.
func ReadLogs(ctx context.Context, f *cmdutil.Factory, k *subject.Selector, args []string, o LogOptions, print func(LogEntry) error) error {
	id, err := k.Find(ctx, f, args...)
	if err != nil {
		return err
	}

	s, err := open(ctx, f, &k.Cluster, id, args)
	if err == nil {
		f.Term.Progress = "the logs may be incomplete"
		switch err = s.Logs(ctx, o, print); {
		case o.Follow && ctx.Err() != nil:
			return nil
		case !core.IsCode(err, core.CodeForbidden):
			return err
		}
	}
	if !strings.EqualFold(id.Type(), diagnose.TypeService) {
		return err
	}

	served := servedLogs{LogOptions: o, cp: f.Connection, service: id, began: time.Now()}
	return served.print(ctx, print)
}

// servedLogs reads the logs of a service through the server.
type servedLogs struct {
	LogOptions
	cp      *cmdutil.ControlPlane
	service core.ID
	began   time.Time
	// cursors holds the position in the log of each pod's container. It is nil until the logs have been read once.
	cursors map[[2]string]string
}

func (l *servedLogs) print(ctx context.Context, print func(LogEntry) error) error {
	for quiet := 0; ; quiet++ {
		following := l.cursors != nil
		entries, err := l.read(ctx)
		switch {
		case following && ctx.Err() != nil:
			return nil
		case following && (core.IsCode(err, core.CodeUnavailable) || core.IsCode(err, core.CodeTarget)):
			l.cp.Term.ReportWaiting(err.Error())
		case err != nil:
			return err
		}

		for _, e := range entries {
			quiet = 0
			if err := print(e); err != nil {
				return err
			}
		}
		if !l.Follow || core.Sleep(ctx, quietLogBackoff.Delay(quiet)) != nil {
			return nil
		}
	}
}

// read returns the new lines of all containers, merged by time.
func (l *servedLogs) read(ctx context.Context) (all []LogEntry, _ error) {
	list, err := l.cp.API.Objects(ctx, l.service)
	if err != nil {
		return nil, err
	}
	if len(list.Skipped) > 0 {
		return nil, core.Errorf(core.CodeTarget, "the server cannot list all pods of service %s: %s", l.service.Name(), list.Skipped[0])
	}

	pods := slices.DeleteFunc(list.Objects, func(o arm.ClusterObject) bool { return o.Pod == nil })
	cursors := map[[2]string]string{}
	for _, pod := range pods {
		for _, c := range pod.Pod.Containers {
			if l.Container != "" && l.Container != c.Name {
				continue
			}
			key := [2]string{pod.UID, c.Name}
			entries, next, err := l.readContainer(ctx, pod, c.Name, l.cursors[key])
			if err != nil && !core.IsCode(err, core.CodeNotFound) { // The pod may be gone by now.
				return nil, err
			}
			all = append(all, entries...)
			cursors[key] = next
		}
	}

	switch {
	case len(pods) == 0 && !l.Follow:
		return nil, errNoPods("service " + l.service.Name())
	case len(pods) > 0 && len(cursors) == 0:
		return nil, core.Errorf(core.CodeNotFound, "service %s has no container %q", l.service.Name(), l.Container)
	}
	l.cursors = cursors
	slices.SortStableFunc(all, func(a, b LogEntry) int { return a.Time.Compare(b.Time) })
	return all, nil
}

// readContainer returns the selected lines after a cursor, and the next cursor.
func (l *servedLogs) readContainer(ctx context.Context, pod arm.ClusterObject, container, after string) ([]LogEntry, string, error) {
	first, tail := l.cursors == nil, int64(maxServedLines)
	if first && l.Tail >= 0 {
		tail = min(l.Tail, tail)
	}
	log, err := l.cp.API.PodLog(ctx, pod, url.Values{
		"container": {container}, "previous": {strconv.FormatBool(l.Previous)}, "after": {after},
		"tail": {strconv.FormatInt(max(tail, 1), 10)}, // The last line is the position from which to follow.
	})
	switch {
	case err != nil, tail == 0:
		return nil, log.Next, err
	case first && log.Notice != "":
		l.cp.Term.PrintLine("Pod " + pod.Name + ": " + log.Notice)
	case log.Truncated && int64(len(log.Lines)) != l.Tail:
		l.cp.Term.PrintLine("Warning: the server has left out earlier lines of pod " + pod.Name + ".")
	}

	var entries []LogEntry
	for _, line := range log.Lines {
		at, _ := time.Parse(time.RFC3339Nano, line.Time) // The server has formatted it.
		if l.Since == 0 || l.began.Sub(at) <= l.Since {
			entries = append(entries, LogEntry{
				Time: at, Namespace: pod.Namespace, Pod: pod.Name, Container: container, Text: line.Text, Alone: len(pod.Pod.Containers) == 1,
			})
		}
	}
	return entries, log.Next, nil
}
