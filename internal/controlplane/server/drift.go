package server

import (
	"cmp"
	"context"
	"net/http"
	"strconv"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/drift"
	"github.com/radial-project/radial/internal/controlplane/quota"
	"github.com/radial-project/radial/internal/controlplane/relay"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/diagnose"
	"github.com/radial-project/radial/internal/runtime/budget"
)

// driftedObjectBytes estimates the memory for encoding one object of a report.
const driftedObjectBytes = 2 << 10

func (s *Server) newDrift() *drift.Service {
	o := s.o
	return drift.New(drift.Options{
		Store: o.Store, Feed: o.Feed, Sealer: o.Sealer, Types: o.Types, Resources: s.resources,
		Stacks: s.deployments, Resolver: o.Deployments.Resolver, Confine: o.Deployments.Confine, Log: o.Log, Metrics: o.Metrics, Now: o.Now,
	})
}

// driftQueue carries requests for checks to the workers. Its name is stored.
func (s *Server) driftQueue() relay.WorkerQueue[drift.Request, wire.DriftReport] {
	return relay.WorkerQueue[drift.Request, wire.DriftReport]{Relay: s.relay(), Name: "_drift", Timeout: drift.CheckTimeout, Memory: s.memory}
}

func (s *Server) driftRoutes(add addRoute) {
	writes := auth.AtQuery("id", auth.Write)
	add(systemPattern+"/drift", methods{"GET": auth.AtQuery("id", auth.Read).To(s.listDrift).As(quota.LongPolls)})
	add(systemPattern+"/drift/check", methods{"POST": writes.To(s.checkDrift).As(quota.Lists)})
	add(systemPattern+"/drift/repair", methods{"POST": writes.To(s.checkDrift).As(quota.Lists)})
}

// driftShower returns the function that limits a report to what the request's caller may see. The values of fields need the
// right to inspect their objects.
func (s *Server) driftShower(ctx context.Context) func(core.ID, wire.DriftReport) (wire.DriftReport, bool) {
	reads, inspects, rights := auth.Viewer(ctx), auth.May(ctx, auth.Inspect), s.drift.RightsOf(ctx)
	return func(id core.ID, r wire.DriftReport) (wire.DriftReport, bool) {
		if !reads(id) {
			return wire.DriftReport{}, false
		}
		if !inspects(id) || !rights.MayReadValues(ctx, id, r) {
			r = drift.WithoutValues(r)
		}
		return r, true
	}
}

// driftSubject returns the resource or the group in the query parameter id.
func (s *Server) driftSubject(r *armhttp.Request) (core.ID, error) {
	text := r.Query("id")
	id, err := core.ParseID(text)
	if err != nil || core.CheckIDLength(text) != nil || !id.IsResource() && (!id.IsScope() || id.Group() == "") {
		return id, core.Errorf(core.CodeBadRequest, "invalid value %.200q for id: must be the id of a resource or a stack", text).WithTarget("id")
	}
	stored, _, err := s.o.Store.Get(r.Context(), explainedPlane{s}.canonical(id))
	return stored.ID, err
}

// listDrift serves [wire.DriftPath].
func (s *Server) listDrift(w http.ResponseWriter, r *armhttp.Request) (err error) {
	q := drift.Question{Show: s.driftShower(r.Context()), After: r.Query("after"), Wait: r.Wait(), Stopping: s.stopping}
	if q.Unchecked = strings.EqualFold(r.Query("unchecked"), "true"); r.Query("id") != "" {
		if q.Subject, err = s.driftSubject(r); err != nil {
			return err
		}
	}
	list, err := s.drift.List(r.Context(), q)
	for _, report := range list.Value {
		err = cmp.Or(err, budget.From(r.Context()).Charge((1+len(report.Objects))*driftedObjectBytes))
	}
	if err != nil {
		return err
	}
	w.Header().Set("Cache-Control", "no-store")
	return armhttp.WriteJSON(w, http.StatusOK, list)
}

// explainDrift adds the drift of its members to the explanation of an application or an environment, because they may all be ready.
func (s *Server) explainDrift(ctx context.Context, id core.ID, e *wire.Explanation) error {
	if !core.IsApplication(id.Type()) && !core.IsEnvironment(id.Type()) {
		return nil
	}
	list, err := s.drift.List(ctx, drift.Question{Subject: id, Show: s.driftShower(ctx), Stopping: s.stopping})
	diagnose.AddDrift(e, list.Value)
	return err
}

// checkDrift serves [wire.DriftCheckPath] and [wire.DriftRepairPath].
func (s *Server) checkDrift(w http.ResponseWriter, r *armhttp.Request) (err error) {
	ctx, q := r.Context(), drift.Request{Repair: strings.EqualFold(r.Segments[len(r.Segments)-1], "repair")}
	if q.Recreate, err = strconv.ParseBool(cmp.Or(r.Query("recreate"), "false")); err != nil {
		return core.Errorf(core.CodeBadRequest, "invalid value %.80q for recreate: must be true or false", r.Query("recreate")).
			WithTarget("recreate")
	}
	if q.ID, err = s.driftSubject(r); err != nil {
		return err
	}
	by := drift.Requester{Check: s.drift.Check, MayWrite: auth.May(ctx, auth.Write), Show: s.driftShower(ctx)}
	if !by.MayWrite(q.ID) { // The route also runs for a resource that did not exist when the request was admitted.
		return core.Errorf(core.CodeNotFound, "%s does not exist", q.ID)
	}
	if s.o.NoWorkers {
		by.Check = s.driftQueue().Ask
	}
	by.Check = s.drift.RightsOf(ctx).Narrow(by.Check)
	report, err := s.drift.CheckAll(ctx, q, by)
	if err != nil {
		return err
	}
	w.Header().Set("Cache-Control", "no-store")
	return armhttp.WriteJSON(w, http.StatusOK, report)
}
