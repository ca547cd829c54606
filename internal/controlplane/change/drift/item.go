package drift

import (
	"encoding/json"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/model/driftpolicy"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/template"
)

// item is an entry of an owner's inventory that may drift.
type item struct {
	core.Output
	handle applier.Handle
	// planned is true for the entries of a Terraform module, which only its plan can compare.
	planned bool
	// kind and name are set for a Kubernetes object.
	kind schema.GroupKind
	name types.NamespacedName
}

// itemsOf returns the outputs that the last run of r has created and that r still uses.
func itemsOf(r core.Resource, outputs []core.Output) (items []item) {
	var stale []string
	if len(outputs) > 0 && !deployment.IsStack(r.ID) {
		status, _ := resource.ReadStatus(r)
		stale = slices.Concat(status.RetainedOutputs, status.ReplacedOutputs)
	}
	managed := map[string]bool{}
	for _, o := range outputs {
		managed[o.ID.Key()] = o.Managed
	}
	for _, o := range outputs {
		h, err := applier.ReadHandle(o)
		if err != nil || !o.Managed && !isInManaged(o, managed) || slices.Contains(stale, o.ID.String()) {
			continue
		}
		var module struct {
			Workspace string
			Named     bool
		}
		_ = json.Unmarshal(o.Handle, &module) // The handle has just been decoded.
		it := item{Output: o, handle: h, planned: module.Workspace != ""}
		if strings.EqualFold(h.Scope.Extension, "Kubernetes") && (!it.planned || module.Named) {
			it.kind, it.name, _ = kubernetes.Address(h.Ref)
		}
		if it.planned || o.State == core.OutputCreated && !h.Ref.ID.IsZero() {
			items = append(items, it)
		}
	}
	return items
}

// isInManaged reports whether an output is a part of a managed resource, such as a setting that existed before it was first written.
func isInManaged(o core.Output, managed map[string]bool) bool {
	return slices.ContainsFunc(azureid.Parents(azureid.PublicID(o.ID)), func(id core.ID) bool { return managed[id.Key()] })
}

// formerItem returns as much of the item of a Kubernetes object as its [core.KubernetesID] tells. The ID may be zero.
func formerItem(id core.ID) (it item) {
	if id.IsZero() {
		return it
	}
	t := driftpolicy.ObjectOf(id)
	it.ID, it.kind, it.name = id, schema.GroupKind{Group: t.Group, Kind: t.Kind}, types.NamespacedName{Namespace: t.Namespace, Name: t.Name}
	return it
}

func (it item) isObject() bool { return it.name.Name != "" }

// watchable reports whether the item is an object in one of the server's clusters.
func (it item) watchable() bool {
	return it.isObject() && (it.handle.Scope.Type == "" || strings.EqualFold(it.handle.Scope.Type, template.ScopeRadial))
}

// expectation is what the metadata of an intact object has.
type expectation struct {
	uid, mark string
	// planned is true for an object of a Terraform module. Terraform may see a field that somebody has added as a change from its zero value.
	planned bool
}

func (it item) expectation() expectation {
	return expectation{it.handle.Ref.UID, it.handle.Mark, it.planned}
}

// isMet reports whether an object certainly is as it was applied. An earlier release may have stored no mark.
func (e expectation) isMet(s kubernetes.Observation) bool {
	return s.UID == e.uid && (e.mark == "" || s.Mark == e.mark) && (e.mark != "" && !e.planned || !s.Touched)
}

func (it item) isChild() bool { return !it.planned && it.handle.InControlPlane() }

// publicID returns the item's ID in reports.
func (it item) publicID() string { return azureid.PublicID(it.ID) }

// target returns the item as rules see it.
func (it item) target() driftpolicy.Target {
	if it.isObject() {
		return driftpolicy.Target{Group: it.kind.Group, Kind: it.kind.Kind, Namespace: it.name.Namespace, Name: it.name.Name}
	}
	return driftpolicy.Target{Kind: it.handle.Ref.Type, Name: it.ID.Name()}
}

// contains reports whether another item is a child or an extension resource of this one, at any depth.
func (it item) contains(other item) bool {
	return azureid.Contains(it.publicID(), other.publicID())
}

func (it item) isIn(other item) bool { return other.contains(it) }

func (it item) describe(change string) arm.DriftedObject {
	t := it.target()
	return arm.DriftedObject{ID: it.publicID(), Kind: t.Kind, Namespace: t.Namespace, Name: t.Name, Change: change}
}

// resource returns the request that applies an item with the given properties.
func (o *owner) resource(it item, properties map[string]any) extension.Resource {
	ref := it.handle.Ref
	r := extension.Resource{
		Type: ref.Type, APIVersion: ref.APIVersion, Properties: properties, Owner: o.ID, UID: ref.UID, Recorded: ref,
		Conflicts: o.policy.Conflicts(o.state.Scaled),
	}
	if azureid.IsScope(it.handle.Scope) {
		r.ID, r.Conflicts.KeepAdded = it.ID, true
	}
	return r
}

// with returns the inventory entry with another reference and mark. It keeps the fields that a driver has added to the handle.
func (it item) with(ref extension.Ref, mark string) core.Output {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(it.Handle, &fields) // The handle has been decoded before, and its parts always encode.
	fields["ref"], _ = json.Marshal(ref)
	fields["mark"], _ = json.Marshal(mark)
	it.Handle, _ = json.Marshal(fields)
	return it.Output
}
