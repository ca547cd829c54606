package recovery

import (
	"context"
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	quantity "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/platform/listwatch"
	"github.com/radial-project/radial/internal/platform/reclaim"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// pausedKey holds the scale of a workload whose pods an undeletion has stopped, until it starts them again.
//
//radial:annotation on StatefulSets and Deployments; by the server
const pausedKey = "radapp.io/recovery-paused"

// scale holds the fields of a workload that a pause changes.
type scale struct {
	Replicas   int64  `json:"replicas"`
	WhenScaled string `json:"whenScaled,omitempty"`
}

// scaleOf returns the scale of a workload. For a workload that this package has paused, it returns the scale from before the pause, which
// an annotation records.
func scaleOf(w object) (s scale) {
	if json.Unmarshal([]byte(w.GetAnnotations()[pausedKey]), &s) != nil {
		s.Replicas, _, _ = unstructured.NestedInt64(w.Object, "spec", "replicas")
		s.WhenScaled = core.StringAt(w.Object, "spec", "persistentVolumeClaimRetentionPolicy", "whenScaled")
	}
	return s
}

// rescale sets the scale of a workload and its annotation. A nil annotation is removed.
func (c *cluster) rescale(ctx context.Context, w *object, to scale, annotation any) (err error) {
	spec := map[string]any{"replicas": to.Replicas}
	if to.WhenScaled != "" {
		spec["persistentVolumeClaimRetentionPolicy"] = map[string]any{"whenScaled": to.WhenScaled}
	}
	metadata := map[string]any{"uid": w.GetUID(), "annotations": map[string]any{pausedKey: annotation}}
	return c.failed(c.patch(ctx, w, map[string]any{"metadata": metadata, "spec": spec}), "scale %s", w.ref)
}

func (c *cluster) patch(ctx context.Context, o *object, patch map[string]any) error {
	raw, err := json.Marshal(patch)
	if err != nil {
		return err
	}
	u, err := c.in(o.Namespace, o.resource).
		Patch(ctx, o.Name, types.MergePatchType, raw, metav1.PatchOptions{FieldManager: reclaim.FieldManager})
	if err == nil {
		o.Unstructured = u
	}
	return err
}

// disown gives up the fields that this package has written, so that they do not conflict with the next run. It keeps one annotation,
// because Kubernetes invents a manager for all fields of an object that has none.
func (c *cluster) disown(ctx context.Context, o *object) error {
	const kept = `{"f:metadata":{"f:annotations":{"f:` + radapp.AnnotationRecovered + `":{}}}}`
	return c.failed(retry.RetryOnConflict(retry.DefaultRetry, func() error {
		managers := o.GetManagedFields()
		i := slices.IndexFunc(managers, func(m metav1.ManagedFieldsEntry) bool { return m.Manager == reclaim.FieldManager })
		if i < 0 {
			return nil
		}
		if o.GetAnnotations()[radapp.AnnotationRecovered] == "" && len(managers) > 1 {
			managers = slices.Delete(managers, i, i+1)
		} else if err := json.Unmarshal([]byte(kept), managers[i].FieldsV1); err != nil {
			return err
		}
		err := c.patch(ctx, o, map[string]any{"metadata": map[string]any{"resourceVersion": o.GetResourceVersion(), "managedFields": managers}})
		if apierrors.IsConflict(err) {
			if u, err := c.in(o.Namespace, o.resource).Get(ctx, o.Name, metav1.GetOptions{}); err == nil {
				o.Unstructured = u
			}
		}
		return err
	}), "hand %s %s over to its owner", o.resource.Resource, o.ref)
}

// displace stops the workloads that use claims, and deletes those claims.
func (r *run) displace(ctx context.Context, claims []liveClaim) error {
	for i, w := range r.survey.workloads {
		if !slices.ContainsFunc(claims, w.mounts) {
			continue
		}
		before, stopped := scaleOf(w), scale{}
		if before.WhenScaled != "" {
			stopped.WhenScaled = "Retain" // Its other claims stay.
		}
		saved, _ := json.Marshal(before) // A scale always encodes.
		r.job.Log("stopping the pods of " + w.ref.String())
		if err := r.clusters.open[w.Cluster].rescale(ctx, &r.survey.workloads[i], stopped, string(saved)); err != nil {
			return err
		}
	}

	return r.removeDisplaced(ctx, claims)
}

// awaitDeletion waits until a claim that is being deleted is gone.
func (c *cluster) awaitDeletion(ctx context.Context, at ref) error {
	claims := c.in(at.Namespace, claimResource)
	u, err := claims.Get(ctx, at.Name, metav1.GetOptions{})
	if err == nil {
		err = listwatch.Until(ctx, claims, at.Name, u, func(now *unstructured.Unstructured) bool {
			return now == nil || now.GetDeletionTimestamp() == nil
		})
	}
	if apierrors.IsNotFound(err) {
		return nil
	}
	return c.failed(err, "wait for the pods of PVC %s to end", at)
}

// resumeWorkloads starts the pods that this or an earlier attempt has stopped.
func (r *run) resumeWorkloads(ctx context.Context) error {
	for i := range r.survey.workloads {
		w := &r.survey.workloads[i]
		in := r.clusters.open[w.Cluster]
		if w.GetAnnotations()[pausedKey] != "" {
			if err := in.rescale(ctx, w, scaleOf(*w), nil); err != nil {
				return err
			}
		}
		if err := in.disown(ctx, w); err != nil {
			return err
		}
	}
	return nil
}

func isOutput(o core.Output, kind schema.GroupVersionResource, at ref) bool {
	return o.Managed && strings.EqualFold(o.ID.Plane.Type, "kubernetes") && kinds[strings.ToLower(o.ID.Type())] == kind && refOf(o.ID) == at
}

// outputOf returns the entry of an object in the job's inventory, or nil.
func (r *run) outputOf(kind schema.GroupVersionResource, at ref) *core.Output {
	if i := slices.IndexFunc(r.job.Outputs, func(o core.Output) bool { return isOutput(o, kind, at) }); i >= 0 {
		return &r.job.Outputs[i]
	}
	return nil
}

// create creates an object for the resource. If the object is not in the inventory, the resource is marked as its former owner, so that any
// driver can take it over.
func (r *run) create(ctx context.Context, in *cluster, from *record, o *object) (err error) {
	o.SetAnnotations(labels.Merge(o.GetAnnotations(), labels.Set{radapp.AnnotationRecovered: from.name}))
	if r.outputOf(o.resource, o.ref) != nil {
		kubernetes.SetOwner(o.Unstructured, r.resource.ID)
	} else {
		kubernetes.SetFormerOwner(o.Unstructured, r.resource.ID)
	}
	o.Unstructured, err = in.in(o.Namespace, o.resource).
		Create(ctx, o.Unstructured, metav1.CreateOptions{FieldManager: reclaim.FieldManager})
	return in.failed(err, "create %s %s", o.resource.Resource, o.ref)
}

// handOver makes an object that this package has written the resource's own.
func (r *run) handOver(ctx context.Context, in *cluster, o *object) error {
	if err := in.disown(ctx, o); err != nil {
		return err
	}
	entry := r.outputOf(o.resource, o.ref)
	if entry == nil {
		return nil
	}
	h, err := applier.ReadHandle(*entry)
	if err != nil || h.Ref.UID == string(o.GetUID()) {
		return err
	}
	var fields map[string]any // A driver may have added its own.
	if err := json.Unmarshal(entry.Handle, &fields); err != nil {
		return err
	}
	h.Ref.UID = string(o.GetUID())
	fields["ref"] = h.Ref
	if entry.Handle, err = json.Marshal(fields); err != nil {
		return err
	}
	return r.job.SaveOutputs(ctx, []core.Output{*entry}, nil)
}

// restoreSecret creates a Secret if it is missing. With overwrite, one that belongs to the resource gets the recorded values.
func (r *run) restoreSecret(ctx context.Context, from *record, m manifest, overwrite bool) error {
	if !slices.ContainsFunc(from.Sites, func(s site) bool { return s.namespaceID == m.namespaceID }) { // Only these have been checked.
		return nil
	}
	in, err := r.clusters.get(ctx, m.Cluster)
	if err != nil {
		return err
	}
	o := object{ref: m.ref, resource: secretResource}
	switch o.Unstructured, err = in.find(ctx, secretResource, m.ref); {
	case err != nil:
	case o.Unstructured == nil:
		o.Unstructured = &unstructured.Unstructured{Object: jsonvalue.Clone(m.Object)}
		err = r.create(ctx, in, from, &o)
	case !isOwnedBy(o.Unstructured, r.resource.ID) && !kubernetes.WasLeftBy(o.Unstructured, r.resource.ID):
		return nil
	case overwrite && !reflect.DeepEqual(o.Object["data"], m.Object["data"]):
		patch := map[string]any{"metadata": map[string]any{"uid": o.GetUID()}, "data": m.Object["data"]}
		err = in.failed(in.patch(ctx, &o, patch), "restore Secret %s", m.ref)
	}
	if err == nil {
		err = r.handOver(ctx, in, &o)
	}
	if err != nil {
		return err
	}

	createdFromRecord := o.GetAnnotations()[radapp.AnnotationRecovered] == from.name
	runFollows := r.job.Operation.Kind != core.KindUndelete
	ofOperand := slices.ContainsFunc(from.Operands, func(o operand) bool {
		return o.namespaceID == m.namespaceID && slices.Contains(o.Secrets, m.Name)
	})
	if createdFromRecord && runFollows && !ofOperand && !isOwnedBy(o.Unstructured, r.resource.ID) {
		r.restoredSecrets = append(r.restoredSecrets, o)
	}
	return nil
}

// restoreClaim creates the claim of a volume, gives the volume that claim's UID, and waits until they are bound.
func (r *run) restoreClaim(ctx context.Context, from *record, c content, v placedVolume) (err error) {
	in, o := r.clusters.open[v.cluster], object{ref: v.claimRef(), resource: claimResource}
	if err := in.awaitDeletion(ctx, o.ref); err != nil {
		return err
	}
	if o.Unstructured, err = in.find(ctx, claimResource, o.ref); err == nil && o.Unstructured == nil {
		if o.Unstructured, err = in.claimFor(ctx, from, c, v); err == nil {
			err = r.create(ctx, in, from, &o)
		}
	}
	if err != nil {
		return err
	}
	if core.StringAt(o.Object, "spec", "volumeName") != v.Name {
		return refused("PVC %s was created by somebody else at the same time", o.ref)
	}
	uid := string(o.GetUID())
	v.Volume, err = in.volumes.Update(ctx, v.Volume, func(now reclaim.Volume) reclaim.Volume {
		if now.Recoverable() && now.Marks.Hold == r.job.Operation.ID && now.ClaimUID != uid {
			return now.Rebind(uid)
		}
		return now
	})
	if err != nil {
		return in.failed(err, "bind volume %s", v.Name)
	} else if v.ClaimUID != uid {
		return refused("volume %s was changed by somebody else", v.Name)
	}
	if err := r.handOver(ctx, in, &o); err != nil { // This write also makes Kubernetes look at the claim again.
		return err
	}
	err = listwatch.Until(ctx, in.in(o.Namespace, claimResource), o.Name, o.Unstructured, func(now *unstructured.Unstructured) bool {
		return now != nil && core.StringAt(now.Object, "status", "phase") == "Bound"
	})
	return in.failed(err, "wait for PVC %s to be bound", o.ref)
}

// claimFor returns a claim that only one volume satisfies.
func (c *cluster) claimFor(ctx context.Context, from *record, saved content, v placedVolume) (*unstructured.Unstructured, error) {
	volume, err := c.volumes.Get(ctx, v.Name, metav1.GetOptions{})
	if err != nil {
		return nil, c.failed(err, "read volume %s", v.Name)
	}
	u := &unstructured.Unstructured{Object: jsonvalue.Clone(saved.manifestOf(from.claimOf(v)))}
	if u.Object == nil { // Its StatefulSet created it after the last run.
		u.Object = map[string]any{"apiVersion": "v1", "kind": claimKind}
		u.SetName(v.Claim.Name)
		if s := from.setOf(v.claimRef()); s != nil {
			u.SetLabels(s.Labels)
		}
	}
	size := core.StringAt(u.Object, "spec", "resources", "requests", "storage")
	if requested, err := quantity.ParseQuantity(size); err != nil || requested.Value() > v.Bytes {
		size = core.StringAt(volume.Object, "spec", "capacity", "storage")
	}
	resources := map[string]any{"requests": map[string]any{"storage": size}}
	spec := map[string]any{"volumeName": v.Name, "storageClassName": "", "resources": resources}
	for _, field := range []string{"accessModes", "volumeMode", "storageClassName", "volumeAttributesClassName"} {
		if value, ok, _ := unstructured.NestedFieldNoCopy(volume.Object, "spec", field); ok {
			spec[field] = value
		}
	}
	u.Object["spec"] = spec
	return u, nil
}
