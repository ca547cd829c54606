package kubernetes

import (
	"context"
	"encoding/base64"
	"maps"
	"slices"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/structured-merge-diff/v7/fieldpath"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// This file describes writes to an [extension.ValueGuard].

// ReplaceKey lists the keys or variables, separated by commas, that a recipe may replace although Radial has no record of their live
// values.
//
//radial:annotation on Secrets and workloads of recipes; by users
const ReplaceKey = "radapp.io/replace"

// helmReleaseType is the type of the Secrets in which Helm stores its releases.
const helmReleaseType = "helm.sh/release.v1"

// valueField is a field that may hold a password.
type valueField struct {
	path       fieldpath.Path
	name, text string
}

// valueFields returns the keys of a Secret or the literal variables of a workload, by their paths. The object may be nil.
func valueFields(o *unstructured.Unstructured) map[string]valueField {
	fields := map[string]valueField{}
	add := func(name, text string, steps ...any) {
		path := fieldpath.MakePathOrDie(steps...)
		fields[path.String()] = valueField{path, name, text}
	}

	switch {
	case o == nil:
	case isSecret(o):
		data, _ := o.Object["data"].(map[string]any)
		for key := range data {
			text, _ := base64.StdEncoding.DecodeString(core.StringAt(data, key)) // The cluster refuses other data.
			add(key, string(text), "data", key)
		}
	case o.GroupVersionKind().Group == "apps":
		for _, container := range objectsAt(o.Object, "spec", "template", "spec", "containers") {
			for _, variable := range objectsAt(container, "env") {
				name := core.StringAt(variable, "name")
				add(name, core.StringAt(variable, "value"), "spec", "template", "spec", "containers",
					fieldpath.KeyByFields("name", core.StringAt(container, "name")), "env", fieldpath.KeyByFields("name", name), "value")
			}
		}
	}
	return fields
}

// valuesOf compares the values of a write with the live ones. A write that is no patch also removes what its manager has set before.
func (a objectHandle) valuesOf(
	ctx context.Context, desired, live *unstructured.Unstructured, recorded extension.Ref, isPatch bool,
) (values []extension.Value) {
	next, present := valueFields(desired), valueFields(live)
	own := sync.OnceValue(func() *fieldpath.Set { return fieldsOf(live, a.manager()) }) // Most writes replace and remove no value.
	for key, f := range present {
		if _, stays := next[key]; !stays && !isPatch && own().Has(f.path) {
			next[key] = valueField{path: f.path, name: f.name}
		}
	}

	for _, key := range slices.Sorted(maps.Keys(next)) {
		f := next[key]
		v := extension.Value{Name: f.name, Live: present[key].text, Desired: f.text}
		if v.IsReplaced() {
			if isReplaceable(live, f.name) {
				continue
			}
			stored, _ := locate(live.Object, f.path)
			hash := a.fingerprint(ctx, f.path, stored)
			// Radial's own value without its hash stems from a run that the store has forgotten.
			needsHash := own().Has(f.path) && hash != "" && recorded.Applied != "" && len(recorded.Applied) < maxFingerprints*fingerprintLength
			v.Recorded = hasFingerprint(recorded.Applied, hash) || (recorded.UID == string(live.GetUID()) && !needsHash)
		}
		values = append(values, v)
	}
	return values
}

// isReplaceable reports whether a user has given up a live value, or whether a recovery has made its object from a copy.
func isReplaceable(live *unstructured.Unstructured, name string) bool {
	annotations := live.GetAnnotations()
	if annotations[radapp.AnnotationRecovered] != "" && ownerOf(live) == "" {
		return true
	}
	return slices.Contains(strings.Fields(strings.ReplaceAll(annotations[ReplaceKey], ",", " ")), name)
}

// describeWrite describes a write for the handle's guard. The live object is nil for a creation.
func (t *Target) describeWrite(
	ctx context.Context, a objectHandle, desired, live *unstructured.Unstructured, isPatch bool,
) extension.Write {
	w := extension.Write{Object: t.c.ref(a.object, a.owner).ID, Kind: a.gvk.Kind, Namespace: a.object.GetNamespace(), New: live == nil}
	recorded := a.conflicts.Values.Recorded(w.Object)
	w.Values = a.valuesOf(ctx, desired, live, recorded, isPatch)
	if recorded.UID != "" {
		return w
	}

	if a.gvk == claimKind && live != nil {
		w.Claims = append(w.Claims, w.Object)
	}
	if !isStatefulSet(a.gvk) || a.withoutClaims {
		return w
	}
	claims, _ := t.usedClaims(ctx, desired) // They only lead to a warning, and not every role may list them.
	for _, claim := range claims {
		w.Claims = append(w.Claims, core.KubernetesID(t.c.name, claim.Namespace, "", claimKind.Kind, claim.Name))
	}
	return w
}

// checkValues asks the handle's guard, if it has one, about an apply. A Secret must have passed [prepareSecret].
func (t *Target) checkValues(ctx context.Context, a objectHandle, desired, live *unstructured.Unstructured) error {
	if a.conflicts.Values == nil {
		return nil
	}
	return a.conflicts.Values.Check(t.describeWrite(ctx, a, desired, live, false))
}

// CheckValues implements [ReleaseTarget].
func (t *Target) CheckValues(ctx context.Context, r extension.Resource) error {
	if r.Type != "core/Secret" && r.Type != "core/PersistentVolumeClaim" && !strings.HasPrefix(r.Type, "apps/") {
		return nil
	}
	a, err := t.handleForResource(ctx, r, false)
	if err != nil {
		return ignoreAbsence(err)
	}
	live, err := t.getLive(ctx, a)
	if err != nil {
		return err
	}

	isForeign := live != nil && !isOwner(live, a.owner) && !WasLeftBy(live, a.owner)
	if isForeign || prepareSecret(a.object, live) != nil {
		return nil // The write reports that.
	}
	if live != nil {
		if err := t.authorizeChange(ctx, a, live); err != nil {
			return err
		}
	}
	return t.checkValues(ctx, a, a.object, live)
}

// checkValues asks the proxy's guard, if it has one, about the body of a write. The live object is nil for a creation.
func (c *proxyCall) checkValues(ctx context.Context, live *unstructured.Unstructured) error {
	if c.Conflicts.Values == nil || c.dryRun() {
		return nil
	}
	desired := &unstructured.Unstructured{}
	if err := decodeBody(c.body, desired); err != nil {
		return err
	}
	desired.SetGroupVersionKind(c.handle.gvk)
	desired.SetNamespace(c.handle.object.GetNamespace())
	if err := prepareSecret(desired, nil); err != nil {
		return err
	}

	isPatch := c.contentType == string(types.MergePatchType) || c.contentType == string(types.StrategicMergePatchType)
	w := c.target.describeWrite(ctx, c.moduleHandle(), desired, live, isPatch)
	if live != nil && (live.GetAnnotations()[HelmReleaseKey] != "" || live.Object["type"] == helmReleaseType) {
		// A release that fails halfway is uninstalled by the next apply. So it is stopped only for the only copy of a value, and
		// only at a Secret, which Helm writes before any claim or workload.
		w.Values = slices.DeleteFunc(w.Values, func(v extension.Value) bool { return v.Recorded || !isSecret(live) })
	}
	return c.Conflicts.Values.Check(w)
}

// noteRead tells the inventory about one of the owner's objects that the program reads.
func (c *proxyCall) noteRead(live *unstructured.Unstructured) {
	if !isOwner(live, c.Owner) {
		return
	}
	var texts []string
	for _, f := range valueFields(live) {
		texts = append(texts, f.text)
	}
	c.Inventory.Found(extension.Ref{ID: c.id(), UID: string(live.GetUID()), ConfigID: c.target.c.KnownConfigID()}, texts)
}
