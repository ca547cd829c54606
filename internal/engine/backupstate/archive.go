package backupstate

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/robfig/cron/v3"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/cloudnativepg"
)

// AnnotationServiceAccount names the ServiceAccount whose IAM role reaches the bucket.
//
//radial:annotation on ObjectStores of the recipe for CloudNativePG; by the recipe
const AnnotationServiceAccount = "radapp.io/bucket-service-account"

// operatorParser reads the schedules of CloudNativePG, which begin with the second.
var operatorParser = cron.NewParser(cron.Second | cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.DowOptional | cron.Descriptor)

// Archive has the objects of a database of CloudNativePG.
type Archive struct {
	Cluster         *cluster
	ScheduledBackup *scheduledBackup
	// ObjectStore is the one to which the Cluster writes.
	ObjectStore *objectStore
}

type cluster struct {
	metav1.ObjectMeta `json:"metadata"`

	Spec struct {
		Plugins []struct {
			Name       string            `json:"name"`
			Enabled    *bool             `json:"enabled"`
			Parameters map[string]string `json:"parameters"`
		} `json:"plugins"`
	} `json:"spec"`
	Status struct {
		Conditions []metav1.Condition `json:"conditions"`
		// LastSuccessfulBackup covers only the methods that need no plugin.
		LastSuccessfulBackup string `json:"lastSuccessfulBackup"`
	} `json:"status"`
}

type scheduledBackup struct {
	metav1.ObjectMeta `json:"metadata"`

	Spec struct {
		Schedule string `json:"schedule"`
		Suspend  bool   `json:"suspend"`
		Method   string `json:"method"`
	} `json:"spec"`
}

type objectStore struct {
	metav1.ObjectMeta `json:"metadata"`

	Status struct {
		Folders map[string]recoveryWindow `json:"serverRecoveryWindow"`
	} `json:"status"`
}

type recoveryWindow struct {
	LastSuccess metav1.Time `json:"lastSuccessfulBackupTime"`
	LastFailure metav1.Time `json:"lastFailedBackupTime"`
}

// BucketOf returns the URL of the bucket of an ObjectStore, and the name of the Secret with its keys.
func BucketOf(store map[string]any) (url, secret string) {
	setting := func(path ...string) string {
		return core.StringAt(store, append([]string{"spec", "configuration"}, path...)...)
	}
	url = setting("endpointURL") + "/" + strings.TrimPrefix(setting("destinationPath"), "s3://")
	return url, setting("s3Credentials", "accessKeyId", "name")
}

// destination returns the ObjectStore and the folder of the cluster's archive. Both are empty if it has none.
func (c *cluster) destination() (store, folder string) {
	for _, plugin := range c.Spec.Plugins {
		if plugin.Name == cloudnativepg.BarmanPlugin && ptr.Deref(plugin.Enabled, true) {
			return plugin.Parameters["barmanObjectName"], cmp.Or(plugin.Parameters["serverName"], c.Name)
		}
	}
	return "", ""
}

// lastBackupCondition is false after a failure, but also while a backup runs.
const lastBackupCondition = "LastBackupSucceeded"

func (c *cluster) isBackingUp() bool {
	condition := meta.FindStatusCondition(c.Status.Conditions, lastBackupCondition)
	return condition != nil && condition.Reason == "BackupStarted"
}

func (c *cluster) hasFailedBackup() bool {
	return meta.IsStatusConditionFalse(c.Status.Conditions, lastBackupCondition) && !c.isBackingUp()
}

// credentials says what to check if the archive cannot be written. The plugin reports no cause but in its log.
func (a Archive) credentials() string {
	if a.ObjectStore == nil || a.ObjectStore.Annotations[AnnotationServiceAccount] == "" {
		return "the bucket and its Secret"
	}
	return fmt.Sprintf("that the IAM role of the ServiceAccount %s may use the bucket, and accepts the token of system:serviceaccount:%s:%s",
		a.ObjectStore.Annotations[AnnotationServiceAccount], a.Cluster.Namespace, a.Cluster.Name)
}

// judgeArchive decides the status of a database of CloudNativePG. Only the backups in its present folder count, because its log
// continues no others.
func (d *decision) judgeArchive(p Parts, a Archive, previous arm.BackupStatus) {
	if a.Cluster == nil {
		d.status.LastBackup = previous.LastBackup
		if p.IsScheduled() {
			d.reportDeleted(backingUp, p.Cluster)
		}
		return
	}

	var window recoveryWindow
	store, folder := a.Cluster.destination()
	switch {
	case store == "":
		window.LastSuccess.Time, _ = time.Parse(time.RFC3339, a.Cluster.Status.LastSuccessfulBackup) // It is empty without a backup.
	case a.ObjectStore == nil:
		window.LastSuccess.Time = previous.LastBackup
		d.reportDeleted(backingUp, core.KubernetesID("", a.Cluster.Namespace, objectStoreKind.Group, objectStoreKind.Kind, store))
	default:
		window = a.ObjectStore.Status.Folders[folder]
	}
	d.status.LastBackup = window.LastSuccess.UTC()

	if meta.IsStatusConditionFalse(a.Cluster.Status.Conditions, "ContinuousArchiving") {
		d.report(radapp.ReasonArchivingFailed, "archiving the write-ahead log fails, so no backup has the newest changes, and the disk fills",
			suggest("check "+a.credentials()+", and read the condition ContinuousArchiving: ", kubectl("describe", p.Cluster)))
	}
	if a.Cluster.hasFailedBackup() || window.LastFailure.After(window.LastSuccess.Time) {
		command := "kubectl -n " + a.Cluster.Namespace + " get backups.postgresql.cnpg.io"
		d.report(backingUp.failed, "the last backup has failed",
			step{"check " + a.credentials() + ", and read the error: " + command + "; then run radial backup create", command})
	}
	if store != "" && d.status.LastBackup.IsZero() {
		d.report(radapp.ReasonNoBaseBackup, "the archive has no base backup yet, so nothing can be recovered from it",
			suggest("unless a backup is running, run ", "radial backup create"))
	}
	if !p.ScheduledBackup.IsZero() {
		d.judgeScheduledBackup(p, a)
	}
}

func (d *decision) judgeScheduledBackup(p Parts, a Archive) {
	switch s := a.ScheduledBackup; {
	case s == nil:
		d.reportDeleted(backingUp, p.ScheduledBackup)
	case s.Spec.Suspend:
		d.reportSuspended(backingUp, p.ScheduledBackup)
	case s.Spec.Method == "plugin" && len(p.ObjectStores) > 0 && a.ObjectStore == nil:
		d.reportStopped(backingUp, describe(p.Cluster)+" no longer uses its archive", suggest("revert that change with ", "radial drift repair"))
	default:
		d.judgeTimetable(backingUp, timetable{
			id: p.ScheduledBackup, parser: operatorParser, schedule: s.Spec.Schedule,
			since: cmp.Or(d.status.LastBackup, s.CreationTimestamp.Time), running: a.Cluster.isBackingUp(),
		})
	}
}
