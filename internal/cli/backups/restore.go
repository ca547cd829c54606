package backups

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/backupstate"
	"github.com/radial-project/radial/internal/product"
)

// This file runs a restore, and tells from the last state of its pod what has become of the data.

const (
	fetchStep   = "fetch"
	restoreStep = "restore"
	// killedCode is the exit code of a container whose script had no time to clean up.
	killedCode = 137
)

// Restore restores a backup into a server. Its Job has a fixed name, so a server has one restore at a time.
func (c *Cluster) Restore(ctx context.Context, s Server, from Location, b Backup) error {
	if err := c.freeRestoreName(ctx, s); err != nil {
		return err
	}
	job := s.newJob(c.withMeasuredVolume(ctx, s).RestorePod(from, b))
	job.Name = s.restoreName()
	ancestry := s.ancestryAfter(b)
	metav1.SetMetaDataAnnotation(&job.ObjectMeta, ancestryAnnotation, string(ancestry))
	job.Spec.PodReplacementPolicy = new(batchv1.Failed) // Otherwise the Job fails with the deletion of a pod that goes on to succeed.

	p := c.newProgress("restoring " + s.Resource.Name())
	c.record(ctx, s, radapp.AnnotationRestoreBegun)
	job, err := c.create(ctx, job, s.Secrets(job.Spec.Template)...)
	if err != nil {
		return fmt.Errorf("cannot start %s: %w", p.what, err)
	}

	log, err := c.follow(ctx, job, p)
	switch pod := p.endedPod; {
	case err == nil:
	case p.complete, pod != nil && hasRestored(pod):
		log, c.term.Progress = p.log.String(), ""
		_ = c.delete(ctx, job) // The work is done, and the Job expires by itself.
	case pod == nil:
		return err
	default:
		if s.isUnchangedBy(pod) {
			c.annotate(ctx, s, radapp.AnnotationRestoreBegun, s.restores.begun)
		}
		if pod.DeletionTimestamp != nil {
			err = errors.New(p.what + " was stopped, because its pod was deleted")
		}
		return fmt.Errorf("%w\n%s", err, s.aftermath(pod))
	}

	restored := parseOrigin(lastLine(log, "origin "))
	c.recordAncestry(ctx, s, restored, ancestry)
	c.record(ctx, s, radapp.AnnotationRestoreFinished, restored.Data)
	return nil
}

// stateOf returns the state of a pod's container, which is zero if the pod reports none.
func stateOf(pod *corev1.Pod, container string) corev1.ContainerState {
	for _, status := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if status.Name == container {
			return status.State
		}
	}
	return corev1.ContainerState{}
}

func hasRestored(pod *corev1.Pod) bool {
	ended := stateOf(pod, restoreStep).Terminated
	return ended != nil && ended.ExitCode == 0
}

// endedBeforeScript reports whether the pod is known never to have run the product's script.
func endedBeforeScript(pod *corev1.Pod) bool {
	fetched := stateOf(pod, fetchStep).Terminated
	return pod.Spec.NodeName == "" || (fetched != nil && fetched.ExitCode != 0)
}

// announcesOverwrite reports whether the server's script tells recipes/job.sh when it overwrites. Those of 0.6.0 and earlier do not.
func (s Server) announcesOverwrite() bool {
	return s.Login != nil || strings.Contains(s.settings["restore.sh"], "BEFORE_OVERWRITE")
}

// restoreState is what recipes/job.sh has recorded in the termination log of its container.
type restoreState string

// beforeOverwrite is the first state. The script must replace it before it changes the server's data.
const beforeOverwrite restoreState = "unchanged"

// recordedState returns the last state of a restore that has ended, or "". The kubelet puts any message of the runtime before it.
func recordedState(pod *corev1.Pod) restoreState {
	ended := stateOf(pod, restoreStep).Terminated
	if ended == nil {
		return ""
	}
	fields := strings.Split(ended.Message, ": ")
	record, isComplete := strings.CutSuffix(fields[len(fields)-1], "\n")
	if !isComplete {
		return ""
	}
	return restoreState(record)
}

// isUnchangedBy reports whether the pod of a restore is known to have ended before it overwrote anything.
func (s Server) isUnchangedBy(pod *corev1.Pod) bool {
	return endedBeforeScript(pod) || (s.announcesOverwrite() && recordedState(pod) == beforeOverwrite)
}

// aftermath describes the server after a restore that has not succeeded.
func (s Server) aftermath(pod *corev1.Pod) string {
	name := s.Resource.Name()
	var text string
	switch {
	case s.isUnchangedBy(pod):
		text = "The data of " + name + " was not changed."
	case product.Named(s.product).AtomicRestore:
		text = "The database " + name + " has either its earlier data or the whole backup."
	default:
		text = "The data of " + name + " may be partly overwritten: if so, restore it again."
	}

	// A script that ends by itself removes its copy, or else names it in a note.
	ended := stateOf(pod, restoreStep).Terminated
	cleanedUp := s.announcesOverwrite() && ended != nil && ended.ExitCode != killedCode
	if drop := product.Named(s.product).DropCopy; drop != "" && s.Login == nil && !cleanedUp && !endedBeforeScript(pod) {
		text += "\nA copy of the data may remain on the server's volume. The next restore removes it, and so does this SQL: " + drop
	}
	return text
}

func (c *Cluster) freeRestoreName(ctx context.Context, s Server) error {
	earlier, err := c.finishedRestore(ctx, s)
	if err != nil {
		return err
	}
	if earlier == nil {
		return nil
	}
	return c.delete(ctx, earlier)
}

// finishedRestore returns the Job that an interrupted command left, if any. It fails if a restore is still running.
func (c *Cluster) finishedRestore(ctx context.Context, s Server) (*batchv1.Job, error) {
	job, err := c.typed.BatchV1().Jobs(s.Namespace()).Get(ctx, s.restoreName(), metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return nil, c.checkNoPodRestores(ctx, s)
	case err != nil:
		return nil, fmt.Errorf("cannot look for a running restore: %w", err)
	case backupstate.Outcome(job) == nil:
		return nil, core.Errorf(core.CodeConflict, "%s is being restored or copied into: wait for the Job, which you can follow with %s",
			s.Resource.Name(), logsCommand(job))
	}
	return job, nil
}

// checkNoPodRestores fails while a restore outlasts its Job.
func (c *Cluster) checkNoPodRestores(ctx context.Context, s Server) error {
	pod, err := c.restoringPod(ctx, s)
	if err != nil {
		return err
	}
	if pod == nil {
		return nil
	}
	return core.Errorf(core.CodeConflict, "%s is being restored: wait for the pod, which you can follow with kubectl logs -f -n %s %s",
		s.Resource.Name(), pod.Namespace, pod.Name)
}

// restoringPod returns the pod whose restore is running, or nil. One that has begun to overwrite outlasts its Job.
func (c *Cluster) restoringPod(ctx context.Context, s Server) (*corev1.Pod, error) {
	list, err := c.typed.CoreV1().Pods(s.Namespace()).List(ctx, metav1.ListOptions{LabelSelector: "job-name=" + s.restoreName()})
	if err != nil {
		return nil, fmt.Errorf("cannot look for a running restore: %w", err)
	}

	for _, pod := range list.Items {
		if stateOf(&pod, restoreStep).Running != nil {
			return &pod, nil
		}
	}
	return nil, nil
}

// awaitRestore waits for the end of a restore that another command has begun. It returns the Job if that is complete, and otherwise nil.
// It deletes nothing, because that command may still be running and need the log.
func (c *Cluster) awaitRestore(ctx context.Context, s Server) (*batchv1.Job, error) {
	p := c.newProgress("waiting for the running restore of " + s.Resource.Name())
	defer p.show(ctx, c.term)()

	job, err := c.typed.BatchV1().Jobs(s.Namespace()).Get(ctx, s.restoreName(), metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		job = &batchv1.Job{ObjectMeta: metav1.ObjectMeta{Namespace: s.Namespace()}}
	case err != nil:
		return nil, fmt.Errorf("cannot look for a running restore: %w", err)
	default:
		if backupstate.Outcome(job) == nil {
			c.term.PrintLine(fmt.Sprintf("Waiting for the running restore of %s; see %s", s.Resource.Name(), logsCommand(job)))
		}
		outcome, err := c.await(ctx, job, p)
		if err != nil {
			return nil, fmt.Errorf("cannot wait for its earlier restore, the Job %s/%s: %w", job.Namespace, job.Name, err)
		}
		if outcome != nil && outcome.Type == batchv1.JobComplete {
			return job, nil
		}
	}

	if p.seenPod, err = c.restoringPod(ctx, s); err != nil {
		return nil, err
	}
	return nil, c.awaitPod(ctx, job, p)
}

func (s Server) restoreName() string { return s.Name() + "-restore" }
