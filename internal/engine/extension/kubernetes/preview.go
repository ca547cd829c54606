package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"maps"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/readiness"
	"github.com/radial-project/radial/internal/engine/extension"
)

// Identify implements [extension.Target]. The object is never sent, so the guard checks only its name.
func (t *Target) Identify(ctx context.Context, r extension.Resource) (extension.State, error) {
	t = t.inBatch(r.Batch)
	a, err := t.buildHandle(ctx, r, false)
	if err != nil {
		return extension.State{}, err
	}
	if err := t.admit(ctx, a, extension.Access{Write: !r.Existing}); err != nil {
		return extension.State{}, err
	}
	if err := t.checkCloudNativePG(ctx, a, r); err != nil {
		return extension.State{}, err
	}

	if !r.Existing {
		t.expect(ctx, a)
	}
	return t.state(a, a.object, nil), nil
}

// inBatch returns the target for the previews of a batch, which may be nil.
func (t *Target) inBatch(batch *extension.RunCache) *Target {
	return &Target{c: t.c, namespace: t.namespace, guard: t.guard, cache: t.cache, batch: batch, heldService: t.heldService}
}

// expect notes that the run is going to apply an object.
func (t *Target) expect(ctx context.Context, a objectHandle) {
	t.markPending(a.object)
	t.countForPrefetch(ctx, a)
}

// Preview implements [extension.Target]. It performs a server-side dry run.
func (t *Target) Preview(ctx context.Context, r extension.Resource) (extension.State, error) {
	s, err := t.preview(ctx, r)
	if r.Tolerant && mayLackDependency(r.Type, err) {
		return t.Identify(ctx, r)
	}
	return s, err
}

// mayLackDependency reports whether a dry run may have been refused only because an object that it names does not exist yet.
func mayLackDependency(resourceType string, err error) bool {
	switch resourceType {
	case "core/Pod":
		return core.IsCode(err, core.CodeNotFound) || core.IsCode(err, core.CodeForbidden) && !lacksPermission().MatchString(err.Error())
	case "rbac.authorization.k8s.io/RoleBinding", "rbac.authorization.k8s.io/ClusterRoleBinding":
		return core.IsCode(err, core.CodeNotFound)
	}
	return false
}

func (t *Target) preview(ctx context.Context, r extension.Resource) (extension.State, error) {
	t = t.inBatch(r.Batch)
	a, err := t.handleForResource(ctx, r, false)
	if err != nil {
		return extension.State{}, err
	}

	reconstruct := r.Mode == extension.Reconstruct
	a.force = reconstruct
	if r.Mode != extension.WhatIf { // A what-if has identified the object before.
		t.expect(ctx, a)
	}
	if a.kind.resource == "" { // A pending kind has no resource name yet.
		return t.state(a, a.object, nil), nil
	}
	if !reconstruct {
		if _, err := t.requireDeclared(ctx, a, r); err != nil {
			return extension.State{}, err
		}
		if err := a.checkScripts(); err != nil {
			return extension.State{}, err
		}
		if err := t.checkOperator(ctx, a); err != nil {
			return extension.State{}, err
		}
	}
	if r.Mode == extension.WhatIf {
		return t.previewAsApplied(ctx, a)
	}
	if r.ProbablyNew {
		if s, ok := t.previewCreation(ctx, a); ok {
			return s, nil
		}
	}
	live, err := t.readForPreview(ctx, a)
	if err != nil {
		return extension.State{}, err
	}
	// An earlier run may not have required a condition.
	if reconstruct && live != nil && readiness.Required(a.object) == "" && readiness.Required(live) == readiness.Ready {
		r.Properties = a.require(readiness.Ready, r.Properties)
	}
	// An object with a generation has a controller, whose status the write must see as it is then.
	skipNoop := !reconstruct && a.isOfRecipe() && live != nil && live.GetGeneration() == 0
	s, err := t.previewApply(ctx, a, live, skipNoop)
	if reconstruct {
		s.Sent = r.Properties
	}
	return s, err
}

// previewAsApplied previews an object with the requests that [Target.Apply] would send for it, as dry runs. An object
// that Apply would leave alone gets no dry run, which would run admission webhooks that the deployment does not run.
func (t *Target) previewAsApplied(ctx context.Context, a objectHandle) (extension.State, error) {
	listed, unlisted := t.prefetched(ctx, a, false)
	if unlisted {
		if s, ok := t.previewCreation(ctx, a); ok {
			return s, nil
		}
	}
	if listed != nil {
		if s, err := t.compare(ctx, a, listed, true); !errors.Is(err, errStale) && (err != nil || !changedMeanwhile(s)) {
			return s, err
		}
	}
	for attempt := 1; ; attempt++ {
		live, err := t.getLive(ctx, a)
		if err != nil {
			return extension.State{}, err
		}
		s, err := t.compare(ctx, a, live, a.owner.IsZero()) // Without a list, Apply writes the object of an owner unread.
		if !errors.Is(err, errStale) && (err != nil || !changedMeanwhile(s)) || attempt == maxAttempts {
			return s, err
		}
	}
}

// changedMeanwhile reports whether another client changed an object between its read and its dry run, which keeps the
// resource version. That change would look like one of the template.
func changedMeanwhile(s extension.State) bool {
	return s.Before != nil &&
		core.StringAt(s.Before, "metadata", "resourceVersion") != core.StringAt(s.Properties, "metadata", "resourceVersion")
}

// compare is [Target.previewApply] for a caller that shows the live object, and so must be allowed to read it.
func (t *Target) compare(ctx context.Context, a objectHandle, live *unstructured.Unstructured, skipNoop bool) (extension.State, error) {
	foreign := live != nil && !createdByRadial(live) // The preview removes the managed fields.
	s, err := t.previewApply(ctx, a, live, skipNoop)
	if err == nil && live != nil {
		err = t.authorize(ctx, a, extension.Access{Object: live.Object, Foreign: foreign})
	}
	if err != nil {
		return extension.State{}, err
	}
	return s, nil
}

// previewCreation previews an object that is probably new, without reading it. It returns false if the object exists
// or is refused, because the right error then depends on the live object.
func (t *Target) previewCreation(ctx context.Context, a objectHandle) (extension.State, bool) {
	o := a.object.DeepCopy()
	SetOwner(o, a.owner)
	if prepareSecret(o, nil) != nil {
		return extension.State{}, false
	}
	o.SetResourceVersion(onlyIfAbsent)
	preview, created, err := t.c.apply(ctx, a, o, true)
	switch {
	case missingNamespace(err) != "":
		return t.state(a, a.object, nil), true
	case err != nil || !created:
		return extension.State{}, false
	}
	return t.state(a, preview, nil), true
}

// previewApply returns the state that applying an object would produce. The live object is nil if there is none. With
// skipNoop, an object that is up to date needs no dry run.
func (t *Target) previewApply(
	ctx context.Context, a objectHandle, live *unstructured.Unstructured, skipNoop bool,
) (extension.State, error) {
	o := a.object.DeepCopy()
	if live != nil {
		if err := t.checkOwnership(ctx, a, live, a.owner); err != nil {
			return extension.State{}, err
		}
		a.guest = isGuest(live, a.owner)
	}
	SetOwner(o, a.owner)
	if err := prepareSecret(o, live); err != nil {
		return extension.State{}, core.Errorf(core.CodeInvalidTemplate, "%s: %w", a.description, err)
	}
	if live != nil && !a.force {
		if err := t.checkValues(ctx, a, o, live); err != nil {
			return extension.State{}, err
		}
	}
	kept, err := t.keepReachedSizes(ctx, a, o, live)
	if err != nil {
		return extension.State{}, err
	}
	if skipNoop && kept == "" && live != nil && isApplied(o, live, a.manager()) {
		t.noteUpToDate(a, live)
		return t.state(a, live, live), nil
	}
	var preview *unstructured.Unstructured
	var note string
	switch {
	case live == nil:
		preview, err = t.dryRun(ctx, a, o, nil)
	case a.force:
		preview, err = t.newOverwrite(a, o, live).previewForced(ctx)
	default:
		preview, note, err = t.previewUpdate(ctx, a, o, live)
	}
	// The namespace is missing, but the same template may create it. A batch has already seen the template's namespaces.
	switch {
	case isNotFound(err) && t.batch == nil:
		return t.state(a, a.object, nil), nil
	case isNotFound(err) && t.pendingNamespace(o.GetNamespace()) != nil:
		return t.state(a, o, nil), nil // Expressions read a Secret's values from its data.
	case err != nil:
		return extension.State{}, t.applyError(ctx, err, "preview", a)
	}
	s := t.state(a, preview, live)
	s.Note = cmp.Or(note, kept)
	return s, nil
}

// state returns the result of a preview. The live object is nil if there is none or it was not read.
func (t *Target) state(a objectHandle, preview, live *unstructured.Unstructured) extension.State {
	var before map[string]any
	if live == nil {
		dropGeneratedUID(preview)
	} else {
		before = content(live)
	}
	return extension.State{Ref: t.c.ref(preview, a.owner), Properties: content(preview), Before: before}
}

// dropGeneratedUID removes the UID that the server generates even for a dry run, and the labels in which a Job repeats it. Two
// previews of one creation would otherwise differ.
func dropGeneratedUID(preview *unstructured.Unstructured) {
	uid := string(preview.GetUID())
	if uid == "" {
		return
	}
	preview.SetUID("")
	for _, pointer := range []string{"/metadata/labels", "/spec/selector/matchLabels", "/spec/template/metadata/labels"} {
		value, _, _ := core.LookupPointer(preview.Object, pointer)
		labels, _ := value.(map[string]any)
		maps.DeleteFunc(labels, func(_ string, label any) bool { return label == uid })
	}
}
