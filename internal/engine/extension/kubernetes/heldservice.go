package kubernetes

import (
	"context"
	"encoding/json"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/engine/extension"
)

// This file keeps the clients of a Service from a database that waits for its restore. A held Service is closed if it is new: its selector
// gets a label that no pod has. One that is open already stays so, because its clients are running. Any write of a run that does not hold
// the Service sets the declared selector, and so opens it.

var (
	serviceKind = schema.GroupKind{Kind: "Service"}
	// closingLabel is the path of the label that closes a Service.
	closingLabel = []string{"spec", "selector", radapp.LabelWaitingForRestore}
)

// Holding returns a copy of t that holds the Service with a name, which may be empty.
func (t *Target) Holding(service string) *Target {
	holding := *t
	holding.heldService = service
	return &holding
}

func (t *Target) holds(o *unstructured.Unstructured) bool {
	return t.heldService != "" && o.GroupVersionKind().GroupKind() == serviceKind && o.GetName() == t.heldService
}

func isClosed(service *unstructured.Unstructured) bool {
	_, found, _ := unstructured.NestedFieldNoCopy(service.Object, closingLabel...)
	return found
}

// closeIfHeld closes the desired object of a handle if it is the held Service.
func (t *Target) closeIfHeld(ctx context.Context, a objectHandle) error {
	if !t.holds(a.object) {
		return nil
	}
	live, err := t.getLive(ctx, a)
	if err != nil {
		return err
	}
	closeUnlessOpen(a.object, live)
	return nil
}

// closeUnlessOpen closes a desired Service, or a patch of one, that has a selector. live is nil if the Service does not exist.
func closeUnlessOpen(desired, live *unstructured.Unstructured) {
	field, _, _ := unstructured.NestedFieldNoCopy(desired.Object, "spec", "selector")
	selector, _ := field.(map[string]any)
	isOpen := live != nil && live.GetDeletionTimestamp() == nil && !isClosed(live)
	if len(selector) > 0 && !isOpen {
		selector[radapp.LabelWaitingForRestore] = "true"
	}
}

// OpenService lets a closed Service select its pods. It leaves one that is missing, open or not that of the reference's owner.
func (t *Target) OpenService(ctx context.Context, ref extension.Ref) error {
	a, err := t.handleForRef(ctx, ref, extension.Access{Write: true})
	if err != nil {
		return err
	}
	live, err := t.getLive(ctx, a)
	if err != nil {
		return err
	}
	if live == nil || !isClosed(live) || !isOwner(live, ref.Owner) {
		return nil
	}

	patch, _ := json.Marshal(map[string]any{ // Maps of texts always marshal.
		"metadata": map[string]any{"uid": live.GetUID()},
		"spec":     map[string]any{"selector": map[string]any{radapp.LabelWaitingForRestore: nil}},
	})
	_, err = a.client.Patch(ctx, live.GetName(), types.MergePatchType, patch, metav1.PatchOptions{FieldManager: fieldManager})
	if err != nil {
		return t.c.apiError(ctx, err, "open", a.description)
	}
	return nil
}
