package azure

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// write is the state of one call of Apply or Preview.
type write struct {
	*Target
	address
	r extension.Resource
	// declared is the template's body without the mark. body is the request, which [write.merge] completes from the live resource.
	declared, body map[string]any
	merged
	// state has what is known of the resource so far.
	state extension.State
	// hidden is what [write.readHidden] has last found out.
	hidden string
	// unshown is the refusal to read a child that shows declared values.
	unshown error
	// keptTags holds the tags of its scope that a resource of the type Microsoft.Resources/tags must keep.
	keptTags map[string]any
}

func (t *Target) newWrite(r extension.Resource) (w *write, err error) {
	w = &write{Target: t, r: r, body: withoutMark(withoutNulls(r.Properties).(map[string]any))}
	delete(w.body, "id")
	w.declared = w.body
	w.state.Ref = extension.Ref{
		ID: r.ID, Type: r.Type, APIVersion: r.APIVersion, Owner: r.Owner,
		UID: cmp.Or(r.Recorded.UID, r.UID), Requested: r.Recorded.Requested, Applied: r.Recorded.Applied,
		Fields: r.Recorded.Fields, Inline: r.Recorded.Inline,
	}
	switch w.address, err = addressOf(w.state.Ref); {
	case w.facts().has(isAction):
		w.state.Ref.Applied = "" // Several declarations share this record, and the parent shows the result of each.
	case w.isTagsOfScope():
		w.body["properties"] = withoutMark(propertiesOf(w.body))
	}
	return w, err
}

// Identify implements [extension.Target].
func (t *Target) Identify(_ context.Context, r extension.Resource) (extension.State, error) {
	w, err := t.newWrite(r)
	if err != nil {
		return extension.State{}, err
	}

	t.expect(w.address)
	return w.state, nil
}

// Preview implements [extension.Target]. It reads the resource and predicts its state from the known values. Azure
// validates nothing, so a preflight sends no request.
func (t *Target) Preview(ctx context.Context, r extension.Resource) (extension.State, error) {
	if r.Mode == extension.Preflight {
		return t.Identify(ctx, r)
	}

	w, err := t.newWrite(r)
	if err != nil {
		return extension.State{}, err
	}
	live, err := w.readBy(ctx, t.readExpected)
	if err != nil {
		return w.state, err
	}
	if live == nil {
		w.state.Properties = maps.Clone(w.body)
		w.state.Properties["id"], w.state.Properties["type"], w.state.Properties["name"] = w.id, r.Type, w.state.Ref.ID.Name()
		return w.state, nil
	}
	if err := w.claim(ctx, live); err != nil {
		return w.state, err
	}
	if err := w.merge(live); err != nil {
		return w.state, err
	}
	w.readHidden(ctx, live)
	s := w.state
	if s.Before, s.Properties = withoutMark(live), withoutMark(live); w.isUpToDate(live) {
		s.Unchanged = true
		return s, nil
	}
	s.Properties = maps.Clone(overlay("", s.Before, w.body).(map[string]any))
	if w.body["tags"] != nil && len(r.Unevaluated) == 0 {
		s.Properties["tags"] = w.tags(live)
	}
	if w.isTagsOfScope() && len(r.Unevaluated) == 0 {
		s.Properties["properties"] = w.body["properties"]
	}
	switch {
	case hasFailed(live):
		s.Note = "its last operation in Azure failed"
	case w.hidden == hiddenUnknown:
		s.Note = "Azure does not show its values, so it is written each time"
	case w.isShown(live) && w.mark(live) != tagOf(live, OwnerTag) && !r.Owner.IsZero():
		s.Note = "it gets the tag of its new owner"
	case w.isShown(live):
		s.Note = "its declaration has changed in a way that Azure does not show, such as a property that is no longer set"
	}
	return s, nil
}

// Apply implements [extension.Target].
func (t *Target) Apply(ctx context.Context, r extension.Resource) (extension.State, error) {
	w, err := t.newWrite(r)
	if err != nil {
		return extension.State{}, err
	}
	if r.Patch {
		return extension.State{Ref: r.Recorded}, w.patchTags(ctx)
	}
	action, read := "create", t.readExpected
	err = t.retry(ctx, w.address, r.Hooks, func() error {
		live, err := w.readBy(ctx, read)
		if read = t.read; err != nil {
			return err
		}
		if live == nil {
			return w.create(ctx)
		}
		action = "update"
		return w.update(ctx, live)
	})
	if err = t.explain(ctx, action, w.address, err); err != nil && ctx.Err() == nil && action == "create" && w.state.Ref.UID != "" {
		e := *core.AsError(err)
		e.Message += "; it exists in Azure nonetheless, and has been recorded"
		err = &e
	}
	return w.state, err
}

// mark returns the mark that the resource must have, or "" for none. The live resource is nil before its creation.
func (w *write) mark(live map[string]any) string {
	has := tagOf(live, OwnerTag)
	switch {
	case w.facts().has(noTags), live == nil && !w.takesTags(), live != nil && has == "" && !strings.HasPrefix(w.state.Ref.UID, uidMarked):
		return ""
	case isOwner(has, w.r.Owner), w.state.Found:
		return has
	case !w.r.Owner.IsZero():
		return markFor(w.r.Owner)
	case live != nil && (!strings.HasPrefix(has, markNone) || len(w.r.Unevaluated) > 0):
		return has
	}
	// Deployments often have a new name each time, and so no record. The mark tells the next one that a property was removed.
	return markNone + ":" + digest(nil, shapeOf(w.declared))[:8] + inlineMark(w.inline)
}

// tags returns the tags that the resource must have, apart from the mark. A template that declares none leaves them alone.
func (w *write) tags(live map[string]any) map[string]any {
	tags := map[string]any{}
	for name, v := range tagsOf(withoutMark(live)) {
		_, declared := field(tagsOf(w.body), name)
		if declared == nil && (w.body["tags"] == nil || isKeptTag(name)) {
			tags[name] = v
		}
	}
	maps.Copy(tags, tagsOf(w.body))
	return tags
}

// isShown reports whether a live resource shows all declared values, and no tag that a write would remove.
func (w *write) isShown(live map[string]any) bool {
	if w.isTagsOfScope() && len(w.r.Unevaluated) == 0 && len(tagsOf(propertiesOf(live))) != len(tagsOf(propertiesOf(w.body))) {
		return false
	}
	return shows("", live, w.body) && (len(w.r.Unevaluated) > 0 || len(w.tags(live)) == len(tagsOf(withoutMark(live))))
}

// record stores the reference before the next step.
func (w *write) record() error {
	if w.r.Record == nil {
		return nil
	}
	return w.r.Record(w.state.Ref)
}

func (w *write) create(ctx context.Context) error {
	ref := &w.state.Ref
	ref.UID, ref.Applied, w.state.Found, w.state.Note = "", "", false, ""
	if err := w.merge(nil); err != nil {
		return err
	}
	earlier := ref.Requested // Some types stay invisible while an interrupted creation is in progress.
	if !w.r.Owner.IsZero() {
		ref.Requested = time.Now().UTC()
		if err := w.record(); err != nil {
			return err
		}
	}
	accepted, err := w.put(ctx, nil)
	if err == nil || ctx.Err() != nil {
		return err
	}
	// A resource whose provisioning has failed usually exists.
	r := refusalOf(err)
	refused := !accepted && r.status >= 400 && r.status < 500
	switch live, readErr := w.read(ctx, w.address); {
	case live != nil && (accepted || w.originOf(live, *ref) == made):
		ref.UID, ref.Requested = uidOf(live), time.Time{}
	case refused, live == nil && readErr == nil && accepted && r.status == http.StatusOK:
		ref.UID, ref.Requested = "", earlier
	}
	return err
}

func (w *write) update(ctx context.Context, live map[string]any) error {
	if provisioningState(live) == "deleting" {
		return errBusy
	}
	if err := w.claim(ctx, live); err != nil {
		return err
	}
	if isBusy(live) {
		return errBusy
	}
	if !isFinal(live) && (!w.r.Recorded.Requested.IsZero() || w.r.Recorded.Applied == appliedUnknown) { // A write was interrupted.
		var err error
		if live, _, err = w.awaitResult(ctx, live, nil, false); err != nil {
			return err
		}
	}
	if err := w.merge(live); err != nil {
		return err
	}
	w.readHidden(ctx, live)
	if w.state.Unchanged = w.isUpToDate(live); w.state.Unchanged {
		w.finish(live)
		return nil
	}
	if ref := &w.state.Ref; ref.Applied != "" && ref.Applied != appliedUnknown {
		ref.Applied = appliedUnknown
		if err := w.record(); err != nil {
			return err
		}
	}
	_, err := w.put(ctx, live)
	return err
}

// put writes the resource and waits for its operation. The live resource is nil for a creation.
func (w *write) put(ctx context.Context, live map[string]any) (accepted bool, _ error) {
	body, tags, mark := maps.Clone(w.body), w.tags(live), w.mark(live)
	if mark == "" && w.facts().has(hasTags) && w.state.Ref.UID != "" { // An earlier release has made it without the mark.
		mark = markFor(w.r.Owner)
	}
	if mark != "" {
		tags[OwnerTag] = mark
	}
	if len(tags) > 0 {
		body["tags"] = tags
	}
	w.addKeptTags(body)
	first, err := w.send(ctx, request{
		method: http.MethodPut, path: w.id, version: w.version, body: body, ifAbsent: live == nil, ifMatch: w.etag,
	})
	if err != nil {
		return false, w.register(ctx, w.address, err)
	}
	unmarked := live == nil && !w.r.Owner.IsZero() && (mark == "" || first.body != nil && tagOf(first.object(), OwnerTag) == "")
	if unmarked { // Only the record will show who has made it.
		w.state.Ref.UID = uidUnmarked
		if err := w.record(); err != nil {
			return true, err
		}
	}
	last, err := w.await(ctx, first, w.r.Hooks)
	if err != nil {
		return true, err
	}
	return true, w.complete(ctx, last.object(), live, unmarked, first.isAsync())
}

// complete determines the result of a write from Azure's answer. before is nil for a creation.
func (w *write) complete(ctx context.Context, answer, before map[string]any, unmarked, polled bool) (err error) {
	written := w.view(w.ownFields(answer))
	result, visible := written, true
	// The next run compares with a GET, which may differ from the response to a PUT, also in the time of creation.
	if result["id"] == nil || !isFinal(result) || before != nil || unmarked || !w.isShown(result) || w.hasSecret(ctx) ||
		len(w.facts().shown) > 0 || (createdAt(result) != "" && !polled) {
		if result, visible, err = w.awaitResult(ctx, written, before, polled); err != nil {
			return err
		}
	}
	if before == nil {
		w.noteCreated(w.address)
	}
	if hasFailed(result) {
		r := &refusal{status: http.StatusOK}
		r.add(cloudError{Message: "its provisioning state is " + provisioningState(result)})
		return r
	}
	w.readHidden(ctx, result)
	if w.finish(result); !visible && w.state.Ref.UID != "" { // A deletion must not take it for gone.
		w.state.Ref.UID, w.state.Ref.Requested = strings.TrimSuffix(w.state.Ref.UID, createdAt(result)), time.Now().UTC()
	}
	if isUnreadable(result) && written["id"] != nil {
		w.state.Properties = withoutMark(written)
	}
	return nil
}

func (w *write) hasSecret(ctx context.Context) bool {
	text, _ := json.Marshal(w.body) // The body comes from JSON.
	return redact.Text(ctx, string(text)) != string(text)
}

// finish completes the state from the resource as it is after the write.
func (w *write) finish(live map[string]any) {
	s := &w.state
	if s.Properties, s.Ref.UID, s.Ref.Requested = withoutMark(live), "", (time.Time{}); !s.Found && !w.r.Owner.IsZero() {
		s.Ref.UID = uidOf(live)
	}
	w.noteApplied(live)
}
