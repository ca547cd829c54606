package registration

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// A rollout is stored in the row of the recipe set that registers its recipe. The resources that it has reached see the changed recipe
// and are refreshed as after any other change. The transaction that finishes the rollout registers the change.
// Package rollout decides how a rollout proceeds.

// Rollout is the stored state of the newest rollout of a recipe.
type Rollout struct {
	arm.Rollout
	Stages []int `json:"stages"`
	Pause  bool  `json:"pause,omitempty"`
	// Through is the key of the last resource that the rollout has reached. It reaches resources in the order of their keys.
	Through string `json:"through,omitempty"`
	// Current lists the resources of the unfinished stage.
	Current []core.ID `json:"current,omitempty"`
	// Author becomes the last writer of the recipe set.
	Author core.SystemData `json:"author"`
	// Plan names the plan that binds the refreshes of the rollout, or of its undoing, if one does.
	Plan string `json:"plan,omitempty"`
	// IsUpgrade is as in [Proposal]. Kept holds the resources that an upgrade has reached and left on their templates, by their keys.
	IsUpgrade bool                   `json:"upgrade,omitempty"`
	Kept      map[string]recipe.Kept `json:"kept,omitempty"`
	Started   time.Time              `json:"started,omitzero"`
}

// RolloutsOf returns the newest rollout of each recipe of a recipe set.
func RolloutsOf(recipeSet core.Resource) (rollouts []*Rollout, err error) {
	status, err := resource.ReadStatus(recipeSet)
	if err == nil && status.Rollouts != nil {
		err = document.Unmarshal(status.Rollouts, &rollouts)
	}
	return rollouts, err
}

// Applies reports whether the resources that the rollout has reached use the changed recipe.
func (r *Rollout) Applies() bool {
	return r.State == arm.RolloutRunning || r.State == arm.RolloutPaused || r.State == arm.RolloutStopped
}

func (r *Rollout) secretName() string { return resource.RolloutSecret + r.ResourceType + "/" + r.Name }

// OpenFor returns [recipe.Request].OpenParameters for a resource. It applies the rollouts that have reached it.
func (c Registrations) OpenFor(id core.ID) func(context.Context, core.Resource) (core.Resource, error) {
	return func(ctx context.Context, recipeSet core.Resource) (core.Resource, error) {
		recipeSet, err := c.provider.WithOpenParameters(ctx, recipeSet)
		if err != nil {
			return recipeSet, err
		}
		rollouts, err := c.reaching(recipeSet, id)
		for _, r := range rollouts {
			proposal, err := c.openProposal(recipeSet, r)
			if err != nil {
				return recipeSet, err
			}
			if recipeSet, err = c.WithProposal(ctx, recipeSet, proposal); err != nil {
				return recipeSet, err
			}
		}
		return recipeSet, err
	}
}

// reaching returns the rollouts of a recipe set that apply to a resource, if it uses their recipe.
func (c Registrations) reaching(recipeSet core.Resource, id core.ID) ([]*Rollout, error) {
	if len(recipeSet.Secrets) == 0 { // An unfinished rollout has its change there.
		return nil, nil
	}
	rollouts, err := sharedRollouts(recipeSet.Status)
	if err != nil {
		_, err = RolloutsOf(recipeSet) // This error names the recipe set.
	}
	return slices.DeleteFunc(slices.Clone(rollouts), func(r *Rollout) bool {
		_, isKept := r.Kept[id.Key()]
		return !r.Applies() || id.Key() > r.Through || isKept || !strings.EqualFold(r.ResourceType, id.Type()) || c.superseded(recipeSet, r)
	}), err
}

// sharedRollouts is [RolloutsOf] for a status. A rollout lists the resources of its stage, and each of them reads it many times.
var sharedRollouts = document.Memoize(func(status []byte) ([]*Rollout, error) { return RolloutsOf(core.Resource{Status: status}) })

// RolloutFor returns the unfinished rollout in a recipe set that has changed the recipe of a resource, or nil. The caller must not
// change it.
func (c Registrations) RolloutFor(recipeSet, r core.Resource) *Rollout {
	rollouts, _ := c.reaching(recipeSet, r.ID) // A run reports a status that cannot be read.
	for _, rollout := range rollouts {
		if c.UsesRecipe(r, rollout.Name) {
			return rollout
		}
	}
	return nil
}

// FindRollout is [Registrations.RolloutFor] for the recipe set from which a resource gets its recipe.
func (c Registrations) FindRollout(ctx context.Context, r core.Resource) (*arm.RolloutRef, error) {
	if r.Environment.IsZero() {
		return nil, nil
	}
	environment, _, err := c.provider.Store.Get(ctx, r.Environment)
	if err != nil && !core.IsCode(err, core.CodeNotFound) {
		return nil, err
	}
	if rollout := c.RolloutFor(environment, r); rollout != nil {
		return &arm.RolloutRef{RecipeRef: rollout.RecipeRef, RecipeSet: environment.ID.String()}, nil
	}

	edges, _ := c.provider.Outline(environment)
	for _, e := range edges {
		if !recipe.IsPack(e.To.Type()) {
			continue
		}
		pack, _, err := c.provider.Store.Get(ctx, e.To)
		if err != nil && !core.IsCode(err, core.CodeNotFound) {
			return nil, err
		}
		if rollout := c.RolloutFor(pack, r); rollout != nil && c.takesFromPack(environment, pack.ID, rollout.RecipeRef) {
			return &arm.RolloutRef{RecipeRef: rollout.RecipeRef, RecipeSet: pack.ID.String()}, nil
		}
	}
	return nil, nil
}

// superseded reports whether the template that a rollout replaces is no longer registered, or an upgrade's has been pinned.
func (c Registrations) superseded(recipeSet core.Resource, r *Rollout) bool {
	entry, err := c.storedRegistration(recipeSet, r.RecipeRef)
	if err != nil {
		return true
	}
	return entry.template() != r.From || (r.IsUpgrade && entry.version.Path == "")
}

// ProposalOf returns the change of an unfinished rollout.
func (c Registrations) ProposalOf(r *LoadedRollout) (Proposal, error) {
	return c.openProposal(r.row.Resource, r.Rollout)
}

func (c Registrations) openProposal(recipeSet core.Resource, r *Rollout) (proposal Proposal, err error) {
	v, err := c.provider.OpenSecret(recipeSet.ID, r.secretName(), recipeSet.Secrets[r.secretName()])
	if text, _ := v.(string); err == nil {
		err = document.Unmarshal([]byte(text), &proposal)
	}
	return proposal, err
}

// LoadedRollout is the newest rollout of a recipe at one version of its recipe set. Its State is empty if the recipe has
// had no rollout. Saving it fails with [store.CodeChanged] if the recipe set has changed since.
type LoadedRollout struct {
	*Rollout
	RecipeSet core.ID
	// Superseded means that the template which the rollout replaces is no longer registered.
	Superseded bool
	// Version is set if the registration follows the server.
	Version recipe.Version
	// Starts is the change of a rollout that the caller starts. It is nil after loading.
	Starts *Proposal

	row resource.Opened
	// all holds the rollouts of the recipe set, including this one.
	all []*Rollout
}

// LoadRollout reads the newest rollout of a recipe.
func (c Registrations) LoadRollout(ctx context.Context, recipeSet core.ID, ref arm.RecipeRef) (r *LoadedRollout, err error) {
	p, r := c.provider, &LoadedRollout{}
	row := &r.row
	if row.Resource, _, err = p.Store.Get(ctx, recipeSet); err != nil {
		return nil, err
	}
	if row.Decoded, err = resource.ReadStatus(row.Resource); err != nil {
		return nil, err
	}
	if r.all, err = RolloutsOf(row.Resource); err != nil {
		return nil, err
	}
	ref = c.canonicalRecipe(ref)
	if i := slices.IndexFunc(r.all, func(r *Rollout) bool { return r.RecipeRef == ref }); i >= 0 {
		r.Rollout = r.all[i]
	} else {
		r.Rollout = &Rollout{Rollout: arm.Rollout{RecipeRef: ref}}
		r.all = append(r.all, r.Rollout)
	}
	r.RecipeSet, r.Superseded = row.ID, c.superseded(row.Resource, r.Rollout)
	entry, _ := c.storedRegistration(row.Resource, ref) // A missing registration has no version.
	r.Version = entry.version
	secrets := map[string]json.RawMessage{}
	maps.Copy(secrets, row.Secrets)
	row.Secrets = secrets
	if row.Type, err = p.Types.Lookup(recipeSet.Type(), row.APIVersion); err != nil {
		return nil, err
	}
	if row.Plaintext, err = jsonvalue.Decode(row.Properties); err != nil {
		return nil, err
	}
	row.Edges, err = p.Edges(row.ID, row.Type, row.Plaintext)
	return r, err
}

// nextRevision prepares the row for storing a change of the rollout.
func (r *LoadedRollout) nextRevision() (err error) {
	if r.Revision++; !r.Applies() {
		r.Current, r.Kept = nil, nil
		delete(r.row.Secrets, r.secretName())
	}
	r.row.Decoded.Rollouts, err = json.Marshal(r.all)
	return err
}

// SaveRollout stores the next revision of a rollout.
func (c Registrations) SaveRollout(ctx context.Context, r *LoadedRollout) error {
	if r.Starts != nil {
		raw, err := json.Marshal(r.Starts)
		if err != nil {
			return err
		}
		name := r.secretName()
		if r.row.Secrets[name], err = c.provider.Sealer.Seal(r.RecipeSet, seal.SecretPath(name), string(raw)); err != nil {
			return err
		}
		r.row.Decoded.Authorship = r.Starts.Authorship // The first stage must already run with the caller's permissions.
	}
	if err := r.nextRevision(); err != nil {
		return err
	}
	return c.provider.SaveStatus(ctx, &r.row, nil)
}

// CompleteRollout stores a rollout as succeeded and registers its change, in one transaction. If the recipe set no longer
// accepts the change, it stores nothing and returns the reason.
func (c Registrations) CompleteRollout(ctx context.Context, r *LoadedRollout) (refusal string, err error) {
	var w store.Write
	if r.IsUpgrade {
		r.Author = r.row.SystemData
	}
	proposal, err := c.ProposalOf(r)
	if err == nil {
		redact.Mask(ctx, proposal.Secrets)
		w, _, err = c.prepareRegistration(ctx, r.row.Resource, proposal, resource.Request{SystemData: r.Author})
	}
	if ctx.Err() != nil || core.IsCode(err, core.CodeUnavailable) {
		return "", cmp.Or(err, ctx.Err())
	}
	if err != nil {
		return redact.Text(ctx, err.Error()), nil
	}
	r.State = arm.RolloutSucceeded
	if err := c.recordVersion(r, proposal, w.Resource); err != nil {
		return "", err
	}
	if err := r.nextRevision(); err != nil {
		return "", err
	}
	w.Resource.Secrets, r.row.Decoded.Askers = r.row.Secrets, recipe.AskersAfter(r.row.Resource, w.Resource)
	if w.Resource.Status, err = r.row.Decoded.Encode(); err != nil { // The start has recorded the authorship.
		return "", err
	}
	c.provider.Sealer.Stamp(&w.Resource)
	_, err = c.provider.Sealer.Accept(admission.WithoutQuota(ctx), c.provider.Store, w)
	return "", err
}
