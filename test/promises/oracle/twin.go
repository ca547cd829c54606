package oracle

import (
	"fmt"
	"slices"
	"strings"
)

// CrashingImage begins the name of an image whose pods never become ready.
const CrashingImage = "crash"

// Version is what a pod or a pod template runs.
type Version struct {
	// Restart is the mark of the last kubectl rollout restart.
	Image, Restart string
	// Size and Password are the values of the variables of two connections. They are empty if a container would not get them.
	// Later passwords sort after earlier ones.
	Size, Password string
}

// Crashes reports whether the version's pods never become ready.
func (v Version) Crashes() bool { return strings.HasPrefix(v.Image, CrashingImage) }

// sameCode reports whether two versions differ at most in their connection data.
func (v Version) sameCode(other Version) bool {
	return v.Image == other.Image && v.Restart == other.Restart
}

// Pod is a pod of the application or of its migration.
type Pod struct {
	Version
	Ready bool
	// Migration is the number of the step whose release has the pod as its hook. It is 0 for a pod of the application.
	Migration int
}

// Side is the state of one of the two installations of a chart: that with Radial, or its twin with a hand-made Secret.
type Side struct {
	// Template and Replicas are in the spec of the Deployment or StatefulSet, and Available is the count in its status.
	Template            Version
	Replicas, Available int
	// Held is set if the Deployment has the marker of a hold, and Misspelt if it names a Recipe that does not exist.
	Held, Misspelt bool
	// Labeled is set if it has the emergency label, and ScheduleStopped if the chart has a CronJob that would start no connected Job.
	Labeled, ScheduleStopped bool
	// Busy is set if Kubernetes has not processed the Deployment's spec, or has not counted its pods.
	Busy bool
	// Pods are the application's pods. Started has every pod that has ever been created, in order, also those of migrations.
	Pods, Started []Pod

	// Requested is the size in the database's Recipe, and Provisioned is set if that Recipe is Ready with it.
	Requested   string
	Provisioned bool
	// Declared is the size in the last release. After a failed one, Helm 3 may not write it to the Recipe.
	Declared string
	// Database identifies what the recipe has created. A replacement has another identity.
	Database string
	// Volume is the one with the data of the database.
	Volume string
}

// Ready returns the number of the application's ready pods.
func (s Side) Ready() int { return count(s.Pods, func(p Pod) bool { return p.Ready }) }

// Migrations returns how often the migration of a step has started.
func (s Side) Migrations(step int) int {
	return count(s.Started, func(p Pod) bool { return p.Migration == step })
}

// RolledOut reports whether the rollout of the template has come as far as its image allows.
func (s Side) RolledOut() bool {
	current := func(p Pod) bool { return p.sameCode(s.Template) }
	if s.Template.Crashes() && s.Replicas > 0 {
		return slices.ContainsFunc(s.Pods, current)
	}

	return len(s.Pods) == s.Replicas && count(s.Pods, current) == s.Replicas && s.Ready() == s.Replicas
}

func count(pods []Pod, matches func(Pod) bool) (n int) {
	for _, p := range pods {
		if matches(p) {
			n++
		}
	}
	return n
}

// Day judges the promise [BadDays] over one history. It decides what may wait from what the team has written and from which programs
// run, and never from the reasons that Radial reports. For each step, call Wrote, then Check until it finds nothing, and then Rest.
type Day struct {
	ServerDown, ControllerDown bool
	// Password is the one that the team has set last.
	Password string
	// Abandoned has the steps whose releases have ended before their migrations started.
	Abandoned []int

	// last is the side with Radial at the last rest, and delivered has the newest size that has existed.
	last      Side
	delivered Version
	// misspelt, awaitsData and awaitsController are the reasons for which the current template may wait.
	misspelt, awaitsData, awaitsController bool
	// bypassed is set from the manual's step for a stopped controller until the controller is back.
	bypassed bool
	// available has the images that have served since the controller started.
	available []string
	// coupled has an image and the size that one release has introduced together.
	coupled Version
	// healthy is set if the last version that has rolled out does not crash.
	healthy bool
	// diverged is set if the twin may have ready pods of a version that was allowed to wait.
	diverged bool
}

// refused reports whether no database of a size can be made: the type's schema rejects XL, and the recipe fails for XS.
func refused(size string) bool { return size == "XL" || size == "XS" }

func (d *Day) running() bool { return !d.ServerDown && !d.ControllerDown }

// Missing reports whether the connection data for a size does not exist, and cannot come now.
func (d *Day) Missing(size string) bool {
	return refused(size) || (size != d.delivered.Size && !d.running())
}

// Excuse returns the exception by which the current template may wait, or an empty one.
func (d *Day) Excuse() Exception {
	switch {
	case d.misspelt, d.awaitsData:
		return MissingData
	case d.awaitsController:
		return NoController
	}
	return ""
}

// ExcuseAfter returns what Excuse would return after Wrote.
func (d *Day) ExcuseAfter(now Side) Exception {
	after := *d
	after.Wrote(now)
	return after.Excuse()
}

// ExcuseForUndo returns the exception by which kubectl rollout undo may be refused, or an empty one.
func (d *Day) ExcuseForUndo() Exception {
	if d.Excuse() == MissingData && !d.ControllerDown {
		return NoUndo
	}
	return ""
}

// Wrote takes note of the template and the Recipe after a step.
func (d *Day) Wrote(now Side) {
	waited := d.Excuse() != ""
	newTemplate := !now.Template.sameCode(d.last.Template)
	unwritten := now.Declared != d.last.Declared && now.Declared != now.Requested && now.Declared != d.delivered.Size
	newRecipe := now.Requested != d.last.Requested || unwritten

	if newTemplate || newRecipe {
		d.awaitsData = newRecipe && (newTemplate || waited)
		d.coupled = Version{}
	}
	rollsBack := newTemplate && slices.Contains(d.available, now.Template.Image)
	d.awaitsData = d.awaitsData && d.Missing(now.Requested) && !rollsBack

	ranBefore := slices.ContainsFunc(d.last.Started, func(p Pod) bool { return p.Migration == 0 && p.Image == now.Template.Image })
	if newTemplate && newRecipe && !ranBefore {
		d.coupled = Version{Image: now.Template.Image, Size: now.Requested}
	}

	d.misspelt = now.Misspelt
	d.awaitsController = d.ControllerDown && (newTemplate || waited)
	if !d.Missing(now.Requested) {
		d.delivered.Size = now.Requested
	}

	d.bypassed = d.bypassed && d.ControllerDown
	if d.bypassed {
		d.Bypassed()
	}
}

// Bypassed takes note that the team has taken the manual's step for a stopped controller, after which nothing waits.
func (d *Day) Bypassed() {
	d.bypassed = true
	d.misspelt = false
	d.awaitsData = false
	d.awaitsController = false
	d.coupled = Version{}
}

// Uninstalled takes note that the tool has uninstalled the release by itself. The database may be made again, but on its volume.
func (d *Day) Uninstalled() { d.last.Database = "" }

// Rest takes note of a state that Check has accepted.
func (d *Day) Rest(radial Side) {
	d.last = radial
	if d.ControllerDown {
		d.available = nil
	} else if radial.Ready() > 0 && radial.RolledOut() && !radial.Template.Crashes() {
		d.available = append(d.available, radial.Template.Image)
	}

	if d.Excuse() != "" {
		d.diverged = d.diverged || !d.healthy || radial.Template.Crashes()
		return
	}

	d.healthy = !radial.Template.Crashes()
	d.diverged = d.diverged && !d.healthy
}

type violations []Violation

func (v *violations) add(promise Promise, format string, args ...any) {
	*v = append(*v, Violation{Promise: promise, Text: fmt.Sprintf(format, args...)})
}

// Check compares the two sides at rest. succeeded says that the step was a release that has waited and reported success with Radial.
func (d *Day) Check(radial, twin Side, succeeded bool) []Violation {
	found := append(d.checkStarts(radial, twin), d.CheckStatus(radial)...)

	if d.last.Database != "" && radial.Database != d.last.Database {
		found.add(Data, "the database was deleted")
	}
	if d.last.Volume != "" && radial.Volume != d.last.Volume {
		found.add(Data, "the database is no longer on the volume that it began with")
	}
	if d.running() && !refused(radial.Requested) && !radial.Provisioned {
		found.add(BadDays, "the Recipe is not Ready")
	}

	if radial.ScheduleStopped && !d.ControllerDown {
		found.add(BadDays, "the CronJob has lost its schedule")
	}
	if radial.Labeled && !d.ControllerDown && !radial.Template.sameCode(d.last.Template) {
		found.add(BadDays, "the emergency label outlasts a change, so the next one would not be held")
	}

	serves := radial.RolledOut() && !radial.Template.Crashes()
	if succeeded && radial.Replicas > 0 && !serves {
		found.add(Truth, "the release has succeeded, but its pods are not ready")
	}

	compares := d.healthy
	if d.Excuse() == "" {
		found = append(found, d.checkRollout(radial)...)
		compares = !d.diverged
	}
	if compares && radial.Ready() < min(twin.Ready(), twin.Replicas) {
		found.add(BadDays, "%d pods are ready, and the twin has %d", radial.Ready(), twin.Ready())
	}
	return found
}

// CheckStatus compares the Deployment's count with its pods.
func (d *Day) CheckStatus(radial Side) []Violation {
	var found violations
	unattended := d.ControllerDown && d.Excuse() != ""
	if !unattended && radial.Available != radial.Ready() {
		found.add(Truth, "the Deployment reports %d available pods, but %d are ready", radial.Available, radial.Ready())
	}
	return found
}

// checkRollout judges a template that has no reason to wait.
func (d *Day) checkRollout(radial Side) (found violations) {
	held := radial.Held && !d.ControllerDown
	if held || !radial.RolledOut() {
		found.add(BadDays, "%s does not roll out, although its connection data exists", radial.Template.Image)
		return found
	}
	if d.ControllerDown {
		return nil
	}

	want := Version{Size: d.delivered.Size, Password: d.Password}
	if got := radial.Template; got.Size != want.Size || got.Password < want.Password {
		found.add(BadDays, "the template has %s and %s instead of the newest connection data, %s and %s",
			got.Size, got.Password, want.Size, want.Password)
	}

	outdated := slices.ContainsFunc(radial.Pods, func(p Pod) bool { return p.Version != radial.Template })
	if outdated && !radial.Template.Crashes() {
		found.add(BadDays, "a pod has other connection data than its template")
	}
	return found
}

// checkStarts judges the pods that were created since the last rest.
func (d *Day) checkStarts(radial, twin Side) (found violations) {
	for _, p := range radial.Started[len(d.last.Started):] {
		migrates := p.Migration != 0
		connected := p.Size != "" && (migrates || p.Password != "")

		switch {
		case !connected:
			found.add(BadDays, "a pod of %s has started without its variables", p.Image)
		case !migrates && p.Image == d.coupled.Image && p.Size != d.coupled.Size:
			found.add(BadDays, "%s has started with the size %s, but its release asks for %s", p.Image, p.Size, d.coupled.Size)
		case migrates && slices.Contains(d.Abandoned, p.Migration):
			found.add(BadDays, "the migration of step %d has started after its release ended", p.Migration)
		case migrates && radial.Migrations(p.Migration) > twin.Migrations(p.Migration):
			found.add(BadDays, "the migration of step %d has run more often than the twin's", p.Migration)
		}
	}
	return found
}
