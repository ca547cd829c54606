package inspect

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/view/graph"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/backupstate"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/product"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// maxServerPods limits the pods of a database whose disks are read.
const maxServerPods = 16

var (
	claimKind = schema.GroupKind{Kind: "PersistentVolumeClaim"}
	// versionTag matches a version at the start of a tag, but not the hash of a commit.
	versionTag = lazyregexp.New(`^v?(\d+(?:\.\d+)*)(?:$|[-_@])`)
)

// identify returns the product and the version of an image, or else only the product that the recipe declares or that of the type.
func identify(resourceType, declared, image string) (title, version string) {
	repository, tag, _ := strings.Cut(path.Base(image), ":")
	title = product.OfImage(repository).Title
	if m := versionTag().FindStringSubmatch(tag); m != nil && title != "" {
		return title, m[1]
	}
	return cmp.Or(product.Named(declared).Title, product.OfType(resourceType).Title), ""
}

// Database describes a resource to any of its readers. The result is empty unless the resource's type is that of a known product, or
// its recipe runs a server that Radial can back up.
func (s *Service) Database(ctx context.Context, id core.ID) (d arm.Database, _ error) {
	stored, _, err := s.Store.Get(ctx, id)
	if err != nil {
		return d, err
	}
	outputs, err := s.Store.Outputs(ctx, id)
	if err != nil || !isDatabase(id, outputs) {
		return d, err
	}

	status, err := resource.ReadStatus(stored)
	if err != nil {
		return d, err
	}
	retention, err := s.RetentionOf(ctx, stored)
	if err != nil {
		return d, err
	}
	d.LastRotation, d.KeptBecause = status.LastRotation, retention.Reason
	if stored.State == core.StateSucceeded && status.Recipe == nil && !slices.ContainsFunc(outputs, resource.IsManaged) {
		d.KeptBecause = "Radial has not created the server"
	}
	if d.KeptBecause == "" && slices.ContainsFunc(outputs, staysOnSharedServer) {
		d.KeptBecause = "the recipe of its shared server does not set deleteData"
	}
	if err := s.addClients(ctx, &d, stored); err != nil {
		return d, err
	}

	if err := s.addServers(ctx, &d, s.holderOfPods(ctx, stored)); err != nil {
		d.Skipped = append(d.Skipped, core.AsError(err).Message)
	}
	d.Product, d.Version = identify(id.Type(), cmp.Or(status.Recipe, &recipe.Definition{}).Product, d.Image)
	d.Product = cmp.Or(d.Product, path.Base(id.Type()))
	return d, nil
}

// holderOfPods returns the workload that serves an adopted database, if the caller may read it, and otherwise the database.
func (s *Service) holderOfPods(ctx context.Context, database core.Resource) core.ID {
	connections := graph.URLConnections(database.Properties)
	if !resource.IsExisting(database) || len(connections) != 1 || connections[0].Namespace != "" {
		return database.ID
	}

	server, _, err := s.Store.Get(ctx, database.ID.Scope().Resource("Applications.Core/containers", connections[0].Host))
	if err != nil {
		return database.ID
	}
	if !auth.Viewer(ctx)(server.ID) || server.Owner.ClusterNamespace() != database.Owner.ClusterNamespace() {
		return database.ID
	}
	return server.ID
}

func staysOnSharedServer(o core.Output) bool {
	return dataloss.KindOf(o.ID, o.LocalID) == dataloss.SharedDatabase && !dataloss.DestroysOutside(o.ID, o.LocalID)
}

func isDatabase(id core.ID, outputs []core.Output) bool {
	var ids []core.ID
	for _, o := range outputs {
		ids = append(ids, o.ID)
	}
	return product.OfType(id.Type()).Title != "" || len(backupstate.Find(ids).IDs()) > 0
}

func (s *Service) addClients(ctx context.Context, d *arm.Database, database core.Resource) error {
	users, err := s.Store.Dependents(ctx, store.DependentsQuery{Of: database.ID, Limit: maxObjects})
	if err != nil {
		return err
	}
	if users.Count > len(users.IDs) {
		d.Skipped = append(d.Skipped, "some clients, because there are too many")
	}

	visible, caller := auth.Viewer(ctx), auth.From(ctx)
	for _, user := range users.IDs {
		stored, _, err := s.Store.Get(ctx, user)
		if core.IsCode(err, core.CodeNotFound) {
			continue
		} else if err != nil {
			return err
		}

		if !visible(user) {
			if !auth.IsSharedWith(database, auth.OriginOf(stored).Namespace) && !caller.ReadsGraph(ctx) {
				d.HiddenClients++
				continue
			}
			stored.Owner.UID = "" // The caller may see only names.
		}

		client := arm.DatabaseClient{ID: stored.ID.String()}
		if !stored.Owner.IsZero() {
			client.Owner = (*arm.Owner)(&stored.Owner)
		}
		d.Clients = append(d.Clients, client)
	}
	return nil
}

// addServers adds the image and the disks of a resource's pods, apart from those of its Jobs.
func (s *Service) addServers(ctx context.Context, d *arm.Database, id core.ID) error {
	list, err := s.List(ctx, id)
	if err != nil {
		return err
	}
	d.Skipped = append(d.Skipped, list.Skipped...)

	pods := slices.DeleteFunc(slices.Clone(list.Objects), func(o arm.ClusterObject) bool {
		if o.Pod == nil || o.Pod.Phase == string(corev1.PodSucceeded) || o.Pod.Phase == string(corev1.PodFailed) {
			return true
		}
		owner, _ := core.ParseID(o.Pod.Workload) // List has formatted it.
		return owner.APIGroup() == "batch"
	})

	// A server that is scaled to zero still has its version and its disks, also while a proxy or an exporter runs beside it.
	idle := slices.DeleteFunc(list.Objects, func(o arm.ClusterObject) bool {
		mayServe := o.Kind == workload.StatefulSet.Name || (o.Kind == workload.Deployment.Name && len(pods) == 0)
		return !mayServe || slices.ContainsFunc(pods, func(pod arm.ClusterObject) bool { return pod.Pod.Workload == o.ID })
	})
	for i, o := range slices.Concat(idle, pods) {
		if i == maxServerPods {
			return core.Errorf(core.CodeTooLarge, "the disks of the pods after the first %d", maxServerPods)
		}
		if err := s.addServer(ctx, d, o); err != nil {
			return err
		}
	}
	return nil
}

func (s *Service) addServer(ctx context.Context, d *arm.Database, o arm.ClusterObject) error {
	cluster, err := s.Connect(ctx, o.Cluster)
	if err != nil {
		return err
	}
	id, _ := core.ParseID(o.ID) // List has formatted it.
	live, err := cluster.Inspect(ctx, schema.GroupKind{Group: id.APIGroup(), Kind: o.Kind}, o.Namespace, o.Name)
	if err != nil {
		return err
	}
	w := workload.Of(live)
	if string(live.GetUID()) != o.UID || (w != nil && !w.Stopped()) {
		return nil
	}

	image, disks := serverOf(firstPodOf(live))
	if d.Image == "" || (len(d.Disks) == 0 && len(disks) > 0) { // A pod without a disk may be a proxy.
		d.Image = image
	}
	for _, disk := range disks {
		claim, err := cluster.Inspect(ctx, claimKind, disk.Namespace, disk.Claim)
		if w != nil && core.IsCode(err, core.CodeNotFound) { // A StatefulSet may delete its claims with its pods.
			d.Skipped = append(d.Skipped, "its disk, because PVC "+disk.Claim+" does not exist: see radial recovery list before you start it")
			continue
		}
		if err != nil {
			return err
		}
		disk.Bytes = decode[corev1.PersistentVolumeClaim](claim).Status.Capacity.Storage().Value()
		d.Disks = append(d.Disks, disk)
	}
	return nil
}

// firstPodOf returns a pod, or the first one that a workload would have, without a name.
func firstPodOf(live *unstructured.Unstructured) *corev1.Pod {
	w := workload.Of(live)
	if w == nil {
		return decode[corev1.Pod](live)
	}

	pod := &corev1.Pod{Spec: w.Template().Spec}
	pod.Namespace, pod.Labels = live.GetNamespace(), w.Template().Labels
	if w.Kind == workload.StatefulSet {
		for _, claim := range decode[appsv1.StatefulSet](live).Spec.VolumeClaimTemplates {
			source := &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim.Name + "-" + live.GetName() + "-0"}
			volume := corev1.Volume{Name: claim.Name, VolumeSource: corev1.VolumeSource{PersistentVolumeClaim: source}}
			pod.Spec.Volumes = append(pod.Spec.Volumes, volume)
		}
	}
	return pod
}

// serverOf returns the image and the disks of the first container that mounts a claim, or else the image of the first container. The
// one with the product's name counts as the first.
func serverOf(pod *corev1.Pod) (image string, disks []arm.Disk) {
	isSidecar := func(c corev1.Container) bool { return c.Name != product.OfLabels(pod.Labels) }
	named := slices.DeleteFunc(slices.Clone(pod.Spec.Containers), isSidecar)
	for _, c := range slices.Concat(named, pod.Spec.Containers) {
		for _, v := range pod.Spec.Volumes {
			i := slices.IndexFunc(c.VolumeMounts, func(m corev1.VolumeMount) bool { return m.Name == v.Name })
			if i >= 0 && v.PersistentVolumeClaim != nil {
				disks = append(disks, arm.Disk{
					Namespace: pod.Namespace, Claim: v.PersistentVolumeClaim.ClaimName,
					Pod: pod.Name, PodUID: string(pod.UID), Container: c.Name, MountPath: c.VolumeMounts[i].MountPath,
				})
			}
		}
		if len(disks) > 0 {
			return c.Image, disks
		}
		image = cmp.Or(image, c.Image)
	}
	return image, nil
}
