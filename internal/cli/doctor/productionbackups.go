package doctor

import (
	"context"
	"net/url"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/cloudnativepg"
	"github.com/radial-project/radial/internal/engine/backupstate"
	"github.com/radial-project/radial/internal/product"
	"github.com/radial-project/radial/internal/text/document"
)

const (
	scheduleBackups = "run radial backup setup for its environment, or set its parameters backupBucket and backupSchedule " +
		"(docs/guides/database-backups.md)"
	// addSchedule is for a database with a bucket, which radial backup setup may leave as it is.
	addSchedule = "set its parameter backupSchedule, in its Recipe or with radial recipe rollout (docs/guides/database-backups.md); " +
		"if it has one, radial why says what has stopped it"
	scheduleArchives = "run radial backup setup --include cloudnativepg for its environment, which restarts its servers " +
		"(docs/guides/database-backups.md)"
)

// destination is where a schedule writes: a bucket with the Secret of its keys, or a claim.
type destination struct{ bucket, secret, claim string }

// storeDestination reads the chart's CronJob.
func storeDestination(schedule *batchv1.CronJob) (d destination) {
	pod := schedule.Spec.JobTemplate.Spec.Template.Spec
	for _, arg := range pod.Containers[0].Args {
		if to, ok := strings.CutPrefix(arg, "--to="); ok && strings.Contains(to, "://") {
			d.bucket = to
		}
	}
	for _, v := range pod.Volumes {
		if v.Secret != nil {
			d.secret = v.Secret.SecretName
		} else if v.PersistentVolumeClaim != nil {
			d.claim = v.PersistentVolumeClaim.ClaimName
		}
	}
	return d
}

// activeSchedule returns a CronJob, or nil if it is missing or suspended.
func (e *examination) activeSchedule(ctx context.Context, namespace, name string) (*batchv1.CronJob, error) {
	schedule, err := e.kube.BatchV1().CronJobs(namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil || ptr.Deref(schedule.Spec.Suspend, false) {
		return nil, ignoreNotFound(err)
	}
	return schedule, nil
}

func (e *examination) checkStoreSchedule(ctx context.Context) error {
	const reason, configure = "StoreNotBackedUp", "set the chart values backup.schedule and backup.bucket (docs/operate/backup.md)"
	switch schedule, err := e.activeSchedule(ctx, e.layout.namespace, storeBackupName); {
	case err != nil:
		return err
	case schedule == nil:
		e.warn(reason, installationObject, "its database has no scheduled backups", configure)
	case storeDestination(schedule).claim == "radial-backups":
		e.warn(reason, installationObject, "the backups of its database are on a volume that is lost with the cluster", configure)
	case schedule.Status.LastSuccessfulTime == nil:
		e.warn(reason, installationObject, "no backup of its database has succeeded yet",
			"run kubectl -n "+schedule.Namespace+" create job first-backup --from=cronjob/radial-backup, and read that Job's log")
	}
	return nil
}

// eachBundledServer visits the backup settings of the bundled servers.
func (e *examination) eachBundledServer(ctx context.Context, visit func(server Object, settings *corev1.ConfigMap) error) error {
	list := func(ctx context.Context, o metav1.ListOptions) (*corev1.ConfigMapList, error) {
		o.LabelSelector = "app.kubernetes.io/managed-by=radial"
		return e.kube.CoreV1().ConfigMaps(e.Namespace).List(ctx, o)
	}
	return eachItem(ctx, list, func(o runtime.Object) error {
		settings := o.(*corev1.ConfigMap)
		if settings.Name != product.Backup.NameFor(settings.Data["server"]) {
			return nil
		}
		return visit(Object{Kind: "StatefulSet", Namespace: settings.Namespace, Name: settings.Data["server"]}, settings)
	})
}

// checkDatabases checks the volumes, the schedules and the proofs of bundled servers. Caches and brokers may hold nothing that lasts.
func (e *examination) checkDatabases(ctx context.Context) error {
	return e.eachBundledServer(ctx, func(server Object, settings *corev1.ConfigMap) error {
		p := product.Named(product.OfLabels(settings.Labels))
		if p.Cache || p.BacksUpOnlyDefinitions {
			return nil
		}

		set, err := e.kube.AppsV1().StatefulSets(server.Namespace).Get(ctx, server.Name, metav1.GetOptions{})
		if err != nil {
			return ignoreNotFound(err)
		}
		if len(set.Spec.VolumeClaimTemplates) == 0 {
			e.warn("NoVolumes", server, "it has no volume, and loses its data with its pod",
				"copy it into a new resource that sets the parameter storage (docs/guides/bundled-recipes.md#storage)")
		}

		switch schedule, err := e.activeSchedule(ctx, server.Namespace, settings.Name); {
		case err != nil:
			return err
		case settings.Data["bucket"] == "":
			e.warn("DatabaseNotBackedUp", server, "it has no scheduled backups in a bucket", scheduleBackups)
		case schedule == nil:
			e.warn("DatabaseNotBackedUp", server, "it has a bucket, but no scheduled backups", addSchedule)
		case p.Verifiable:
			return e.checkEverProved(ctx, server, settings)
		}
		return nil
	})
}

// checkArchives checks the CloudNativePG Clusters that Radial has created.
func (e *examination) checkArchives(ctx context.Context) error {
	return e.eachCustom(ctx, cloudnativepg.Resource, func(cluster Object, u *unstructured.Unstructured) {
		if u.GetAnnotations()[radapp.AnnotationOwner] != "" && cloudnativepg.Cluster(u.Object).ArchiveFolder() == "" {
			e.warn("DatabaseNotBackedUp", cluster, "it has no archive in a bucket", scheduleArchives)
		}
	})
}

func (e *examination) checkEverProved(ctx context.Context, server Object, settings *corev1.ConfigMap) error {
	objects, err := backupstate.Read(ctx, withoutSecrets{e.cluster}, backupstate.Parts{
		Settings: core.KubernetesID(core.LocalCluster, server.Namespace, "", "ConfigMap", settings.Name),
		Proofs:   core.KubernetesID(core.LocalCluster, server.Namespace, "batch", "CronJob", product.Verify.NameFor(server.Name)),
	})
	if err != nil {
		return err
	}

	if status, _ := backupstate.Decide(objects, arm.BackupStatus{}, e.clock.Now()); status.LastProof.IsZero() {
		e.warn("BackupNeverProved", server, "no backup of its present data has been verified",
			"run radial backup verify "+settings.Annotations[radapp.AnnotationOwner])
	}
	return nil
}

// checkStoreBucket warns of teams that may reach the store's backups. It compares keys only for the production checklist, because that
// reads Secrets.
func (e *examination) checkStoreBucket(ctx context.Context) error {
	schedule, err := e.activeSchedule(ctx, e.layout.namespace, storeBackupName)
	if schedule == nil {
		return err
	}
	store := storeDestination(schedule)
	if store.bucket == "" {
		return nil
	}

	const reason = "StoreBucketShared"
	const separate = "give Radial's database its own bucket and key, because its backups hold every team's records (docs/operate/backup.md)"
	storeKey := ""
	if e.Production {
		storeKey = e.accessKey(ctx, schedule.Namespace, store.secret)
	}
	return e.eachDestination(ctx, func(server Object, d destination) {
		if bucketOf(d.bucket) == bucketOf(store.bucket) {
			e.warn(reason, server, "its backups are in the same bucket as those of Radial's database", separate)
		} else if storeKey != "" && storeKey == e.accessKey(ctx, server.Namespace, d.secret) {
			e.warn(reason, server, "its backups use the same key as those of Radial's database", separate)
		}
	})
}

// eachDestination visits the buckets of the bundled servers and of CloudNativePG's archives.
func (e *examination) eachDestination(ctx context.Context, visit func(Object, destination)) error {
	err := e.eachBundledServer(ctx, func(server Object, settings *corev1.ConfigMap) error {
		visit(server, destination{bucket: settings.Data["bucket"], secret: settings.Data["bucketSecret"]})
		return nil
	})
	if err != nil {
		return err
	}

	return e.eachCustom(ctx, cloudnativepg.ObjectStores, func(archive Object, u *unstructured.Unstructured) {
		bucket, secret := backupstate.BucketOf(u.Object)
		visit(archive, destination{bucket: bucket, secret: secret})
	})
}

// eachCustom visits the objects of a kind that the cluster may not have.
func (e *examination) eachCustom(ctx context.Context, r schema.GroupVersionResource, visit func(Object, *unstructured.Unstructured)) error {
	return ignoreNotFound(eachItem(ctx, e.dynamic.Resource(r).Namespace(e.Namespace).List, func(o runtime.Object) error {
		u := o.(*unstructured.Unstructured)
		visit(Object{Kind: u.GetKind(), Namespace: u.GetNamespace(), Name: u.GetName()}, u)
		return nil
	}))
}

// bucketOf returns the host and the bucket of an address, without its prefix.
func bucketOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return address
	}
	name, _, _ := strings.Cut(strings.TrimPrefix(u.Path, "/"), "/")
	return strings.ToLower(strings.TrimSuffix(u.Host, ":443")) + "/" + name
}

// accessKey returns the name of the key in a bucket's Secret, or "" if it has none.
func (e *examination) accessKey(ctx context.Context, namespace, name string) string {
	if name == "" {
		return ""
	}
	secret, err := e.kube.CoreV1().Secrets(namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		e.recordError("keys of buckets", ignoreNotFound(err))
		return ""
	}
	account, err := document.Line(secret.Data["accountName"])
	e.recordError("keys of buckets", err)
	return strings.TrimSpace(account)
}
