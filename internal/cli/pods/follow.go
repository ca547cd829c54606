package pods

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// maxPreviousFailures is the number of failures after which a follower stops asking for the log from before a container's restart.
const maxPreviousFailures = 3

// follower follows the logs of pods that come and go.
type follower struct {
	*logReader
	fail    context.CancelCauseFunc
	running sync.WaitGroup
	// mu guards the sources, and printing keeps the lines of several containers apart.
	mu, printing sync.Mutex
}

// follow returns when the context is done, a right is missing or the output fails.
func (r *logReader) follow(ctx context.Context) error {
	f := &follower{logReader: r}
	ctx, f.fail = context.WithCancelCause(ctx)
	defer f.running.Wait()
	defer f.fail(nil)
	for owners := r.Owners; ctx.Err() == nil; {
		stop := ui.Background(ctx, func(watching context.Context) {
			var watches sync.WaitGroup
			for _, s := range Select(owners...) {
				watches.Go(func() {
					if err := r.watch(watching, s, func(pods []*corev1.Pod) { f.update(ctx, s.Namespace, pods) }); watching.Err() == nil {
						f.fail(err)
					}
				})
			}
			watches.Wait()
		})
		owners = r.awaitOtherOwners(ctx, owners)
		stop()
	}
	return context.Cause(ctx)
}

// awaitOtherOwners returns when the subject has gained or lost a workload, or the context is done. The logs go on without
// the server, so its errors only delay that.
func (s *Subject) awaitOtherOwners(ctx context.Context, known []*unstructured.Unstructured) []*unstructured.Unstructured {
	if s.api == nil {
		<-ctx.Done()
	}
	for revision, failures := "", 0; ctx.Err() == nil; {
		list, err := s.api.Health(ctx, client.HealthQuery{ID: s.holder}, revision)
		if err == nil && list.Revision != revision {
			var owners []*unstructured.Unstructured
			owners, err = s.findOwners(ctx, func(string) {})
			if err == nil && !slices.EqualFunc(owners, known, func(a, b *unstructured.Unstructured) bool { return a.GetUID() == b.GetUID() }) {
				return owners
			}
		}
		if failures++; err == nil {
			revision, failures = list.Revision, 0
		}
		_ = core.Sleep(ctx, retryBackoff.Delay(failures)) // The loop checks the context.
	}
	return known
}

// update passes the pods of a namespace to their sources, and starts to follow the new ones.
func (f *follower) update(ctx context.Context, namespace string, pods []*corev1.Pod) {
	f.mu.Lock()
	defer f.mu.Unlock()
	present := map[*logSource]bool{}
	for _, pod := range pods {
		for _, status := range statusesOf(pod) {
			if f.Container != "" && f.Container != status.Name {
				continue
			}
			s := f.sourceOf(pod, status.Name)
			if s.active && status.RestartCount > s.status.RestartCount {
				f.Notify(fmt.Sprintf("Container %s of pod %s has restarted.", status.Name, pod.Name))
			}
			if s.gone || status.String() != s.status.String() {
				s.signal()
			}
			if present[s], s.status, s.gone = true, status, false; !s.active {
				s.active = true
				f.running.Go(func() { f.followSource(ctx, s) })
			}
		}
	}
	for _, s := range f.sources {
		if s.entry.Namespace == namespace && !present[s] && !s.gone {
			s.gone = true
			s.signal()
		}
	}
}

func (s *logSource) signal() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// followSource prints the log of a container until its pod is gone. Between two requests it waits for a change of the
// container, or for a moment if the connection has ended while the container runs.
func (f *follower) followSource(ctx context.Context, s *logSource) {
	for attempts, failures := 0, 0; ctx.Err() == nil; attempts++ {
		f.mu.Lock()
		status, gone := s.status, s.gone
		s.active = !gone
		f.mu.Unlock()
		if gone {
			return
		}
		before, err := s.cursor, error(nil)
		if hasLog(status, false) {
			err = f.catchUp(ctx, s, failures < maxPreviousFailures && (!s.cursor.Time.IsZero() || status.RestartCount > s.knownRestarts))
		}
		if failures++; err == nil {
			failures = 0
		} else if core.IsCode(err, core.CodeForbidden) {
			f.fail(err)
		} else if failures == maxPreviousFailures && ctx.Err() == nil {
			f.Notify(fmt.Sprintf("Warning: pod %s: %v. Retrying.", s.entry.Pod, err))
		}
		if s.cursor != before {
			attempts = 0
		}
		var retry <-chan time.Time
		if err != nil || status.State.Running != nil {
			retry = time.After(retryBackoff.Delay(attempts))
		}
		select {
		case <-s.wake:
		case <-retry:
		case <-ctx.Done():
		}
	}
}

// catchUp prints the log until the container or the connection ends. withPrevious begins with the lines that the container
// may have written before a restart of which the status does not know yet.
func (f *follower) catchUp(ctx context.Context, s *logSource, withPrevious bool) error {
	for _, o := range []corev1.PodLogOptions{{Previous: true}, {Follow: true}} {
		if o.Previous && !withPrevious {
			continue
		}
		for entry, err := range f.read(ctx, s, o) {
			if err != nil {
				return err
			}
			f.printing.Lock()
			if err := f.print(entry); err != nil {
				f.fail(err)
			}
			f.printing.Unlock()
		}
	}
	return nil
}
