package deploy

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/azureid"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
)

// prediction is what a preview has found out about an item.
type prediction struct {
	// stated holds the known part of the item's body, and unknown the JSON pointers of the rest.
	stated  map[string]any
	unknown []string
	// preflight is the result of the dry run that has preceded the run, if there was one.
	preflight *extension.State
	// refusal says why the item's target does not accept it yet.
	refusal string
	// before is the live resource, and after the result of the dry run. Each is nil if there is none.
	before, after map[string]any
	// change is nil for a nested deployment whose resources have their own.
	change *change.Change
	// state returns what reference() would, or nil if that is not known. It is guarded by run.mu, and set last.
	state func() any
}

// simulate is [item.write] for a preview: it finds the item's change by a dry run. It returns a state only for an estimate.
func (it *item) simulate(ctx context.Context, onlyIfNotExists bool) (state *extension.State, err error) {
	p := &it.predicted
	if onlyIfNotExists {
		if state, err = it.readLive(ctx, it.reference()); err != nil {
			return nil, it.reject(err)
		}
	}
	var c change.Change
	if state != nil {
		it.markFound(*state)
		p.before = state.Properties
		c.Set(change.Ignore, change.AlreadyExists, "it already exists and onlyIfNotExists is set")
	} else if c, state, err = it.simulateWrite(ctx); err != nil {
		return nil, err
	}
	c.Address, c.Affected = it.name(), it.describePlanned()
	switch {
	case it.provider == "":
	case it.inControlPlane(): // Its ID identifies it, even before it exists.
		c.Affected.Identity = &Identity{ConfigID: it.dest.configID, UID: it.ref.ID.Key()}
	case p.before != nil && state.Ref.UID != "":
		c.Affected.Identity = &Identity{ConfigID: it.dest.configID, UID: state.Ref.UID}
	}
	if p.change = &c; it.r.partial {
		return nil, nil
	}
	return state, nil
}

// simulateWrite returns the change that writing the item makes, and the state that the write would return.
func (it *item) simulateWrite(ctx context.Context) (c change.Change, _ *extension.State, err error) {
	p := &it.predicted
	if p.stated, err = it.producer.body(ctx); err != nil {
		return c, nil, err
	}
	registerSecretData(ctx, it.declared.Type, p.stated)
	res := it.resource(p.stated)
	res.Recorded, res.Unevaluated = it.reference(), p.unknown
	it.relate(ctx, &res)
	s, err := it.dryRun(ctx, res)
	if err == nil {
		err = it.checkRetention(ctx, p.stated)
	}
	switch unsupported := core.IsCode(err, extension.CodePreviewNotSupported); {
	case unsupported && it.r.partial:
		return change.Unpredictable(change.NoPreview, err.Error()), &s, nil
	case unsupported, err == nil && s.Ref.ID.IsZero() && !it.r.partial:
		it.r.noteInexact()
		return c, nil, core.Errorf(extension.CodePreviewNotSupported, "its extension cannot preview it")
	case err != nil:
		return c, nil, it.reject(err)
	}
	p.before, p.after = s.Before, s.Properties
	it.noteOutcome(s)
	if c = it.compare(s); !it.r.partial {
		return it.estimate(ctx, c, s)
	}
	if c.ID = it.ref.ID; c.Detail == "" && cmp.Or(s.Note, p.refusal) != "" {
		c.Reason, c.Detail = change.Refused, cmp.Or(s.Note, p.refusal)
	}
	if draft := it.r.req.Draft; draft != nil && it.inControlPlane() {
		c = draft.Explain(ctx, c)
	}
	return c, &s, nil
}

// reject notes that a preview fails where the real run would.
func (it *item) reject(err error) error {
	it.r.mu.Lock()
	defer it.r.mu.Unlock()
	it.r.previewState.refused = true
	return err
}

func (it *item) isKubernetes() bool { return strings.EqualFold(it.provider, providerKubernetes) }

func (it *item) inControlPlane() bool {
	if !it.bound {
		return false
	}
	_, ok := it.dest.target.(extension.ControlPlane)
	return ok
}

// dryRun returns the live resource in Before, and in Properties what the write would make of it. The latter is nil if the target
// cannot say that yet.
func (it *item) dryRun(ctx context.Context, res extension.Resource) (s extension.State, err error) {
	s.Ref = it.ref
	switch {
	case it.r.req.IdentifyOnly:
	case azureid.IsARMID(it.publicID): // Azure's target reads the resource itself, and accepts unknown values.
		return it.dest.target.Preview(ctx, res)
	case it.predicted.preflight != nil:
		s = *it.predicted.preflight
	case it.inControlPlane() && it.r.req.Draft != nil:
		s.Properties, err = it.writeDraft(ctx, res)
	case len(res.Unevaluated) == 0:
		previewed, refusal := it.dest.target.Preview(ctx, res)
		if err = it.excuse(refusal); refusal == nil {
			s = previewed
			it.bindRef(it.dest, it.id, s.Ref)
		}
	}
	if err != nil || s.Before != nil || it.isKubernetes() && s.Properties != nil && s.Ref.UID == "" {
		return s, err // The dry run of a cluster shows whether the object exists.
	}
	live, err := it.readLive(ctx, it.ref)
	if live != nil {
		s.Before, s.Ref.UID, s.Owner = live.Properties, live.Ref.UID, live.Owner
	}
	return s, err
}

// readLive returns the state of the item's resource, or nil if it does not exist.
func (it *item) readLive(ctx context.Context, ref extension.Ref) (*extension.State, error) {
	switch s, err := it.dest.target.Get(ctx, ref); {
	case err == nil:
		return &s, nil
	case core.IsCode(err, core.CodeNotFound), core.IsCode(err, core.CodeInvalidTemplate): // Its kind may not be installed yet.
		return nil, nil
	default:
		return nil, err
	}
}

// writeDraft writes a control plane resource to the draft. It returns nil if the write is not known well enough for that.
func (it *item) writeDraft(ctx context.Context, res extension.Resource) (map[string]any, error) {
	draft := it.r.req.Draft
	id, body, err := it.dest.target.(extension.ControlPlane).Address(res)
	if err != nil {
		return nil, err
	}
	if it.ref.ID = id; len(res.Unevaluated) == 0 {
		after, _, err := draft.Put(ctx, id, res.APIVersion, body, res.Patch)
		if err == nil {
			return after, draft.Complete(ctx, id)
		}
		it.r.mu.Lock()
		inexact := it.r.previewState.inexact
		it.r.mu.Unlock()
		n, _ := it.producer.(*node) // Only templates declare resources of the control plane.
		switch {
		case core.IsCode(err, core.CodeNotFound): // The deployment may create what is missing.
		case !inexact || n.breaksRule(err):
			return nil, err
		default:
			it.predicted.refusal = "the control plane does not accept it yet: " + err.Error()
		}
	}
	it.r.noteInexact()
	return nil, draft.Invalidate(ctx, id)
}

// compare returns the change that the result of a dry run describes. Without a result, it merges the known values into the live ones.
func (it *item) compare(s extension.State) change.Change {
	p, azure := &it.predicted, azureid.IsARMID(it.publicID)
	c := change.Change{Unknown: p.unknown, Found: s.Found}
	if it.r.req.IdentifyOnly {
		c.Found, c.Owner = it.declared.Patch, s.Owner
	}
	shown := omitServerFields
	if it.provider == "" {
		shown = writableFields
	}
	switch {
	case s.Before == nil && it.declared.Patch:
		c.Set(change.Unknown, change.Refused, "cannot PATCH a resource that does not exist")
		return c
	case s.Before == nil:
		switch c.Action, c.After = change.Create, s.Properties; {
		case s.Properties == nil && it.provider != "":
			c.After = p.stated
		case s.Properties == nil:
			c.After = shown(p.stated)
		case !azure:
			c.After = omitPaths(shown(s.Properties), "/systemData", "/properties/provisioningState")
		}
		return c
	case s.Properties != nil:
		c.Before, c.After = it.comparableFields(s.Before, s.Metadata), it.comparableFields(s.Properties, s.Metadata)
	default:
		c.Before = shown(s.Before)
		c.After, _ = deepMerge(c.Before, shown(p.stated)).(map[string]any)
	}
	c.Action, c.Delta = change.None, diffObjects("", c.Before, c.After)
	if len(c.Delta) > 0 || azure && !s.Unchanged {
		c.Action = change.Update
	}
	if len(p.unknown) > 0 {
		c.Reason, c.Detail = change.UnknownValue, "only known during deployment: "+strings.Join(p.unknown, ", ")
		// A value that Azure does not show looks new, and may well be unchanged.
		if !slices.ContainsFunc(c.Delta, func(d PropertyChange) bool { return !azure || d.Kind != propertyCreated }) {
			c.Action, c.Certainty = change.Update, change.Potential
		}
	}
	return c
}

// comparableFields returns the part of the item's resource that a write determines.
func (it *item) comparableFields(object map[string]any, metadata *extension.PreviewMetadata) map[string]any {
	switch {
	case azureid.IsARMID(it.publicID):
		return omitPaths(object, "/systemData")
	case !it.inControlPlane():
		return predictableFields(object, metadata)
	case !it.r.partial: // Only the real write adds the mark of the recipe's resource.
		return writableFields(omitPaths(object, "/tags/"+core.EscapePointer(radapp.AnnotationOwner)))
	case it.provider == "":
		return writableFields(object)
	}
	fields := omitPaths(object, "/systemData")
	fields["properties"] = writableFields(object)["properties"]
	return fields
}

// estimate takes a dry run for the real write. It returns the change without its values, and the state that expressions read.
func (it *item) estimate(ctx context.Context, found change.Change, s extension.State) (change.Change, *extension.State, error) {
	p := &it.predicted
	registerSecretData(ctx, it.declared.Type, s.Before)
	c := change.Change{Action: found.Action, Paths: changedPaths(ctx, "", found.Delta)}
	hasStatus := !containsFold([]string{"core/ConfigMap", "core/Secret"}, it.declared.Type)
	if c.Action == change.Create && hasStatus || c.Action == change.Update && !it.isKubernetes() || it.declared.Patch {
		it.r.noteInexact()
	}
	if len(c.Paths) == 0 && s.Before != nil && !it.inControlPlane() || it.declared.Patch {
		s.Properties = s.Before // It has a status.
	}
	switch {
	case c.Action == change.Unknown:
		return c, nil, it.reject(core.Errorf(core.CodeNotFound, "%s", found.Detail))
	case it.declared.Patch, c.Action == change.None && it.inControlPlane() && hidesValue(p.stated, p.after):
		c = change.Unpredictable(change.NoPreview, "some values cannot be compared before the run")
	case c.Action == change.Update && len(c.Paths) == 0: // Azure does not show the change.
		c.Paths = []string{"properties"}
	case c.Action == change.Update:
		c.Detail = restartWarning(s.Before, c.Paths)
	}
	it.noteRef(s, true)
	it.noteWritten(s, p.stated)
	c.ID = it.entry.out.ID
	return c, &s, nil
}

// changedPaths flattens changes to the paths of their leaves.
func changedPaths(ctx context.Context, at string, changes []PropertyChange) (paths []string) {
	for _, c := range changes {
		if path := joinPath(at, redactPath(ctx, c.Path)); len(c.Children) == 0 {
			paths = append(paths, path)
		} else {
			paths = append(paths, changedPaths(ctx, path, c.Children)...)
		}
	}
	return paths
}

// hidesValue reports whether shown has a null where sent has a value.
func hidesValue(sent, shown any) bool {
	from, _ := sent.(map[string]any)
	to, _ := shown.(map[string]any)
	return sent != nil && shown == nil ||
		slices.ContainsFunc(slices.Collect(maps.Keys(to)), func(name string) bool { return hidesValue(from[name], to[name]) })
}

// restartWarning describes what an update of the given paths does to the pods of a workload.
func restartWarning(before map[string]any, paths []string) string {
	field, _, _ := core.LookupPointer(before, "/spec/template/spec")
	pod := fieldsOf(field)
	if pod["containers"] == nil || !slices.ContainsFunc(paths, func(p string) bool { return strings.HasPrefix(p, "spec.template.") }) {
		return ""
	}
	volumes, _ := pod["volumes"].([]any)
	if slices.ContainsFunc(volumes, func(v any) bool { return fieldsOf(v)["emptyDir"] != nil }) {
		return "its pods restart and lose the contents of their emptyDir volumes"
	}
	return "its pods restart"
}
