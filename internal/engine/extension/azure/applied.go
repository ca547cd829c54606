package azure

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// This file records the result of the last write, and compares with that result to find what has changed since. [extension.Ref].Applied has
// one keyed hash of the request and one of the whole result. [extension.Ref].Fields has one for each field; earlier releases stored none.

// appliedUnknown is the value of [extension.Ref].Applied from the start of an update until it has succeeded.
const appliedUnknown = "unknown."

// A fingerprint is the hash of a field's key, followed by that of its key and its value. Beyond maxFingerprints, only the fields that
// differ from their declaration get one.
const (
	keyLength, fingerprintLength = 6, 14
	maxFingerprints              = 1000
)

// fingerprints is the decoded [extension.Ref].Fields.
type fingerprints struct {
	hashKey []byte
	// recorded holds each whole fingerprint, and also its first part, the hash of the field's key.
	recorded map[string]bool
}

func (w *write) fingerprints() fingerprints {
	f := fingerprints{w.r.HashKey, map[string]bool{}}
	for all := w.state.Ref.Fields; len(all) >= fingerprintLength && len(f.hashKey) > 0; all = all[fingerprintLength:] {
		f.recorded[all[:keyLength]], f.recorded[all[:fingerprintLength]] = true, true
	}
	return f
}

// of returns the fingerprint of a field's live value. That of a branch, or of a named item that Azure has added, shows only that it exists.
func (f fingerprints) of(p pair) string {
	value := p.live
	if p.isBranch() || p.declared == nil && nameOf(value) != "" {
		value = true
	}
	return digest(f.hashKey, p.key)[:keyLength] + digest(f.hashKey, p.key, value)[:fingerprintLength-keyLength]
}

// knows reports whether the last write had the field.
func (f fingerprints) knows(p pair) bool { return f.recorded[f.of(p)[:keyLength]] }

// differs reports whether a field is not as declared. An added item of a list counts, and an added member of an object does not.
func (p pair) differs() bool {
	if p.declared == nil {
		return p.isItem && p.live != nil
	}
	return !p.isBranch() && !shows(p.name, p.live, p.declared)
}

// hasChanged reports whether a field differs both from its declaration and from the value that it had after the last write.
func (f fingerprints) hasChanged(p pair) bool {
	switch {
	case !p.differs() || f.recorded[f.of(p)]:
		return false
	case f.knows(p) || p.isItem || strings.HasPrefix(p.pointer, "/tags/"):
		return true
	}
	// Without a record, Azure itself may have hidden the value, or changed its spelling.
	plain := func(v any) string { return strings.ReplaceAll(fmt.Sprint(v), " ", "") }
	return p.live != nil && p.live != "" && !strings.EqualFold(plain(p.live), plain(p.declared))
}

// fields returns the declared body beside the part of a live resource that it is about.
func (w *write) fields(live map[string]any) pair {
	return pair{declared: w.declared, live: w.withoutOthers(withoutMark(live))}
}

// changes returns the fields of a live resource that have changed since the last write.
func (w *write) changes(live map[string]any) (changed []pair) {
	f := w.fingerprints()
	w.fields(live).walk(func(p pair) any {
		if f.hasChanged(p) {
			changed = append(changed, p)
		}
		return nil
	})
	return changed
}

// signs returns the evidence, apart from the declared fields, that a write would change a live resource: each tag that the write would
// remove, and the result of [write.modified].
func (w *write) signs(live map[string]any) (signs []pair) {
	if modified := w.modified(live); modified != "" {
		signs = append(signs, pair{key: "modified", live: modified})
	}
	kept := w.tags(live)
	for name := range tagsOf(withoutMark(live)) {
		if _, v := field(kept, name); v == nil {
			signs = append(signs, pair{key: "tag " + name})
		}
	}
	slices.SortFunc(signs, func(a, b pair) int { return strings.Compare(a.key, b.key) })
	return signs
}

// modified returns a text that changes with the declared values that Azure hides, or "" if there is none.
func (w *write) modified(live map[string]any) string {
	hidden := false
	if project(w.withoutOthers(live), w.declared, &hidden); !hidden {
		return ""
	}
	return core.StringAt(live, "systemData", "lastModifiedAt") + w.hidden
}

// sent returns the keyed hash of the declaration.
func (w *write) sent() string {
	return digest(w.r.HashKey, strings.ToLower(w.id), w.version, w.declared)
}

// result returns the keyed hash of what a live resource has in place of the declaration.
func (w *write) result(live map[string]any) string {
	return digest(w.r.HashKey, project(w.withoutOthers(live), w.declared, new(bool)), w.modified(live), len(tagsOf(live))-len(w.tags(live)))
}

// isSameDeclaration reports whether the last write is known to have had this declaration.
func (w *write) isSameDeclaration() bool {
	return len(w.r.HashKey) > 0 && strings.HasPrefix(w.state.Ref.Applied, w.sent()+".")
}

// hasSameResult reports whether a live resource is as a whole what the last write made of this declaration.
func (w *write) hasSameResult(live map[string]any) bool {
	return len(w.r.HashKey) > 0 && w.state.Ref.Applied == w.sent()+"."+w.result(live)
}

// isUpToDate reports whether the merged request would change nothing. With a record of the last write, that also holds for values
// that Azure hides or rewrites.
func (w *write) isUpToDate(live map[string]any) bool {
	switch ref := w.state.Ref; {
	case hasFailed(live), w.mark(live) != tagOf(live, OwnerTag), ref.Applied == appliedUnknown, w.hidden == hiddenUnknown, w.drops:
		return false
	case ref.Applied == "" || len(w.r.HashKey) == 0 || len(w.r.Unevaluated) > 0,
		w.hasCreatedAbove(w.address): // The record is about a resource that was deleted with its parent.
		return w.isShown(live)
	case !w.isSameDeclaration():
		return false
	case w.hidden == hiddenLocked, w.isShown(live):
		return true
	case ref.Fields == "":
		return w.hasSameResult(live)
	}
	f := w.fingerprints()
	return !slices.ContainsFunc(w.changes(live), func(p pair) bool { return !slices.Contains(w.ignored, p.pointer) }) &&
		!slices.ContainsFunc(w.signs(live), func(p pair) bool { return !f.recorded[f.of(p)] })
}

// noteApplied records in the reference what Azure has made of the merged request.
func (w *write) noteApplied(live map[string]any) {
	ref := &w.state.Ref
	ref.Applied, ref.Fields, ref.Inline = "", "", slices.Compact(slices.Sorted(slices.Values(w.inline)))
	if len(w.r.HashKey) == 0 || w.facts().has(isAction) {
		return
	}
	f := w.fingerprints()
	var all []string
	w.fields(live).walk(func(p pair) any {
		if slices.Contains(w.ignored, p.pointer) { // The value remains that of another client.
			p.live = p.declared
		}
		if p.differs() || p.declared != nil && len(all) < maxFingerprints {
			all = append(all, f.of(p))
		}
		return nil
	})
	for _, p := range w.signs(live) {
		all = append(all, f.of(p))
	}
	ref.Applied, ref.Fields = w.sent()+"."+w.result(live), strings.Join(all, "")
}

// Reread implements [extension.Target].
func (t *Target) Reread(ctx context.Context, r extension.Resource) (extension.Ref, error) {
	w, err := t.newWrite(r)
	if err != nil || !w.isSameDeclaration() || w.facts().has(noGet) {
		return r.Recorded, err
	}
	live, err := w.readBy(ctx, t.read)
	if live == nil || w.merge(live) != nil {
		return r.Recorded, err
	}
	w.readHidden(ctx, live)
	w.noteApplied(live)
	ref := r.Recorded
	ref.Applied, ref.Fields = w.state.Ref.Applied, w.state.Ref.Fields
	return ref, nil
}

// Compare implements [extension.Target].
func (t *Target) Compare(ctx context.Context, r extension.Resource) (differences []extension.Difference, _ error) {
	w, err := t.newWrite(r)
	if err != nil {
		return nil, err
	}
	live, err := w.readBy(ctx, t.read)
	switch {
	case err != nil || isUnreadable(live):
		return nil, err
	case w.unshown != nil:
		return nil, w.unshown
	case live == nil:
		return nil, core.Errorf(core.CodeNotFound, "%s does not exist in Azure", w.address).WithTarget(w.id)
	}
	if err := w.claim(ctx, live); err != nil {
		return nil, err
	}
	onlyTags := w.state.Ref.Fields == "" && w.hasSameResultApartFromTags(live)
	for _, p := range w.changes(live) {
		if !onlyTags || strings.HasPrefix(p.pointer, "/tags/") {
			differences = append(differences, extension.Difference{Path: p.pointer, Expected: p.declared, Actual: p.live})
		}
	}
	return differences, nil
}

// hasSameResultApartFromTags is [write.hasSameResult] for a resource whose tags may have changed. It serves the records without fields.
func (w *write) hasSameResultApartFromTags(live map[string]any) bool {
	tags := w.tags(live)
	if mark := tagOf(live, OwnerTag); mark != "" {
		tags[OwnerTag] = mark
	}
	return w.hasSameResult(live) || w.hasSameResult(withTags(live, tags))
}
