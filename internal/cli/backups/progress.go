package backups

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/backupstate"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

const (
	// progressInterval separates the lines of progress where there is no terminal.
	progressInterval = 10 * time.Second
	// reconnectDelay is the pause before a log is followed again, after a proxy or the node has closed its stream.
	reconnectDelay = 5 * time.Second
)

// progressLine matches the lines with which a script names its step, or the amount that this step has done. Only these and notes are shown
// while a Job runs, because the messages of a database may quote its data.
var progressLine = lazyregexp.New(`^progress: (?:([a-z][a-z0-9 ,()]{0,79})|(\d{1,12}(?:%| MiB) [a-z]{1,10}))\n$`)

// progress is what the log of a running Job has reported last.
type progress struct {
	// what describes the whole Job, as in "restoring db".
	what string
	// notify prints a note, and notes has those that it has printed. One reader of the log uses them at a time.
	notify func(string)
	notes  []string
	// log has what that reader has read of the last container, because a deleted pod takes its log with it.
	log strings.Builder

	// complete means that the Job has succeeded. seenPod is the last known state of its pod, and endedPod the final one.
	complete          bool
	seenPod, endedPod *corev1.Pod

	mu           sync.Mutex
	step, amount string
}

func (c *Cluster) newProgress(what string) *progress {
	return &progress{what: what, notify: c.term.PrintLine}
}

// String returns a text such as "restoring db: loading the rows, 340 MiB sent".
func (p *progress) String() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	text := p.what
	if p.step != "" {
		text += ": " + p.step
	}
	if p.amount != "" {
		text += ", " + p.amount
	}
	return text
}

// read takes the progress from a log, until that ends.
func (p *progress) read(log io.Reader) {
	p.log.Reset()
	lines := bufio.NewReader(log)
	for {
		line, err := lines.ReadString('\n')
		if err != nil {
			return
		}
		if m := progressLine().FindStringSubmatch(line); m != nil {
			p.update(m[1], m[2])
		} else {
			p.log.WriteString(line)
		}
		p.showNote(line)
	}
}

// showNote prints a line of the log if it is a new note. A log is read again after a lost connection, and at the Job's end.
func (p *progress) showNote(line string) {
	note, ok := strings.CutPrefix(line, "note: ")
	if ok && !slices.Contains(p.notes, note) {
		p.notes = append(p.notes, note)
		p.notify("Note: " + strings.TrimSpace(note))
	}
}

func (p *progress) update(step, amount string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if step != "" {
		p.step = step
	}
	p.amount = amount
}

// print writes a line to standard error at each interval in which the progress has changed, until ctx ends.
func (p *progress) print(ctx context.Context, term *ui.Terminal) {
	printed, began := p.what, time.Now()
	for core.Sleep(ctx, progressInterval) == nil {
		if text := p.String(); text != printed {
			term.PrintLine(fmt.Sprintf("%s (%d s).", ui.Capitalize(text), int(time.Since(began).Seconds())))
			printed = text
		}
	}
}

// show displays the progress until stop is called.
func (p *progress) show(ctx context.Context, term *ui.Terminal) (stop func()) {
	if term.Terminal {
		return term.Spin(p.String)
	}
	return ui.Background(ctx, func(ctx context.Context) { p.print(ctx, term) })
}

// watchProgress is like watchStart, and also reads the progress from the log of the container that is running.
func (c *Cluster) watchProgress(ctx context.Context, job *batchv1.Job, p *progress) error {
	followed, stop := "", func() {}
	defer func() { stop() }()

	return c.watchStart(ctx, job, func(pod *corev1.Pod, gone bool) {
		p.seenPod = pod
		if gone {
			p.endedPod = pod
			return
		}
		name := runningStep(job, pod)
		if name == "" || name == followed {
			return
		}
		stop()
		followed = name
		stop = ui.Background(ctx, func(ctx context.Context) { c.followLog(ctx, pod, name, p) })
	})
}

// runningStep returns the name of the Job's container that is running, or "". It ignores the sidecars that a webhook has added.
func runningStep(job *batchv1.Job, pod *corev1.Pod) string {
	for _, status := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if status.State.Running != nil && backupstate.IsStep(job, status.Name) {
			return status.Name
		}
	}
	return ""
}

// followLog reads the progress of a container until ctx ends. It reports no failure, because the Job does not depend on it.
func (c *Cluster) followLog(ctx context.Context, pod *corev1.Pod, container string, p *progress) {
	for {
		request := c.typed.CoreV1().Pods(pod.Namespace).GetLogs(pod.Name, &corev1.PodLogOptions{Container: container, Follow: true})
		if log, err := request.Stream(ctx); err == nil {
			p.read(log)
			log.Close()
		}
		if core.Sleep(ctx, reconnectDelay) != nil {
			return
		}
	}
}

// lastMessages returns the end of a log without the lines that are meant for this command.
func lastMessages(log string) string {
	lines := slices.DeleteFunc(slices.Collect(strings.Lines(log)), func(line string) bool {
		return progressLine().MatchString(line) || strings.HasPrefix(line, "origin ")
	})
	return strings.TrimSpace(strings.Join(lines[max(0, len(lines)-shownLines):], ""))
}
