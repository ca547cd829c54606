package applier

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

// noteWritten keeps what the run needs of a successful write.
func (it *Item) noteWritten(s extension.State, body map[string]any) {
	it.written = extension.State{Unchanged: s.Unchanged, Note: s.Note}
	it.noteOutcome(s)
	if it.r.req.Applied == nil {
		return
	}
	it.written.Sent, it.written.Properties = s.Sent, s.Properties
	if s.Sent == nil {
		it.written.Sent = body
	}
	it.r.mu.Lock()
	defer it.r.mu.Unlock()
	it.entry.handle.Mark = s.Mark
}

// reportApplied passes a deployed resource to [Settings].Applied.
func (it *Item) reportApplied(ctx context.Context) {
	report, s := it.r.req.Applied, it.written
	if report == nil {
		return
	}

	it.written.Sent, it.written.Properties = nil, nil
	a := Applied{ID: it.entry.out.ID, NeedsCredentials: len(it.Dest.secrets) > 0}
	var err error
	if !a.NeedsCredentials {
		a.Properties, err = it.producer.Tracked(ctx, s.Sent)
	}

	isSecret := strings.EqualFold(it.Declared.Type, "core/Secret")
	if err == nil && a.Properties != nil && s.Properties == nil && (isSecret || strings.EqualFold(it.Declared.Type, "core/Service")) {
		RegisterSecretData(ctx, it.Declared.Type, a.Properties)
		s, err = it.Dest.Target.Get(ctx, it.Reference()) // An earlier attempt has written it.
	}

	if it.IsKubernetes() {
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
func (it *Item) warning() string {
	it.r.mu.Lock()
	defer it.r.mu.Unlock()
	if it.entry.handle.Warning == "" {
		return ""
	}
	return it.Title() + ": " + it.entry.handle.Warning
}

// lastApplied implements [extension.Conflicts].LastApplied. The dry runs before a deployment need it too, and have no journal entry.
func (r *Run) lastApplied(id core.ID) string {
	h, _ := ReadHandle(r.previous[id.Key()]) // The journal need not have the object.
	return h.Ref.Applied
}

// CompareApplied returns the applied fields of a resource of a cloud or of a third-party extension that have other values now, or a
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
