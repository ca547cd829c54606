package backupstate

import (
	"cmp"
	"fmt"
	"strings"
	"time"
	_ "time/tzdata" // A schedule may name a time zone, and the server's image has none.

	"github.com/robfig/cron/v3"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

const (
	// A run is overdue when the next one is due, or at the latest after idleGrace. While one is running, it has runningGrace.
	idleGrace    = time.Hour
	runningGrace = 6 * time.Hour
	// maxClockSkew is how far the clock of a command may be ahead. A later time would hide all failures until then.
	maxClockSkew = 5 * time.Minute
)

// activity has the words and the reasons for backups or for proofs.
type activity struct{ noun, failed, overdue, stopped string }

var (
	backingUp = activity{"backup", radapp.ReasonBackupFailed, radapp.ReasonBackupOverdue, radapp.ReasonBackupStopped}
	proving   = activity{"verification of the backups", radapp.ReasonProofFailed, radapp.ReasonProofOverdue, radapp.ReasonProofStopped}
)

// decision is the state of one call of [Decide].
type decision struct {
	now     time.Time
	status  arm.BackupStatus
	recheck time.Time
	// rebuilt is as in [Objects].
	rebuilt bool
}

// Decide returns the status of a database's backups, which is zero if it has no backups and has not had a schedule. The previous status
// supplies what a deleted object has taken with it. Unless recheck is zero, the status may differ then, although no part has changed.
func Decide(o Objects, previous arm.BackupStatus, now time.Time) (status arm.BackupStatus, recheck time.Time) {
	d := &decision{now: now, rebuilt: o.Rebuilt, status: arm.BackupStatus{Scheduled: o.Parts.IsScheduled()}}
	if o.Parts.Cluster.IsZero() {
		d.judgeServer(o, previous)
	} else {
		d.judgeArchive(o.Parts, o.Archive, previous)
	}
	d.judgeRemoval(o.Parts, previous)
	d.keepPresentData(o, previous)
	d.locate(o, previous)
	return d.status, d.recheck
}

// judgeRemoval reports a schedule that the recipe no longer has. A later backup shows that the database has manual backups now.
func (d *decision) judgeRemoval(p Parts, previous arm.BackupStatus) {
	removed := removalTime(p, previous, d.now)
	if removed.IsZero() || d.status.LastBackup.After(removed) {
		return
	}

	d.status.ScheduleRemoved = removed
	d.report(radapp.ReasonBackupScheduleRemoved, "the schedule of backups was removed at "+removed.Format(time.RFC3339),
		step{text: "set the parameter backupSchedule again, in the Recipe or with radial recipe rollout; " +
			"if manual backups are enough, run radial backup create"})
}

// removalTime returns when a database was first seen without the schedule that it had, or zero.
func removalTime(p Parts, previous arm.BackupStatus, now time.Time) time.Time {
	switch {
	case p.IsScheduled(), !p.HasServer:
		return time.Time{}
	case previous.Scheduled:
		return now.UTC().Truncate(time.Second)
	}
	return previous.ScheduleRemoved
}

// Unreadable returns the status of a database whose objects cannot be read.
func Unreadable(p Parts, previous arm.BackupStatus, now time.Time) arm.BackupStatus {
	previous.ScheduleRemoved = removalTime(p, previous, now)
	if previous.Scheduled = p.IsScheduled(); previous.Scheduled || len(p.ObjectStores) > 0 {
		previous.Problem = arm.BackupProblem{
			Reason: radapp.ReasonBackupUnreadable, Message: "Radial cannot read the state of the backups from their cluster",
			NextStep: "check that the cluster is connected; the server's log has the error",
		}
	}
	return previous
}

// report sets the problem, unless an earlier and thus worse one is set.
func (d *decision) report(reason, message string, next step) {
	problem := arm.BackupProblem{Reason: reason, Message: message, NextStep: next.text, Command: next.command}
	d.status.Problem = cmp.Or(d.status.Problem, problem)
}

// step says what to do about a problem. command is empty if it has none that can be run as it is.
type step struct{ text, command string }

// suggest returns a step that ends with a command.
func suggest(introduction, command string) step { return step{introduction + command, command} }

func (d *decision) reportStopped(a activity, cause string, next step) {
	d.report(a.stopped, "no "+a.noun+" can run, because "+cause, next)
}

func (d *decision) reportDeleted(a activity, id core.ID) {
	if d.rebuilt {
		d.reportStopped(a, "the cluster is new, and the recipe has not run in it yet",
			step{text: "sync the chart, and then run radial backup restore --all (docs/operate/lost-cluster.md)"})
		return
	}
	d.reportStopped(a, describe(id)+" does not exist", suggest("create it again with ", "radial drift repair"))
}

func (d *decision) reportSuspended(a activity, id core.ID) {
	d.reportStopped(a, describe(id)+" is suspended", suggest("run ", kubectl("patch", id)+` --type merge -p '{"spec":{"suspend":false}}'`))
}

func (d *decision) recheckAt(t time.Time) {
	if d.recheck.IsZero() || t.Before(d.recheck) {
		d.recheck = t
	}
}

// timetable says when the runs of a CronJob or a ScheduledBackup are expected.
type timetable struct {
	id                 core.ID
	parser             cron.Parser
	schedule, timeZone string
	// since is the time of the last success, or else the beginning of the schedule.
	since   time.Time
	running bool
}

// next returns the time of the first run after another time. It is zero for an invalid schedule, and for a day that never comes.
func (t timetable) next(after time.Time) time.Time {
	schedule, err := t.parser.Parse("TZ=" + cmp.Or(t.timeZone, "UTC") + " " + t.schedule)
	if err != nil {
		return time.Time{}
	}
	return schedule.Next(after).UTC()
}

// judgeTimetable reports an overdue run, whatever has kept it from succeeding.
func (d *decision) judgeTimetable(a activity, t timetable) {
	due := t.next(t.since)
	if due.IsZero() {
		d.reportStopped(a, "the schedule of "+describe(t.id)+" never fires", step{text: "correct the schedule"})
		return
	}

	grace, state := idleGrace, "has not succeeded"
	if t.running {
		grace, state = runningGrace, "has not finished"
	}
	if deadline := due.Add(min(grace, t.next(due).Sub(due))); d.now.Before(deadline) {
		d.recheckAt(deadline)
		return
	}
	d.report(a.overdue, fmt.Sprintf("a %s is overdue: the one of %s %s", a.noun, due.Format(time.RFC3339), state),
		suggest("read the events: ", kubectl("describe", t.id)))
}

// latest returns the later of two times in UTC, in which statuses can be compared.
func latest(a, b time.Time) time.Time {
	if b.After(a) {
		return b.UTC()
	}
	return a.UTC()
}

func describe(id core.ID) string { return "the " + KindOf(id).Kind + " " + id.Name() }

func kubectl(verb string, id core.ID) string {
	return fmt.Sprintf("kubectl -n %s %s %s/%s", id.Scopes[0].Name, verb, strings.ToLower(KindOf(id).String()), id.Name())
}
