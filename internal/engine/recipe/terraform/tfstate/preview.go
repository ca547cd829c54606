package tfstate

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// Plan is what the program intends to do in a run.
type Plan struct {
	Changes []recipe.Change
	// Uninstalls holds the action, Delete or Replace, for each release that Helm uninstalls.
	Uninstalls map[HelmRelease]recipe.Action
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
		i := slices.IndexFunc(p.Changes, func(c recipe.Change) bool { return c.ID.Equal(o.Ref.ID) })
		c, err := recipe.Change{}, error(nil)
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
			if c.Action == recipe.ActionDelete && p.CreatesUnnamed && o.Scope.Cluster == s.run.Scope.Cluster {
				c.Action, c.Reason = recipe.ActionUnknown, "it is deleted unless the run creates an object of this name"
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
func (s *Session) correct(ctx context.Context, o *object, c *recipe.Change) error {
	deletes := c.Action == recipe.ActionDelete || c.Action == recipe.ActionReplace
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
		c.Action, c.Reason = recipe.ActionReplace, verdict.Reason
	}
	return nil
}

// withhold changes a deletion into a retention if the rule does not allow it.
func (s *Session) withhold(ctx context.Context, o liveObject, keep deletion.Keep, c *recipe.Change) error {
	verdict, err := s.judgeDeletion(ctx, o.Ref.ID, keep)
	if err == nil && verdict.Action != deletion.Delete {
		c.Action, c.Reason = recipe.ActionRetain, verdict.Reason
	} else if effect := extension.EffectOf(verdict); effect != "" {
		c.Reason = strings.TrimPrefix(c.Reason+"; "+effect, "; ")
	}
	return err
}

// previewUninstall returns what happens to an object when Helm uninstalls releases. The action is empty if nothing does.
func (s *Session) previewUninstall(ctx context.Context, o *object, uninstalls map[HelmRelease]recipe.Action) (recipe.Change, error) {
	live, err := s.manager.inspect(ctx, o.handle)
	action := uninstalls[live.release()]
	if err != nil || !live.exists || action == "" || live.isHook() {
		return recipe.Change{}, err
	}
	c := recipe.Change{ID: o.Ref.ID, Action: action, Reason: "its Helm release is uninstalled"}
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
func (m *Manager) previewLeftover(ctx context.Context, h handle, destroyed bool) (recipe.Change, error) {
	live, err := m.inspect(ctx, h)
	if err != nil || !live.exists {
		return recipe.Change{}, err
	}
	verdict := live.decide(destroyed)
	if facts := live.candidate(destroyed); verdict.Action == deletion.Delete && h.hasClaims() {
		if verdict, err = m.judgeContent(ctx, h, facts, extension.Inquiry{Cause: facts.Cause}); err != nil {
			return recipe.Change{}, err
		}
	}
	c := recipe.Change{ID: h.Ref.ID, Action: recipe.ActionRetain, Reason: verdict.Reason}
	if verdict.Action == deletion.Delete {
		c.Action = recipe.ActionDelete
	}
	return c, nil
}

// PreviewDelete predicts [Manager.Delete] from the states, without running the program. It omits the objects that are gone.
func (m *Manager) PreviewDelete(ctx context.Context, d recipe.Deletion) (changes []recipe.Change, err error) {
	run := recipe.Run{Owner: d.Owner, Previous: d.Outputs, State: d.State, Request: d.Request}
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
		changes = append(append(changes, recipe.Change{ID: o.ID, Action: recipe.ActionDelete}), s.previewOthers()...)
	}
	for _, key := range slices.Sorted(maps.Keys(objects)) {
		var c recipe.Change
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

// previewOthers lists the deletion of the resources in the state that are not objects of the inventory.
func (s *Session) previewOthers() (changes []recipe.Change) {
	objects := slices.Collect(maps.Values(s.objects))
	for _, i := range s.instances() {
		if !slices.ContainsFunc(objects, func(o *object) bool { return i.is(o.Ref) }) {
			changes = append(changes, recipe.Change{Address: i.address, Action: recipe.ActionDelete})
		}
	}
	return changes
}

// previewDestroy returns what the destruction of the workspace does to one of its objects.
func (s *Session) previewDestroy(ctx context.Context, o *object) (recipe.Change, error) {
	c := recipe.Change{ID: o.Ref.ID, Action: recipe.ActionDelete}
	if o.visible && o.Named {
		err := s.correct(ctx, o, &c)
		return c, err
	}
	uninstalls, scripts := map[HelmRelease]recipe.Action{}, false
	for _, i := range s.instances() {
		if i.resourceType == HelmReleaseType {
			uninstalls[i.release] = recipe.ActionDelete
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
	if scripts && !o.Released && c.Reason == string(deletion.Released) {
		c.Action, c.Reason = recipe.ActionUnknown, "it stays unless a provisioner of the module deletes it"
	}
	return c, err
}
