package backupstate

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/robfig/cron/v3"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

const (
	// startGrace is how long a pod may wait for a node, a volume or an image.
	startGrace = 10 * time.Minute
	// Nothing watches pods, Secrets and ServiceAccounts. A Job's pods are read again after half of its age, or after minPodInterval.
	minPodInterval = 5 * time.Second
	secretInterval = 20 * time.Second
	// completionLag is by how much the times may differ that a Job's condition and its CronJob give for its end.
	completionLag = time.Second
)

var (
	cronJobParser = cron.NewParser(cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow | cron.Descriptor)

	// obstacles explains the reasons for which a container waits until somebody acts.
	obstacles = map[string]string{
		"CreateContainerConfigError": "lacks a Secret or one of its keys",
		"ErrImagePull":               "cannot get its image",
		"ImagePullBackOff":           "cannot get its image",
		"InvalidImageName":           "cannot get its image",
		"ErrImageNeverPull":          "cannot get its image",
	}
)

// judgeServer decides the status of a bundled server.
func (d *decision) judgeServer(o Objects, previous arm.BackupStatus) {
	d.status.LastBackup = d.judgeRuns(backingUp, o.Parts.Backups, o.Backups, d.recorded(o, radapp.AnnotationLastBackup), previous.LastBackup)
	if o.Settings == nil && o.Parts.Backups.IsZero() && !o.Parts.Settings.IsZero() {
		d.status.LastBackup = previous.LastBackup // Manual backups outlast their record.
	}
	d.status.LastProof = d.judgeRuns(proving, o.Parts.Proofs, o.Proofs, d.recorded(o, radapp.AnnotationLastProof), previous.LastProof)

	if failed := d.recorded(o, radapp.AnnotationFailedProof); !failed.IsZero() && !failed.Before(d.status.LastProof) {
		d.report(proving.failed, "the last "+proving.noun+" has failed", step{"run radial backup verify to see why", "radial backup verify"})
	}
}

// recorded returns the time that a command has written into an annotation, or zero.
func (d *decision) recorded(o Objects, annotation string) time.Time {
	if o.Settings == nil {
		return time.Time{}
	}
	text, _, _ := strings.Cut(o.Settings.Annotations[annotation], " ")
	t, _ := time.Parse(time.RFC3339, text) // It is zero if the text is no time.
	if t.After(d.now.Add(maxClockSkew)) {
		return time.Time{}
	}
	return t.UTC()
}

// judgeRuns reports the problems of the CronJob with an id, which may be zero. It returns the time of the last success, of that CronJob or
// of a manual run. That is the start of a backup's Job while the Job exists, because the backup may lack all that was written since.
func (d *decision) judgeRuns(a activity, id core.ID, r Runs, manual, previous time.Time) time.Time {
	switch {
	case id.IsZero():
		return manual
	case r.CronJob == nil:
		d.reportDeleted(a, id)
		return latest(manual, previous)
	}

	spec := r.CronJob.Spec
	if ptr.Deref(spec.Suspend, false) {
		d.reportSuspended(a, id)
	}
	if r.MissingSecret != "" {
		d.reportStopped(a, "the Secret "+r.MissingSecret+" does not exist", step{text: "create that Secret in namespace " + r.CronJob.Namespace})
		d.recheckAt(d.now.Add(secretInterval))
	}

	if r.MissingAccount {
		d.reportStopped(a, "the ServiceAccount "+r.account()+" does not exist",
			step{text: "create that ServiceAccount in namespace " + r.CronJob.Namespace})
		d.recheckAt(d.now.Add(secretInterval))
	}

	unfinished := r.unfinished()
	for _, job := range unfinished {
		d.judgeSidecars(a, &job, r.Pods)
	}

	succeeded, completed := r.lastWith(batchv1.JobComplete)
	scheduled := latest(completed, ptr.Deref(r.CronJob.Status.LastSuccessfulTime, metav1.Time{}).Time)
	last := latest(scheduled, manual)
	if job, failed := r.lastWith(batchv1.JobFailed); job != nil && !failed.Before(last) {
		d.judgeSignIn(a, job, r)
		d.report(a.failed, "the last "+a.noun+" has failed",
			suggest("read its log: ", fmt.Sprintf("kubectl -n %s logs job/%s --all-containers --ignore-errors", r.CronJob.Namespace, job.Name)))
	}

	for _, job := range unfinished {
		d.judgeStart(a, &job, r.Pods)
	}

	since := last
	if scheduled.IsZero() {
		since = latest(manual, r.CronJob.CreationTimestamp.Time)
	}
	d.judgeTimetable(a, timetable{
		id: id, parser: cronJobParser, schedule: spec.Schedule, timeZone: ptr.Deref(spec.TimeZone, ""), since: since,
		running: len(unfinished) > 0,
	})

	if a == backingUp && succeeded != nil && succeeded.Status.StartTime != nil && !completed.Before(scheduled.Add(-completionLag)) {
		return latest(succeeded.Status.StartTime.Time, manual)
	}
	return last
}

// judgeStart reports an unfinished Job whose pod does not start. Kubernetes would wait for it until the Job's deadline.
func (d *decision) judgeStart(a activity, job *batchv1.Job, pods []corev1.Pod) {
	age := d.now.Sub(job.CreationTimestamp.Time)
	d.recheckAt(d.now.Add(max(age/2, minPodInterval)))
	report := func(cause string) {
		d.report(a.failed, fmt.Sprintf("a %s fails to start: the pod of Job %s %s", a.noun, job.Name, cause),
			suggest("read the events: ", "kubectl -n "+job.Namespace+" events --types=Warning"))
	}

	started := false
	for _, pod := range pods {
		if !metav1.IsControlledBy(&pod, job) {
			continue
		}
		for _, container := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
			if waiting := container.State.Waiting; waiting == nil {
				started = true
			} else if cause := obstacles[waiting.Reason]; cause != "" {
				report(cause)
			}
		}
	}
	if !started && age >= startGrace {
		report("is refused, or waits for a node or a volume")
	}
}

// lastWith returns the Job that was the last to get a condition, if any, and when it did.
func (r Runs) lastWith(condition batchv1.JobConditionType) (last *batchv1.Job, at time.Time) {
	for _, job := range r.Jobs {
		if c := Outcome(&job); c != nil && c.Type == condition && !c.LastTransitionTime.Time.Before(at) {
			last, at = &job, c.LastTransitionTime.Time
		}
	}
	return last, at
}

func (r Runs) unfinished() []batchv1.Job {
	return slices.DeleteFunc(slices.Clone(r.Jobs), func(job batchv1.Job) bool { return Outcome(&job) != nil })
}

// Outcome returns the condition Complete or Failed of a Job, or nil while it has neither.
func Outcome(job *batchv1.Job) *batchv1.JobCondition {
	for _, c := range job.Status.Conditions {
		if c.Status == corev1.ConditionTrue && (c.Type == batchv1.JobComplete || c.Type == batchv1.JobFailed) {
			return &c
		}
	}
	return nil
}
