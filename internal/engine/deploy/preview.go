package deploy

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/template"
)

// Preview predicts the changes of a deployment from the live state of its targets and the control plane. It only
// reads and performs dry runs. A resource in a scope that does not exist yet is reported as a Create. Problems
// that Deploy would detect before creating anything are returned as errors, as in Validate. A missing
// namespace, which it would only detect later, is reported as the reason of a Create.
//
// Expressions read the predicted state of other resources: all of it for a resource that stays as it is, and otherwise the
// values that are certain. A change has no ID if that is not among them.
//
// [Request].Previous lists the resources of an earlier deployment with the same name. Those that are no longer
// in the template are retained and reported as Ignore.
//
// The data of Kubernetes Secrets and values derived from secure parameters are redacted: the result only shows
// that they change.
func (e *Engine) Preview(ctx context.Context, q Request) ([]change.Change, error) {
	ctx = withRedaction(ctx)
	q.Preflight = true
	r, err := e.start(ctx, q)
	if err != nil {
		return nil, err
	}
	r.previewOnly, r.resumed = true, false
	w := &previewRun{r: r, following: map[*frame]bool{}, written: map[string]*node{}}
	if err := w.predictAll(ctx); err != nil {
		return nil, err
	}
	changes, err := w.changes(ctx)
	if err != nil {
		return nil, err
	}
	if q.Previewed != nil {
		q.Previewed(&Result{Secrets: r.targets.used, Kept: r.kept()})
	}
	changes = append(changes, leftovers(changes, q.Previous)...)
	slices.SortStableFunc(changes, func(a, b change.Change) int {
		return cmp.Or(compareIDs(a.Affected, b.Affected), cmp.Compare(a.Affected.Symbol, b.Affected.Symbol))
	})
	for i := range changes {
		redactChange(ctx, &changes[i])
	}
	return changes, nil
}

// leftovers returns a change for each resource of an earlier deployment that is certainly no longer in the template.
func leftovers(changes []change.Change, previous []core.Output) (left []change.Change) {
	planned := map[string]bool{}
	var unidentified []change.Change
	for _, c := range changes {
		if planned[c.Affected.Key()] = true; c.Unidentified {
			unidentified = append(unidentified, c)
		}
	}
	for _, a := range JournalAffected(previous) {
		if a.ID != "" && !planned[a.Key()] && !slices.ContainsFunc(unidentified, func(c change.Change) bool { return c.MayBe(a) }) {
			left = append(left, change.Change{
				Affected: a, Action: change.Ignore, Reason: change.Leftover,
				Detail: "created by an earlier deployment with this name; it is no longer in the template and will not be deleted",
			})
		}
	}
	return left
}

// previewRun is the state of one Preview call. Its fields are guarded by run.mu.
type previewRun struct {
	r *run
	// following holds the deployments whose second pass has begun.
	following map[*frame]bool
	// written holds the nodes that have their prediction, by [Affected.Key].
	written map[string]*node
	// inexact reports that the draft may lack a write.
	inexact bool
}

// predictAll makes both passes, and returns the error with which the deployment would fail.
func (w *previewRun) predictAll(ctx context.Context) error {
	root := w.r.root
	if root == nil {
		return nil
	}
	if err := w.dryRun(ctx, root); err != nil {
		return err
	}
	if err := w.previewObjects(ctx, root); err != nil {
		return err
	}
	if err := root.failure(); err != nil {
		return err
	}
	if err := w.follow(ctx, root); err != nil {
		return err
	}
	if err := root.failure(); err != nil {
		return err
	}
	w.forgetMovedScopes()
	return root.checkOutputs()
}

// dryRun previews a deployment as Validate does, but assumes that missing scopes will be created, and only identifies
// Kubernetes objects. It leaves the nested deployments that have dependencies to the second pass.
func (w *previewRun) dryRun(ctx context.Context, f *frame) error {
	f.plan.Assume(func(q template.Query) (any, bool) { return w.answer(ctx, f, q) })
	for _, n := range f.nodes {
		switch {
		case n.res.Uncertain:
			n.predicted.unknown = "its condition, count or name is only known during deployment"
		case n.checkSupported() != nil:
			n.err = n.checkSupported() // bindAll skips nodes that have an error.
			n.predicted.unknown = n.err.Error()
		}
	}
	if err := w.resolveTargets(ctx, f); err != nil {
		return err
	}
	if err := f.bindAll(ctx); err != nil {
		return err
	}
	for _, n := range f.nodes {
		switch {
		case n.predicted.unknown != "":
			n.err = nil
		case n.res.Extension == nil && core.IsCode(n.err, core.CodeInvalidResourceType):
			n.predicted.unknown, n.err = n.err.Error(), nil
		case n.err != nil || n.res.Existing || n.res.Deployment && len(n.needs) > 0:
		case n.res.Deployment:
			if err := w.dryRunNested(ctx, n); err != nil {
				return err
			}
		case n.bound:
			n.err = w.claim(n.ref.ID, n)
		}
	}
	return nil
}

func (w *previewRun) claim(id core.ID, n *node) error {
	w.r.mu.Lock()
	defer w.r.mu.Unlock()
	return w.r.claim(id, &n.item)
}

// resolveTargets resolves the targets of the imports whose configuration is known.
func (w *previewRun) resolveTargets(ctx context.Context, f *frame) error {
	used := map[*template.Extension]bool{}
	for _, n := range f.nodes {
		used[n.res.Extension] = true
	}
	for _, d := range f.plan.Deleted {
		used[d.Extension] = true
	}
	known, err := f.readDestinations(func(x *template.Extension) bool { return used[x] })
	if err != nil {
		return err
	}
	return f.r.forEach(ctx, len(known), func(i int) error {
		if err := f.r.targets.resolve(ctx, f.destinations[known[i]].dest); err != nil && !isScopeMissing(err) {
			return wrapImportError(ctx, known[i], err)
		}
		return nil
	})
}

func (w *previewRun) dryRunNested(ctx context.Context, n *node) error {
	p, err := n.f.plan.Nested(n.res, nil)
	if template.NeedsRuntime(err) {
		n.predicted.unknown = "the resources of the nested deployment are only known during deployment"
		return nil
	}
	if err != nil {
		n.err = err
		return nil
	}
	if n.child, err = n.f.r.newFrame(n, p); err != nil {
		return err
	}
	n.err = n.child.checkOutputs()
	return w.dryRun(ctx, n.child)
}

// previewObjects previews the Kubernetes objects of a deployment and its nested deployments in parallel. Their targets know
// by then how many there are, and so whether to read them together.
func (w *previewRun) previewObjects(ctx context.Context, f *frame) error {
	var objects []*node
	f.walk(func(n *node) {
		if n.desired != nil && n.bound && n.unsupported == nil {
			objects = append(objects, n)
		}
	})
	return w.r.forEach(ctx, len(objects), func(i int) error {
		n := objects[i]
		n.predicted.stated, n.desired = n.desired, nil
		n.err = cmp.Or(redact.From(ctx).Error(w.previewObject(ctx, n, n.predicted.stated)), n.err)
		return nil
	})
}

func (w *previewRun) previewObject(ctx context.Context, n *node, props map[string]any) error {
	s, err := n.dest.target.Preview(ctx, extension.Resource{
		Type: n.res.Type, APIVersion: n.res.APIVersion, Properties: props, Owner: w.r.req.Owner, PreviewOnly: true,
	})
	n.preview, n.previewMeta, n.before, n.ref.UID = s.Properties, s.Metadata, s.Before, s.Ref.UID
	return err
}

// changes returns the changes of all nodes, and predicts those of the deletedResources entries.
func (w *previewRun) changes(ctx context.Context) ([]change.Change, error) {
	missing, err := w.r.missingNamespaces(ctx)
	if err != nil {
		return nil, err
	}
	changes := []change.Change{}
	w.r.root.walk(func(n *node) {
		if c := n.predicted.change; c != nil {
			if c.Action == change.Create && missing[n] != "" {
				c.Reason, c.Detail = change.Refused, missing[n]
			}
			changes = append(changes, c.WithConsequences(n.ref.ID, n.before, ifNil(n.preview, n.predicted.stated))...)
		}
	})
	removals, err := w.predictRemovals(ctx)
	return append(changes, removals...), err
}

func ifNil(object, other map[string]any) map[string]any {
	if object == nil {
		return other
	}
	return object
}

// change predicts the change to one resource. It returns nil for a nested deployment whose resources are
// reported individually.
func (w *previewRun) change(ctx context.Context, n *node) (c *change.Change, err error) {
	c = &change.Change{Affected: n.describePlanned()}
	switch {
	case n.res.Extension != nil && n.id.Provider == "":
		c.Affected.ID, c.Unidentified = "", true
	case n.res.Extension == nil:
		c.Unidentified = c.Affected.ID == "" || n.res.Uncertain || n.res.Deployment && !n.res.Existing
	default: // Other extensions identify their resources themselves.
		c.Unidentified = n.dest == nil || !n.isKubernetes() && !n.res.Existing && n.ref.ID.IsZero()
	}
	switch {
	case n.res.Existing:
		c.Set(change.Ignore, change.Existing, "it is declared as existing and is only read")
	case n.predicted.unknown != "":
		c.Set(change.Unknown, change.UnknownValue, n.predicted.unknown)
	case n.res.Deployment:
		return nil, nil
	case n.inAzure():
		n.compareAzure(c)
		c.Unknown = n.predicted.unevaluated
	case n.res.Extension == nil:
		err = w.compareControlPlane(ctx, n, c)
	default:
		err = w.compareExtension(ctx, n, c)
	}
	if c.Detail == "" && n.predicted.refusal != "" {
		c.Reason, c.Detail = change.Refused, n.predicted.refusal
	}
	if c.Action != change.Ignore {
		c.ID = n.predicted.resource
	}
	if draft := w.r.req.Draft; draft != nil && c.Action == change.None && !c.ID.IsZero() && draft.ChangesSecrets(ctx, c.ID) {
		c.Set(change.Update, change.HiddenValue, "a secret value changes")
	}
	return c, err
}

// compareControlPlane fills in the change to a control plane resource.
func (w *previewRun) compareControlPlane(ctx context.Context, n *node, c *change.Change) error {
	live, err := w.r.api.Get(ctx, n.res.ID, n.res.APIVersion)
	missing := core.IsCode(err, core.CodeNotFound)
	if err != nil && !missing {
		return wrapNodeError(n, err)
	}
	options, err := n.f.plan.Options(n.res)
	if err != nil {
		return err
	}
	body, unknown, err := n.f.plan.KnownBody(n.res)
	if err != nil {
		return err
	}
	switch c.Unknown = unknown; {
	case missing && n.res.Patch:
		c.Set(change.Unknown, change.Refused, "cannot PATCH a resource that does not exist")
	case missing:
		c.Action, c.After = change.Create, writableFields(body)
		if n.preview != nil {
			c.After = writableFields(n.preview)
		}
	case options.OnlyIfNotExists:
		leaveUnchanged(c)
	case n.preview != nil:
		compare(c, writableFields(live), writableFields(n.preview))
	default:
		comparePartial(c, writableFields(live), writableFields(body), unknown)
	}
	return nil
}

// compareExtension fills in the change to an extension resource.
func (w *previewRun) compareExtension(ctx context.Context, n *node, c *change.Change) error {
	if reason, detail := n.whyNotComparable(); detail != "" {
		c.Set(change.Unknown, reason, detail)
		return nil
	}
	props, unknown, err := n.knownWithoutPreview()
	if err != nil {
		return err
	}
	ref, dest := n.ref, n.dest
	c.Unknown = unknown
	if !n.bound {
		if dest.target == nil { // The scope does not exist yet.
			c.Action, c.After = change.Create, props
			return nil
		}
		ref = extension.Ref{Type: n.res.Type, APIVersion: n.res.APIVersion, Identifiers: identifiersOf(n.id)}
	}
	options, err := n.f.plan.Options(n.res)
	if err != nil {
		return err
	}
	// Only Kubernetes previews reveal whether the resource already exists.
	if n.preview != nil && n.ref.UID == "" && strings.EqualFold(n.id.Provider, providerKubernetes) {
		c.Action, c.After = change.Create, omitServerFields(n.preview)
		return nil
	}
	s := extension.State{Ref: ref, Properties: n.before}
	if n.before == nil {
		s, err = dest.target.Get(ctx, ref)
		n.before = s.Properties
	}
	switch {
	case core.IsCode(err, core.CodeNotFound), core.IsCode(err, core.CodeInvalidTemplate): // Its kind may not be installed yet.
		c.Action, c.After = change.Create, props
		if n.preview != nil {
			c.After = omitPaths(omitServerFields(n.preview), "/systemData", "/properties/provisioningState")
		}
	case err != nil:
		return wrapNodeError(n, err)
	case options.OnlyIfNotExists:
		leaveUnchanged(c)
	case n.preview != nil:
		compare(c, n.comparableFields(s.Properties), n.comparableFields(n.preview))
	default:
		comparePartial(c, omitServerFields(s.Properties), omitServerFields(props), unknown)
	}
	if c.Affected.Identity == nil && s.Ref.UID != "" {
		c.Affected.Identity = &Identity{ConfigID: dest.configID, UID: s.Ref.UID}
	}
	return nil
}

// whyNotComparable says why an extension resource cannot be compared with its live state, or returns "".
func (n *node) whyNotComparable() (change.Reason, string) {
	switch {
	case n.dest == nil:
		return change.UnknownValue, "its target is only known during deployment"
	case n.id.Provider == "":
		return change.UnknownValue, "its ID is only known during deployment"
	case n.unsupported != nil:
		return change.NoPreview, n.unsupported.Error()
	}
	return 0, ""
}

// comparableFields returns the part of an extension resource that a write determines.
func (n *node) comparableFields(object map[string]any) map[string]any {
	if n.predicted.resource.IsZero() {
		return predictableFields(object, n.previewMeta)
	}
	fields := omitPaths(object, "/systemData")
	fields["properties"] = writableFields(object)["properties"]
	return fields
}

func leaveUnchanged(c *change.Change) {
	c.Set(change.Ignore, change.AlreadyExists, "it already exists and onlyIfNotExists is set")
}

// knownWithoutPreview evaluates the known properties of an extension resource, unless it has a preview.
func (n *node) knownWithoutPreview() (props map[string]any, unknown []string, err error) {
	if n.preview != nil {
		return nil, nil, nil
	}
	return n.f.plan.Known(n.res)
}

// predictableFields returns an object without the values that a preview cannot predict.
func predictableFields(object map[string]any, a *extension.PreviewMetadata) map[string]any {
	object = omitServerFields(object)
	if a != nil {
		object = omitPaths(object, slices.Concat(a.ReadOnly, a.Unknown, a.Calculated, a.Unevaluated)...)
	}
	return object
}

func wrapNodeError(n *node, err error) error {
	e := core.AsError(err)
	return core.Errorf(e.Code, "resource %s: %w", n.title(), err).WithTarget(n.name()).WithDetails(e.Details...)
}

// compare sets the action and the property changes from the current and the predicted state.
func compare(c *change.Change, before, after map[string]any) {
	c.Before, c.After = before, after
	if c.Delta = diffObjects("", before, after); len(c.Delta) > 0 {
		c.Action = change.Update
		return
	}
	c.Action = change.None
}

// comparePartial is like compare for a partly known resource. It predicts the state by merging the known values
// into the live state.
func comparePartial(c *change.Change, live, known map[string]any, unknown []string) {
	after, _ := deepMerge(live, known).(map[string]any)
	compare(c, live, after)
	if len(unknown) == 0 {
		return
	}
	c.Reason, c.Detail = change.UnknownValue, "only known during deployment: "+strings.Join(unknown, ", ")
	if c.Action == change.None {
		c.Action, c.Certainty = change.Update, change.Potential
	}
}

// deepMerge merges two values recursively. Values in override take precedence.
func deepMerge(base, override any) any {
	a, ok := base.(map[string]any)
	b, both := override.(map[string]any)
	if !ok || !both {
		return override
	}
	out := make(map[string]any, len(a))
	maps.Copy(out, a)
	for k, v := range b {
		out[k] = deepMerge(a[k], v)
	}
	return out
}

// writableFields returns a control plane resource without its server-managed fields and defaults.
func writableFields(full map[string]any) map[string]any {
	out := map[string]any{}
	for _, name := range controlPlaneFields {
		if v, ok := full[name]; ok && v != nil {
			out[name] = v
		}
	}
	if out["location"] == "global" { // the default
		delete(out, "location")
	}
	if tags, ok := out["tags"].(map[string]any); ok && len(tags) == 0 {
		delete(out, "tags")
	}
	props, ok := out["properties"].(map[string]any)
	if !ok {
		return out
	}
	writable := omitPaths(props, "/provisioningState", "/status", "/recipe/recipeStatus")
	if recipe, ok := writable["recipe"].(map[string]any); ok {
		if recipe["name"] == "default" {
			delete(recipe, "name") // omitPaths has copied it.
		}
		if len(recipe) == 0 {
			delete(writable, "recipe")
		}
	}
	out["properties"] = writable
	return out
}

// omitServerFields returns a Kubernetes object without the fields that the cluster manages. Resources of other
// extensions do not have these fields.
func omitServerFields(object map[string]any) map[string]any {
	return omitPaths(object, "/status", "/metadata/uid", "/metadata/resourceVersion", "/metadata/generation",
		"/metadata/creationTimestamp", "/metadata/managedFields", "/metadata/selfLink")
}

// omitPaths returns a copy of an object without the values at the given JSON pointers. The objects along each
// path are copied too.
func omitPaths(object map[string]any, pointers ...string) map[string]any {
	out := make(map[string]any, len(object))
	maps.Copy(out, object)
	for _, pointer := range pointers {
		name, rest, deeper := strings.Cut(strings.TrimPrefix(pointer, "/"), "/")
		name = core.UnescapePointer(name)
		if !deeper {
			delete(out, name)
		} else if inner, ok := out[name].(map[string]any); ok {
			out[name] = omitPaths(inner, "/"+rest)
		}
	}
	return out
}
