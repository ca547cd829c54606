package server

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/application"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/quota"
	"github.com/radial-project/radial/internal/controlplane/relay"
	"github.com/radial-project/radial/internal/controlplane/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// recipeChangeAPI serves the forecasts and rollouts of the recipes in environments and recipe packs.
type recipeChangeAPI struct {
	*Server
	resources *resource.Controller
}

func (s *Server) recipeChanges() recipeChangeAPI {
	return recipeChangeAPI{s, resource.NewController(s.provider, s.o.Recipes, s.o.Log)}
}

// routes requires for a forecast what a registration requires, because the proposed template receives the secrets
// of the resources.
func (s recipeChangeAPI) routes(add addRoute) {
	post := func(action string, verb auth.Verb, class quota.Class, h armhttp.Handler) {
		for _, scope := range []string{planePattern, groupPattern} {
			add(scope+"/providers/{namespace}/{type}/{name}/"+strings.ToLower(action),
				methods{"POST": auth.Actions(map[string]auth.Verb{action: verb}).To(h).As(class)})
		}
	}
	post("whatIfRecipe", auth.Govern, quota.Submissions, s.whatIf)
	post("startRollout", auth.Govern, quota.Class{}, s.start)
	post("getRollout", auth.Read, quota.LongPolls, s.get)
	post("pauseRollout", auth.Govern, quota.Class{}, s.edit(s.resources.PauseRollout))
	post("resumeRollout", auth.Govern, quota.Class{}, s.edit(s.resources.ResumeRollout))
	post("undoRollout", auth.Govern, quota.Class{}, s.edit(s.resources.UndoRollout))
}

// read decodes the body of an action, and returns the environment or recipe pack that it is for.
func (s recipeChangeAPI) read(w http.ResponseWriter, r *armhttp.Request, body any) (core.ID, error) {
	id, err := r.ParentID()
	if err != nil {
		return id, err
	}
	tv, err := s.o.Types.Lookup(id.Type(), r.APIVersion)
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
	// A misspelled field must not yield the forecast of another change.
	strict := json.NewDecoder(bytes.NewReader(raw))
	strict.DisallowUnknownFields()
	strict.UseNumber()
	if err := strict.Decode(body); err != nil {
		return id, core.Errorf(core.CodeInvalidContent, "the request body cannot be read: %.200s", strings.TrimPrefix(err.Error(), "json: "))
	}
	return id.WithType(tv.Type), nil
}

// authorizeLinks checks the caller's access to the resources that a change names, as a write of the catalog does.
func (s recipeChangeAPI) authorizeLinks(ctx context.Context, catalog core.ID, change wire.RecipeChange) error {
	properties := map[string]any{"recipes": []any{change.Parameters, change.TemplatePath}}
	if change.TemplateVersion != nil {
		properties["templateVersion"] = *change.TemplateVersion
	}
	caller := auth.From(ctx)
	if caller == nil || len(auth.Links(properties)) == 0 {
		return nil
	}
	return s.o.Auth.Allow(ctx, caller.Identity, auth.Act{Verb: auth.Write, ID: catalog, Properties: properties})
}

// forecastRequest asks for one page of a forecast.
type forecastRequest struct {
	Proposal resource.Proposal `json:"proposal"`
	Offset   int               `json:"offset"`
}

func (s recipeChangeAPI) forecast(ctx context.Context, q forecastRequest) (wire.RecipeForecast, error) {
	return s.resources.Forecast(ctx, q.Proposal, q.Offset)
}

func (s recipeChangeAPI) forecastQueue() relay.WorkerQueue[forecastRequest, wire.RecipeForecast] {
	return relay.WorkerQueue[forecastRequest, wire.RecipeForecast]{Relay: s.relay(), Name: "_forecasts", Timeout: 11 * time.Minute}
}

// serveForecasts computes the forecasts of processes without workers until ctx is done.
func (s recipeChangeAPI) serveForecasts(ctx context.Context) {
	s.forecastQueue().Serve(ctx, s.o.Log, s.forecast)
}

func (s recipeChangeAPI) whatIf(w http.ResponseWriter, r *armhttp.Request) error {
	var q wire.RecipeWhatIf
	catalog, err := s.read(w, r, &q)
	if err != nil {
		return err
	}
	if q.Offset < 0 {
		return core.Errorf(core.CodeInvalidContent, "offset is negative: use the nextOffset of the previous page").WithTarget("offset")
	}
	ctx, forecast := r.Context(), s.forecast
	if s.o.NoWorkers {
		forecast = s.forecastQueue().Ask
	}
	if err := s.authorizeLinks(ctx, catalog, q.RecipeChange); err != nil {
		return err
	}
	proposal, err := s.provider.Propose(ctx, catalog, q.RecipeChange)
	if err != nil {
		return err
	}
	page, err := forecast(ctx, forecastRequest{proposal, q.Offset})
	if err != nil {
		return err
	}
	visible := auth.Viewer(ctx)
	for i, f := range page.Resources {
		if id, err := core.ParseID(f.ID); err != nil || !visible(id) {
			page.Resources[i] = wire.ResourceForecast{Effect: f.Effect, DataLoss: f.DataLoss}
		}
	}
	return armhttp.WriteJSON(w, http.StatusOK, page)
}

func (s recipeChangeAPI) start(w http.ResponseWriter, r *armhttp.Request) error {
	var q wire.RolloutStart
	catalog, err := s.read(w, r, &q)
	if err != nil {
		return err
	}
	if err := s.authorizeLinks(r.Context(), catalog, q.RecipeChange); err != nil {
		return err
	}
	rollout, err := s.resources.StartRollout(withoutCancel(r), catalog, q, r.SystemData())
	if err != nil {
		return err
	}
	return writeRollout(w, r, rollout)
}

// edit returns the handler of an action that changes the state of a rollout.
func (s recipeChangeAPI) edit(action func(context.Context, core.ID, wire.RolloutRequest) (wire.Rollout, error)) armhttp.Handler {
	return func(w http.ResponseWriter, r *armhttp.Request) error {
		var q wire.RolloutRequest
		catalog, err := s.read(w, r, &q)
		if err != nil {
			return err
		}
		rollout, err := action(withoutCancel(r), catalog, q)
		if err != nil {
			return err
		}
		return writeRollout(w, r, rollout)
	}
}

// get returns a rollout. With `Prefer: wait=<seconds>` it first waits for a revision other than the client's.
func (s recipeChangeAPI) get(w http.ResponseWriter, r *armhttp.Request) error {
	var q wire.RolloutRequest
	catalog, err := s.read(w, r, &q)
	if err != nil {
		return err
	}
	wait, cancel := context.WithTimeout(r.Context(), r.Wait())
	defer cancel()
	go func() {
		select {
		case <-s.stopping:
			cancel()
		case <-wait.Done():
		}
	}()
	changes := s.o.Feed.Subscribe(s.o.Feed.Seq())
	for {
		rollout, err := s.resources.Rollout(r.Context(), catalog, q)
		if err != nil {
			return err
		}
		if rollout.Revision != q.Revision || wait.Err() != nil {
			return writeRollout(w, r, rollout)
		}
		for changed := false; !changed && wait.Err() == nil; {
			batch, _ := changes.Next(wait)
			changed = batch.Reset || slices.ContainsFunc(batch.Changes, func(c store.Change) bool { return c.ID.Equal(catalog) })
		}
	}
}

func writeRollout(w http.ResponseWriter, r *armhttp.Request, rollout wire.Rollout) error {
	visible := auth.Viewer(r.Context())
	for i, f := range rollout.Failures {
		if id, err := core.ParseID(f.ID); err != nil || !visible(id) {
			rollout.Failures[i] = wire.RolloutFailure{Message: "you may not read this resource: ask a Reader of the plane for its error"}
		}
	}
	return armhttp.WriteJSON(w, http.StatusOK, rollout)
}
