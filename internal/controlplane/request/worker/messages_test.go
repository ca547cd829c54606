package worker

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/radial-project/radial/internal/core/step"
	"github.com/radial-project/radial/internal/store"
)

// appendRecorder is a queue that notes how many lines each write has stored.
type appendRecorder struct {
	store.Queue
	writes []int
}

func (q *appendRecorder) Append(_ context.Context, _ string, _ int64, messages []store.Message) error {
	q.writes = append(q.writes, len(messages))
	return nil
}

func TestOnlyNotesWaitForAWriteThatTheyCanShare(t *testing.T) {
	note := step.Note("applying server")
	for name, c := range map[string]struct {
		lines []step.Line
		// want has the lines of each write, if they come a little more than flushDelay apart.
		want []int
	}{
		"notes":     {[]step.Line{note, note, note, note, note, note}, []int{5, 1}},
		"a wait":    {[]step.Line{note, step.Wait("no volume", "waiting for the volume"), note}, []int{2, 1}},
		"a warning": {[]step.Line{step.Warn("it is large"), note}, []int{1, 1}},
		"events":    {[]step.Line{{Event: []byte("{}")}, {Event: []byte("{}")}}, []int{1, 1}},
	} {
		synctest.Test(t, func(t *testing.T) {
			queue := &appendRecorder{}
			job := &Job{pool: &Pool{opts: Options{Queue: queue, Now: time.Now}}}
			job.log.job = job
			for _, line := range c.lines {
				job.Report(line)
				time.Sleep(flushDelay + time.Millisecond)
			}
			time.Sleep(noteDelay)
			synctest.Wait()

			if !slices.Equal(queue.writes, c.want) {
				t.Errorf("%s: the writes have stored %v lines, want %v", name, queue.writes, c.want)
			}
		})
	}
}
