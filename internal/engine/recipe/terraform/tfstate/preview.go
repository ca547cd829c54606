package tfstate

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// Plan is what the program intends to do in a run.
type Plan struct {
	Changes []change.Change
	// Uninstalls holds the action, Delete or Replace, for each release that Helm uninstalls.
	Uninstalls map[HelmRelease]change.Action
	// CreatesUnnamed means that the run may create Kubernetes objects that Changes does not identify.
	CreatesUnnamed bool
}

// Preview completes the changes of a plan with what the proxy and the deletion of leftovers do to the workspace's objects.
func (s *Session) Preview(ctx context.Context, p Plan) (recipe.Preview, error) {
	if s.hadHelmRelease && s.lookupFailed.Load() {
		return recipe.Preview{}, core.Errorf(core.CodeRecipeDeployment, lookupFailure)
	}
	preview := recipe.Preview{Changes: slices.Clone(p.Changes), Internal: []core.ID{s.ID()}}
	for _, key := range slices.Sorted(maps.Keys(s.objects)) {
		o := s.objects[key]
		i := slices.IndexFunc(p.Changes, func(c change.Change) bool { return c.ID.Equal(o.Ref.ID) })
		c, err := change.Change{}, error(nil)
		switch {
		case i >= 0:
			err = s.correct(ctx, o, &preview.Changes[i])
		case o.visible && len(p.Uninstalls) > 0:
			c, err = s.previewUninstall(ctx, o, p.Uninstalls)
		case o.visible, s.keepsReleased(o):
		case s.retain:
			continue // The engine lists it as retained.
		default:
			c, err = s.manager.previewLeftover(ctx, o.handle, false)
			if c.Action == change.Delete && p.CreatesUnnamed && o.Scope.Cluster == s.run.Scope.Cluster {
				c.Set(change.Unknown, change.UnknownValue, "it is deleted unless the run creates an object of this name")
			}
		}
		if err != nil {
			return recipe.Preview{}, err
		}
		if preview.Internal = append(preview.Internal, o.Ref.ID); c.Action != "" {
			preview.Changes = append(preview.Changes, c)
		}
	}
	return preview, nil
}

// correct adjusts a planned change for the deletions that the proxy withholds, and for the rollback of a first run.
func (s *Session) correct(ctx context.Context, o *object, c *change.Change) error {
	deletes := c.Action.Destroys()
	if !deletes && !s.rollsBack(o) {
		return nil
	}
	live, err := s.manager.inspect(ctx, o.handle)
	if err != nil || !live.exists {
		return err
	}
	if deletes {
		return s.withhold(ctx, live, kubernetes.Withholds(live.annotations), c)
	}
	if verdict := live.decide(false); verdict.Action == deletion.Delete {
		c.Set(change.Replace, change.OfVerdict(verdict).Reason, verdict.Reason)
	}
	return nil
}

// withhold changes a deletion into a retention if the rule does not allow it.
func (s *Session) withhold(ctx context.Context, o liveObject, keep deletion.Keep, c *change.Change) error {
	c.Spent = o.spent
	verdict, err := s.judgeDeletion(ctx, o.Ref.ID, keep)
	if err == nil && verdict.Action != deletion.Delete {
		c.Set(change.Retain, change.Kept, verdict.Reason)
	} else if c.Detail == "" {
		c.Detail = verdict.Effect
	} else if verdict.Effect != "" {
		c.Detail += "; " + verdict.Effect
	}
	return err
}

// previewUninstall returns what happens to an object when Helm uninstalls releases. The action is empty if nothing does.
func (s *Session) previewUninstall(ctx context.Context, o *object, uninstalls map[HelmRelease]change.Action) (change.Change, error) {
	live, err := s.manager.inspect(ctx, o.handle)
	action := uninstalls[live.release()]
	if err != nil || !live.exists || action == "" || live.isHook() {
		return change.Change{}, err
	}
	c := change.Change{ID: o.Ref.ID, Action: action, Reason: change.Consequence, Detail: "its Helm release is uninstalled"}
	err = s.withhold(ctx, live, deletion.KeptBy(live.annotations), &c)
	return c, err
}

// release returns the Helm release with which the object is deleted, or the zero value.
func (o liveObject) release() HelmRelease {
	// Helm stores revision N of a release in the Secret sh.helm.release.v1.NAME.vN.
	if name, found := strings.CutPrefix(o.Ref.ID.Name(), "sh.helm.release.v1."); found && strings.Contains(name, ".v") {
		var address struct{ Metadata struct{ Namespace string } }
		_ = json.Unmarshal(o.Ref.Identifiers, &address)
		return HelmRelease{address.Metadata.Namespace, name[:strings.LastIndex(name, ".v")]}
	}
	return HelmRelease{o.annotations[kubernetes.HelmNamespaceKey], o.annotations[kubernetes.HelmReleaseKey]}
}

// previewLeftover returns what settleLeftovers does to an object. The action is empty if the object is gone.
func (m *Manager) previewLeftover(ctx context.Context, h handle, destroyed bool) (change.Change, error) {
	live, err := m.inspect(ctx, h)
	if err != nil || !live.exists {
		return change.Change{}, err
	}
	verdict := live.decide(destroyed)
	if facts := live.candidate(destroyed); verdict.Action == deletion.Delete && h.hasClaims() {
		if verdict, err = m.judgeContent(ctx, h, facts, extension.Inquiry{Cause: facts.Cause}); err != nil {
			return change.Change{}, err
		}
	}
	c := change.OfVerdict(verdict)
	c.ID, c.Detail, c.Spent = h.Ref.ID, verdict.Reason, live.spent
	return c, nil
}

// PreviewDelete predicts [Manager.Delete] from the states, without running the program. It omits the objects that are gone.
func (m *Manager) PreviewDelete(ctx context.Context, d recipe.Deletion) (changes []change.Change, err error) {
	run := recipe.Run{Execution: d.Execution, Owner: d.Owner, Previous: d.Outputs, State: d.State, Request: d.Request}
	if d.Request != nil { // The states also have the objects that another recipe takes over.
		run.Previous = d.Request.Previous
	}
	objects, err := objectsOf(d)
	if err != nil {
		return nil, err
	}
	sessions, alive := map[string]*Session{}, survivingWorkspaces(d)
	for _, o := range d.Outputs {
		if o.ID.Type() != workspaceType {
			continue
		}
		s := m.newSession(o.ID.Name(), run)
		if err := s.loadForDestroy(ctx, d); err != nil {
			return nil, err
		}
		sessions[s.name] = s
		changes = append(append(changes, change.Change{ID: o.ID, Action: change.Delete}), s.previewOthers()...)
	}
	for _, key := range slices.Sorted(maps.Keys(objects)) {
		var c change.Change
		if h := objects[key]; sessions[h.Workspace] == nil || sessions[h.Workspace].objects[key] == nil {
			c, err = m.previewLeftover(ctx, h, !alive[h.Workspace])
		} else {
			c, err = sessions[h.Workspace].previewDestroy(ctx, sessions[h.Workspace].objects[key])
		}
		if err != nil {
			return nil, err
		}
		if c.Action != "" {
			changes = append(changes, c)
		}
	}
	return changes, nil
}

// previewOthers lists the deletion of the resources in the state that are not objects of the inventory, and of the pending ones.
func (s *Session) previewOthers() (changes []change.Change) {
	objects := slices.Collect(maps.Values(s.objects))
	for _, i := range s.instances() {
		if !slices.ContainsFunc(objects, func(o *object) bool { return i.is(o.Ref) }) {
			changes = append(changes, change.Change{Address: i.address, Action: change.Delete})
		}
	}
	for _, address := range s.missingPending() {
		changes = append(changes, change.Change{Address: address, Action: change.Delete, Detail: "an unfinished run may have created it"})
	}
	return changes
}

// previewDestroy returns what the destruction of the workspace does to one of its objects.
func (s *Session) previewDestroy(ctx context.Context, o *object) (change.Change, error) {
	c := change.Change{ID: o.Ref.ID, Action: change.Delete}
	if o.visible && o.Named {
		err := s.correct(ctx, o, &c)
		return c, err
	}
	uninstalls, scripts := map[HelmRelease]change.Action{}, false
	for _, i := range s.instances() {
		if i.resourceType == HelmReleaseType {
			uninstalls[i.release] = change.Delete
		}
		scripts = scripts || i.resourceType == "terraform_data" || i.resourceType == "null_resource"
	}
	if o.visible && len(uninstalls) > 0 {
		if c, err := s.previewUninstall(ctx, o, uninstalls); err != nil || c.Action != "" {
			return c, err
		}
	}
	h := o.handle
	h.Tracked, h.Dropped = o.visible, !o.visible && (o.Tracked || o.Dropped) // This is what the destroy records.
	c, err := s.manager.previewLeftover(ctx, h, true)
	if scripts && !o.Released && c.Reason == change.Released {
		c.Set(change.Unknown, change.NoPreview, "it stays unless a provisioner of the module deletes it")
	}
	return c, err
}
