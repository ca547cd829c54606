package rollout

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/access/relay"
	"github.com/radial-project/radial/internal/controlplane/change/plan"
	"github.com/radial-project/radial/internal/controlplane/change/preview"
	"github.com/radial-project/radial/internal/controlplane/model/application"
	"github.com/radial-project/radial/internal/controlplane/model/registration"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
	"github.com/radial-project/radial/internal/controlplane/request/quota"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
)

// API serves the previews and rollouts of the recipes in environments and recipe packs.
type API struct {
	Rollouts      *Service
	Registrations registration.Registrations
	Previews      *preview.Service
	Plans         *plan.Service
	Auth          *auth.Authorizer
	// NoWorkers sends previews through Relay to a process that has workers.
	NoWorkers bool
	Relay     relay.Relay
	Memory    *budget.Memory
	// Stopping is closed to make long polls and streams return.
	Stopping <-chan struct{}
}

// Routes adds the routes for previews and rollouts. A preview needs the same permission as registering a recipe, because the proposed
// template receives the secrets of the resources.
func (s API) Routes(add auth.AddRoute) {
	post := func(action string, verb auth.Verb, class quota.Class, enforcement boundary.Enforcement, h armhttp.Handler) {
		for _, scope := range []string{armhttp.PlanePattern, armhttp.GroupPattern} {
			add(scope+"/providers/{namespace}/{type}/{name}/"+strings.ToLower(action),
				auth.Methods{"POST": auth.Actions(map[string]auth.Verb{action: verb}).To(h).As(class).Within(enforcement)})
		}
	}
	post("checkRecipes", auth.Govern, quota.Submissions, boundary.Exempt, s.check)
	post("whatIfRecipe", auth.Govern, quota.Submissions, boundary.Exempt, s.preview)
	post("planRollout", auth.Govern, quota.Submissions, boundary.AtParent, s.savePlan)
	post("startRollout", auth.Govern, quota.Class{}, boundary.AtParent, s.start)
	post("getRollout", auth.Read, quota.LongPolls, boundary.Exempt, s.get)
	post("pauseRollout", auth.Govern, quota.Class{}, boundary.AtParent, s.edit((*Service).PauseRollout))
	post("resumeRollout", auth.Govern, quota.Class{}, boundary.AtParent, s.edit((*Service).ResumeRollout))
	post("undoRollout", auth.Govern, quota.Class{}, boundary.AtParent, s.undo)
}

// read decodes the body of an action, and returns the environment or recipe pack that it is for.
func (s API) read(w http.ResponseWriter, r *armhttp.Request, body any) (core.ID, error) {
	id, err := r.ParentID()
	if err != nil {
		return id, err
	}
	tv, err := s.Rollouts.Types.Lookup(id.Type(), r.APIVersion)
	if err != nil {
		return id, err
	}
	if !application.RegistersRecipes(tv.Type) {
		return id, core.Errorf(core.CodeNotFound, "no recipes are registered in %s: use a recipe pack or an Applications.Core environment", id)
	}
	raw, err := armhttp.ReadBody(w, r, armhttp.MediaJSON)
	if err != nil {
		return id, err
	}
	if err := armhttp.Decode(raw, body); err != nil {
		return id, err
	}
	// A misspelled field must not yield the preview of another change.
	strict := json.NewDecoder(bytes.NewReader(raw))
	strict.DisallowUnknownFields()
	strict.UseNumber()
	if err := strict.Decode(body); err != nil {
		return id, core.Errorf(core.CodeInvalidContent, "the request body cannot be read: %.200s", strings.TrimPrefix(err.Error(), "json: "))
	}
	return id.WithType(tv.Type), nil
}

// authorizeLinks checks the caller's access to the resources that a change names, as a write of the recipe set does.
func (s API) authorizeLinks(ctx context.Context, recipeSet core.ID, change wire.RecipeChange) error {
	properties := map[string]any{"recipes": []any{change.Parameters, change.TemplatePath, change.Outputs, change.Rules}}
	if change.TemplateVersion != nil {
		properties["templateVersion"] = *change.TemplateVersion
	}
	caller := auth.From(ctx)
	if caller == nil || len(auth.Links(properties)) == 0 {
		return nil
	}
	return s.Auth.Allow(ctx, caller.Identity, auth.Act{Verb: auth.Write, ID: recipeSet, Properties: properties})
}

func (s API) check(w http.ResponseWriter, r *armhttp.Request) error {
	var q wire.RecipeCheckRequest
	recipeSet, err := s.read(w, r, &q)
	if err != nil {
		return err
	}
	checks, err := s.checkRecipes(r.Context(), recipeSet, q)
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, wire.RecipeChecks{Recipes: checks})
}

func (s API) checkRecipes(ctx context.Context, recipeSet core.ID, q wire.RecipeCheckRequest) ([]wire.RecipeCheck, error) {
	if q.Change == nil {
		return s.Registrations.Check(ctx, recipeSet, q.Recipes)
	}

	if err := s.authorizeLinks(ctx, recipeSet, *q.Change); err != nil {
		return nil, err
	}
	proposal, err := s.Registrations.Propose(ctx, recipeSet, *q.Change)
	if err != nil {
		return nil, err
	}
	return s.Registrations.CheckProposal(ctx, proposal)
}

// previewRequest asks for one page of a preview.
type previewRequest struct {
	Proposal registration.Proposal `json:"proposal"`
	Offset   int                   `json:"offset"`
}

func (s API) previewPage(ctx context.Context, q previewRequest) (preview.Page, error) {
	return s.Previews.RecipeChange(ctx, q.Proposal, q.Offset)
}

// previewQueue carries previews to the workers. Its name is stored, and processes of two releases share it during an upgrade.
func (s API) previewQueue() relay.WorkerQueue[previewRequest, preview.Page] {
	return relay.WorkerQueue[previewRequest, preview.Page]{
		Relay: s.Relay, Name: "_forecasts", Timeout: 11 * time.Minute, Memory: s.Memory,
	}
}

// ServePreviews computes the previews of processes without workers until ctx is done.
func (s API) ServePreviews(ctx context.Context) {
	s.previewQueue().Serve(ctx, s.Rollouts.Log, s.previewPage)
}

func (s API) preview(w http.ResponseWriter, r *armhttp.Request) error {
	var q wire.RecipeWhatIf
	recipeSet, err := s.read(w, r, &q)
	if err != nil {
		return err
	}
	if q.Offset < 0 {
		return core.Errorf(core.CodeInvalidContent, "offset is negative: use the nextOffset of the previous page").WithTarget("offset")
	}
	ctx, previewPage := r.Context(), s.previewPage
	if s.NoWorkers {
		previewPage = s.previewQueue().Ask
	}
	if err := s.authorizeLinks(ctx, recipeSet, q.RecipeChange); err != nil {
		return err
	}
	proposal, err := s.Registrations.Propose(ctx, recipeSet, q.RecipeChange)
	if err != nil {
		return err
	}
	proposal.WholeParameters = q.WholeParameters
	page, err := previewPage(ctx, previewRequest{proposal, q.Offset})
	if err != nil {
		return err
	}
	hideForecasts(page.Resources, auth.Viewer(ctx))
	return armhttp.WriteJSON(w, http.StatusOK, page.RecipeForecast)
}

// hideForecasts leaves only the effect of the resources that are not visible.
func hideForecasts(list []wire.ResourceForecast, visible func(core.ID) bool) {
	for i, f := range list {
		if id, err := core.ParseID(f.ID); err != nil || !visible(id) {
			list[i] = f.Hidden()
		}
		hideForecasts(list[i].Dependents, visible)
	}
}

func (s API) start(w http.ResponseWriter, r *armhttp.Request) error {
	var q wire.RolloutStart
	recipeSet, err := s.read(w, r, &q)
	if err != nil {
		return err
	}
	if err := s.authorizeLinks(r.Context(), recipeSet, q.RecipeChange); err != nil {
		return err
	}
	propose := func() (plan.Proposal, error) { return s.proposeStart(r, recipeSet, q) }
	return s.changeRollout(w, r, recipeSet, propose, func(changes *Service) (wire.Rollout, error) {
		return changes.StartRollout(r.UncanceledContext(), recipeSet, q, r.SystemData())
	})
}

// edit returns the handler of an action that changes the state of a rollout.
func (s API) edit(action func(*Service, context.Context, core.ID, wire.RolloutRequest) (wire.Rollout, error)) armhttp.Handler {
	return func(w http.ResponseWriter, r *armhttp.Request) error {
		var q wire.RolloutRequest
		recipeSet, err := s.read(w, r, &q)
		if err != nil {
			return err
		}
		rollout, err := action(s.Rollouts.forRequest(r.SystemData().RequestID), r.UncanceledContext(), recipeSet, q)
		if err != nil {
			return err
		}
		return writeRollout(w, r, rollout)
	}
}

// get returns a rollout. With `Prefer: wait=<seconds>` it first waits for a revision other than the client's.
func (s API) get(w http.ResponseWriter, r *armhttp.Request) error {
	var q wire.RolloutRequest
	recipeSet, err := s.read(w, r, &q)
	if err != nil {
		return err
	}
	wait, cancel := context.WithTimeout(r.Context(), r.Wait())
	defer cancel()
	task.CancelOn(wait, s.Stopping, cancel)
	changes := s.Rollouts.Feed.SubscribeFromNow()
	for {
		rollout, err := s.Rollouts.Rollout(r.Context(), recipeSet, q)
		if err != nil {
			return err
		}
		if rollout.Revision != q.Revision || wait.Err() != nil {
			return writeRollout(w, r, rollout)
		}
		for changed := false; !changed && wait.Err() == nil; {
			batch, _ := changes.Next(wait)
			changed = batch.Reset || slices.ContainsFunc(batch.Changes, func(c store.Change) bool { return c.ID.Equal(recipeSet) })
		}
	}
}

func writeRollout(w http.ResponseWriter, r *armhttp.Request, rollout wire.Rollout) error {
	visible := auth.Viewer(r.Context())
	hideResources(rollout.Failures, visible)
	hideResources(rollout.Skips, visible)
	return armhttp.WriteJSON(w, http.StatusOK, rollout)
}

func hideResources(list []wire.RolloutFailure, visible func(core.ID) bool) {
	for i, f := range list {
		id, _ := core.ParseID(f.ID) // It is zero if it is invalid.
		if id.IsZero() || !visible(id) {
			list[i] = wire.RolloutFailure{Message: "you may not read this resource: ask a Reader of the installation for its error"}
		}
	}
}
