package cluster

import (
	"context"
	"encoding/json"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/reclaim"
)

// PausedKey holds the scale of a workload whose pods an undeletion has stopped, until it starts them again.
//
//radial:annotation on StatefulSets and Deployments; by the server
const PausedKey = "radapp.io/recovery-paused"

// Scale holds the fields of a workload that a pause changes.
type Scale struct {
	Replicas   int64  `json:"replicas"`
	WhenScaled string `json:"whenScaled,omitempty"`
}

// ScaleOf returns the scale of a workload. For a workload that this package has paused, it returns the scale from before the pause, which
// an annotation records.
func ScaleOf(w Object) (s Scale) {
	if json.Unmarshal([]byte(w.GetAnnotations()[PausedKey]), &s) != nil {
		s.Replicas, _, _ = unstructured.NestedInt64(w.Object, "spec", "replicas")
		s.WhenScaled = core.StringAt(w.Object, "spec", "persistentVolumeClaimRetentionPolicy", "whenScaled")
	}
	return s
}

// Rescale sets the scale of a workload and its annotation. A nil annotation is removed.
func (c *Connection) Rescale(ctx context.Context, w *Object, to Scale, annotation any) (err error) {
	spec := map[string]any{"replicas": to.Replicas}
	if to.WhenScaled != "" {
		spec["persistentVolumeClaimRetentionPolicy"] = map[string]any{"whenScaled": to.WhenScaled}
	}
	metadata := map[string]any{"uid": w.GetUID(), "annotations": map[string]any{PausedKey: annotation}}
	return c.Failed(c.Patch(ctx, w, map[string]any{"metadata": metadata, "spec": spec}), "scale %s", w.Ref)
}

func (c *Connection) Patch(ctx context.Context, o *Object, patch map[string]any) error {
	raw, err := json.Marshal(patch)
	if err != nil {
		return err
	}
	u, err := c.In(o.Namespace, o.Resource).
		Patch(ctx, o.Name, types.MergePatchType, raw, metav1.PatchOptions{FieldManager: reclaim.FieldManager})
	if err == nil {
		o.Unstructured = u
	}
	return err
}

// Disown gives up the fields that this package has written, so that they do not conflict with the next run. It keeps one annotation,
// because Kubernetes invents a manager for all fields of an object that has none.
func (c *Connection) Disown(ctx context.Context, o *Object) error {
	const kept = `{"f:metadata":{"f:annotations":{"f:` + radapp.AnnotationRecovered + `":{}}}}`
	return c.Failed(retry.RetryOnConflict(retry.DefaultRetry, func() error {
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
		err := c.Patch(ctx, o, map[string]any{"metadata": map[string]any{"resourceVersion": o.GetResourceVersion(), "managedFields": managers}})
		if apierrors.IsConflict(err) {
			if u, err := c.In(o.Namespace, o.Resource).Get(ctx, o.Name, metav1.GetOptions{}); err == nil {
				o.Unstructured = u
			}
		}
		return err
	}), "hand %s %s over to its owner", o.Resource.Resource, o.Ref)
}
