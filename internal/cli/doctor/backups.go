package doctor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/backupstate"
	"github.com/radial-project/radial/internal/engine/diagnose"
)

const (
	// storeBackupName names the chart's CronJob and its ConfigMap.
	storeBackupName = "radial-backup"
	// maxBackupNotes limits the databases without a problem whose last backups are named.
	maxBackupNotes = 10
)

// scheduleDependency names the CronJobs of a resource, on which only its backups depend.
func scheduleDependency(id string) dependency { return sourceDependency(arm.SourceBackups, id) }

// checkBackups notes the last backups of the databases that have no problem. The server lists the others among its findings, and the
// Recipes speak for the resources of which it has said nothing.
func (e *examination) checkBackups(ctx context.Context) (err error) {
	var listed []arm.ResourceBackups
	if e.serverUsable {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		listed, err = e.api.BackupStatuses(ctx)
	}

	var notes []string
	for _, b := range listed {
		isCovered := b.Owner == nil || e.Namespace == "" || e.Namespace == b.Owner.Namespace
		if isCovered && !b.Status.HasProblem() {
			notes = append(notes, fmt.Sprintf("%s in group %s: %s", ui.NameFromID(b.ResourceID), ui.GroupFromID(b.ResourceID), b.Status.Summary()))
		}
	}

	for _, r := range e.recipes {
		c := meta.FindStatusCondition(r.Status.Conditions, radapp.ConditionBackedUp)
		object := Object{Kind: "Recipe", Namespace: r.Namespace, Name: r.Name}
		switch {
		case c == nil:
		case slices.ContainsFunc(listed, func(b arm.ResourceBackups) bool { return strings.EqualFold(b.ResourceID, r.Status.Resource) }):
		case c.Status == metav1.ConditionFalse:
			e.add(Finding{Severity: Warning, Reason: c.Reason, Object: object, Cause: c.Message, NextStep: "do what the message says",
				needs: []dependency{scheduleDependency(r.Status.Resource)}})
		default:
			notes = append(notes, diagnose.Clean(object.String()+": "+c.Message))
		}
	}

	if more := len(notes) - maxBackupNotes; more > 0 {
		notes = append(notes[:maxBackupNotes], fmt.Sprintf("the backups of %d more databases have no problem", more))
	}
	e.report.Notes = append(e.report.Notes, notes...)
	e.noteRemovedSchedules(listed)
	return err
}

// stepForLostRecipe returns the next step for backups that have stopped because the examined cluster lacks their Recipe, and otherwise "".
func (e *examination) stepForLostRecipe(f arm.Finding) string {
	owner := f.Subject.Owner
	belongsHere := owner.Kind == "Recipe" && owner.Cluster == cmp.Or(e.member, core.LocalCluster)
	exists := slices.ContainsFunc(e.recipes, func(r *radapp.Recipe) bool { return r.Namespace == owner.Namespace && r.Name == owner.Name })
	if f.Reason != radapp.ReasonBackupStopped || !belongsHere || !e.hasListedRecipes || exists {
		return ""
	}
	return "apply the Recipe, which was not found in this cluster; if you no longer need the database, run radial resource delete " +
		f.Subject.ID
}

// noteRemovedSchedules names the other namespaces in which a database has lost its schedule. A registration can cause that, and its author
// does not work in those namespaces.
func (e *examination) noteRemovedSchedules(listed []arm.ResourceBackups) {
	var namespaces []string
	for _, b := range listed {
		isElsewhere := b.Owner != nil && e.Namespace != "" && e.Namespace != b.Owner.Namespace
		if isElsewhere && !b.Status.ScheduleRemoved.IsZero() {
			namespaces = append(namespaces, b.Owner.Namespace)
		}
	}
	if len(namespaces) == 0 {
		return
	}

	slices.Sort(namespaces)
	names := core.Truncate(strings.Join(slices.Compact(namespaces), ", "), 500)
	e.report.Notes = append(e.report.Notes,
		diagnose.Clean("a schedule of backups has been removed in other namespaces ("+names+"): run radial doctor -A"))
}

// checkStoreBackups reports the state of the backups that the chart has scheduled for Radial's own store.
func (e *examination) checkStoreBackups(ctx context.Context) error {
	namespace := e.layout.namespace
	schedule := Object{Kind: "CronJob", Namespace: namespace, Name: storeBackupName}
	objects, err := backupstate.Read(ctx, withoutSecrets{e.cluster}, backupstate.Parts{
		Settings: core.KubernetesID(core.LocalCluster, namespace, "", "ConfigMap", storeBackupName),
		Backups:  core.KubernetesID(core.LocalCluster, namespace, "batch", "CronJob", storeBackupName),
	})
	if err != nil || (objects.Settings == nil && objects.Backups.CronJob == nil) {
		return err
	}

	// Unlike those of a database, these Jobs need their ServiceAccount also with keys.
	if cronJob := objects.Backups.CronJob; cronJob != nil {
		account := cmp.Or(cronJob.Spec.JobTemplate.Spec.Template.Spec.ServiceAccountName, "default")
		if _, err := e.kube.CoreV1().ServiceAccounts(namespace).Get(ctx, account, metav1.GetOptions{}); apierrors.IsNotFound(err) {
			e.warn(radapp.ReasonBackupStopped, schedule,
				"it backs up Radial's database, and no backup can run, because the ServiceAccount "+account+" does not exist", e.layout.reinstall())
			return nil
		} else if err != nil {
			return err
		}
	}

	status, _ := backupstate.Decide(objects, arm.BackupStatus{}, e.clock.Now())
	if !status.HasProblem() {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.report.Notes = append(e.report.Notes, "Radial's database: "+status.Summary())
		return nil
	}

	f := Finding{Severity: Warning, Reason: status.Problem.Reason, Object: schedule,
		Cause: "it backs up Radial's database, and " + status.Summary(), NextStep: status.Problem.NextStep}
	switch cronJob := objects.Backups.CronJob; {
	case cronJob == nil:
		f.NextStep = e.layout.reinstall()
	case cronJob.Spec.Suspend != nil && *cronJob.Spec.Suspend:
		f.NextStep = "unless the chart is in maintenance, " + f.NextStep
	}
	e.add(f)
	return nil
}

// withoutSecrets keeps the promise that no check asks for a Secret. A missing one shows when a pod needs it.
type withoutSecrets struct{ diagnose.Cluster }

// LacksSecret implements [backupstate.Reader].
func (withoutSecrets) LacksSecret(context.Context, string, string) bool { return false }
