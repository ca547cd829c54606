package deploy

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// Applied is a resource as a deployment has written it, so that it can be previewed again without the template.
type Applied struct {
	// ID is that of the resource's inventory entry.
	ID core.ID
	// Properties may contain secrets. They are nil if the template does not care about later changes, as with onlyIfNotExists. For a control
	// plane resource, they are only the properties whose values depend on no other resource.
	Properties map[string]any
	// Live is the resulting object, if the resource is a Kubernetes Secret.
	Live map[string]any
	// Assigned is the result of [extension.Assigned] for a Kubernetes object, and Warning says which declared values it lacks.
	Assigned map[string]any
	Warning  string
	// NeedsCredentials reports that the resource can only be reached with credentials that are not stored.
	NeedsCredentials bool
}

// ReadHandle returns the handle of an inventory entry that the engine has recorded.
func ReadHandle(o core.Output) (Handle, error) { return readHandle(o) }

// InControlPlane reports whether the handle describes a control plane resource.
func (h Handle) InControlPlane() bool { return h.inControlPlane() }

// noteWritten keeps what the run needs of a successful write.
func (it *item) noteWritten(s extension.State, body map[string]any) {
	it.written = extension.State{Unchanged: s.Unchanged, Note: s.Note}
	if it.noteOutcome(s); it.r.req.Applied == nil {
		return
	}
	if it.written.Sent, it.written.Properties = s.Sent, s.Properties; s.Sent == nil {
		it.written.Sent = body
	}
	it.r.mu.Lock()
	defer it.r.mu.Unlock()
	it.entry.handle.Mark = s.Mark
}

// reportApplied passes a deployed resource to [Request].Applied.
func (it *item) reportApplied(ctx context.Context) {
	report, s := it.r.req.Applied, it.written
	if report == nil {
		return
	}
	it.written.Sent, it.written.Properties = nil, nil
	a := Applied{ID: it.entry.out.ID, NeedsCredentials: len(it.dest.secrets) > 0}
	var err error
	if !a.NeedsCredentials {
		a.Properties, err = it.producer.tracked(ctx, s.Sent)
	}
	isSecret := strings.EqualFold(it.declared.Type, "core/Secret")
	if err == nil && a.Properties != nil && s.Properties == nil && (isSecret || strings.EqualFold(it.declared.Type, "core/Service")) {
		registerSecretData(ctx, it.declared.Type, a.Properties)
		s, err = it.dest.target.Get(ctx, it.reference()) // An earlier attempt has written it.
	}
	if it.isKubernetes() {
		a.Assigned, a.Warning = extension.Assigned(s.Properties), it.warning()
	}
	if isSecret && a.Properties != nil {
		a.Live = s.Properties
	}
	if err != nil {
		a.Properties = nil // The deployment has succeeded nonetheless.
	}
	if it.relations.Repeatable {
		a.Properties = it.entry.track(a.Properties, it.relations.Additive)
	}
	report(a)
}

// warning returns the warning of the item's write in this run, with the item's name, or "".
func (it *item) warning() string {
	it.r.mu.Lock()
	defer it.r.mu.Unlock()
	if it.entry.handle.Warning == "" {
		return ""
	}
	return it.title() + ": " + it.entry.handle.Warning
}

// lastApplied implements [extension.Conflicts].LastApplied. The dry runs before a deployment need it too, and have no journal entry.
func (r *run) lastApplied(id core.ID) string {
	h, _ := readHandle(r.previous[id.Key()]) // The journal need not have the object.
	return h.Ref.Applied
}

// tracked implements [producer]. If an earlier attempt has deployed the resource, its body is evaluated again.
func (n *node) tracked(ctx context.Context, sent map[string]any) (map[string]any, error) {
	switch options, err := n.f.expansion.Options(n.res); {
	case err != nil || options.OnlyIfNotExists:
		return nil, err
	case n.entry.handle.inControlPlane():
		return n.knownContent()
	case sent != nil:
		return sent, nil
	}
	return n.body(ctx)
}

// knownContent returns the properties and tags of a control plane resource that need no other resource.
func (n *node) knownContent() (map[string]any, error) {
	known := n.f.expansion.Known
	if n.res.Extension == nil {
		known = n.f.expansion.KnownBody
	}
	body, unknown, err := known(n.res)
	content := map[string]any{"properties": body["properties"], "tags": body["tags"]}
	for _, pointer := range unknown { // A list is compared as a whole, so all of it must be known.
		if i := strings.Index(digitsAsZero(pointer)+"/", "/0"); i > 0 {
			pointer = pointer[:i]
		}
		content = omitPaths(content, pointer)
	}
	return content, err
}

func digitsAsZero(text string) string {
	return strings.Map(func(r rune) rune {
		if r >= '1' && r <= '9' {
			return '0'
		}
		return r
	}, text)
}

// CompareApplied returns the applied fields of a resource of Azure or of a third-party extension that have other values now, or a
// NotFound error. For a target that cannot compare, it previews applying the resource again.
func CompareApplied(ctx context.Context, t extension.Target, r extension.Resource) ([]extension.Difference, error) {
	r.Properties, r.Mode = maps.Clone(r.Properties), extension.WhatIf
	if differences, err := t.Compare(ctx, r); !errors.Is(err, errors.ErrUnsupported) {
		return differences, err
	}
	live, err := t.Get(ctx, r.Recorded)
	if err != nil {
		return nil, err
	}
	s, err := t.Preview(ctx, r)
	if core.IsCode(err, core.CodeNotFound) { // It is not the resource that is missing.
		return nil, core.Errorf(core.CodeTarget, "%v", err)
	} else if err != nil || s.Unchanged {
		return nil, err
	}
	differences := Differences("", predictableFields(s.Properties, s.Metadata), predictableFields(live.Properties, s.Metadata))
	return slices.DeleteFunc(differences, func(d extension.Difference) bool { return d.Expected == nil }), nil
}

// Differences returns the fields below a JSON pointer in which a preview finds two values to differ. A list is one field.
func Differences(at string, expected, actual any) (all []extension.Difference) {
	want, isObject := expected.(map[string]any)
	if got, both := actual.(map[string]any); isObject && both {
		names := slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(want)), maps.Keys(got))))
		for _, name := range slices.Compact(names) {
			all = append(all, Differences(at+"/"+core.EscapePointer(name), want[name], got[name])...)
		}
	} else if len(diffValues("", actual, expected)) > 0 {
		all = append(all, extension.Difference{Path: at, Expected: expected, Actual: actual})
	}
	return all
}
