package drift

import (
	"cmp"
	"context"
	"net/http"
	"strconv"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/access/relay"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
	"github.com/radial-project/radial/internal/controlplane/request/quota"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/budget"
)

// driftedObjectBytes estimates the memory for encoding one object of a report.
const driftedObjectBytes = 2 << 10

// API serves reports, checks and repairs.
type API struct {
	*Service
	// NoWorkers sends checks through Relay to a process that has workers.
	NoWorkers bool
	Relay     relay.Relay
	Memory    *budget.Memory
	// Stopping is closed to make long polls and streams return.
	Stopping <-chan struct{}
}

// Routes adds the routes of reports, checks and repairs.
func (s API) Routes(add auth.AddRoute) {
	operates := auth.AtQuery("id", auth.Operate).OrTeams()
	add(armhttp.SystemPattern+"/drift", auth.Methods{"GET": auth.AtQuery("id", auth.Read).To(s.listDrift).As(quota.LongPolls)})
	add(armhttp.SystemPattern+"/drift/check", auth.Methods{"POST": operates.To(s.checkDrift).As(quota.Lists).Within(boundary.InHandler)})
	add(armhttp.SystemPattern+"/drift/repair", auth.Methods{"POST": operates.To(s.checkDrift).As(quota.Lists).Within(boundary.InHandler)})
}

// driftShower returns the function that limits a report to what the request's caller may see. The values of fields need the
// right to inspect their objects.
func (s API) driftShower(ctx context.Context) func(core.ID, wire.DriftReport) (wire.DriftReport, bool) {
	reads := auth.Viewer(ctx)
	inspects := auth.May(ctx, auth.Inspect)
	rights := s.RightsOf(ctx)

	return func(id core.ID, r wire.DriftReport) (wire.DriftReport, bool) {
		if !reads(id) {
			return wire.DriftReport{}, false
		}
		if !inspects(id) {
			return WithoutValues(r), true
		}
		return withReadableValues(r, func(part wire.DriftReport) bool { return rights.MayReadValues(ctx, id, part) }), true
	}
}

// driftSubject returns the resource or the group in the query parameter id.
func (s API) driftSubject(r *armhttp.Request) (core.ID, error) {
	id, err := r.QueryID("id", "the id of a resource or a stack", func(id core.ID) bool {
		return id.IsResource() || (id.IsScope() && id.Group() != "")
	})
	if err != nil {
		return id, err
	}
	stored, _, err := s.o.Store.Get(r.Context(), s.o.Types.CanonicalID(id))
	return stored.ID, err
}

// listDrift serves [wire.DriftPath].
func (s API) listDrift(w http.ResponseWriter, r *armhttp.Request) (err error) {
	q := Question{Show: s.driftShower(r.Context()), After: r.Query("after"), Wait: r.Wait(), Stopping: s.Stopping}
	q.Unchecked = strings.EqualFold(r.Query("unchecked"), "true")
	if r.Query("id") != "" {
		if q.Subject, err = s.driftSubject(r); err != nil {
			return err
		}
	}
	list, err := s.List(r.Context(), q)
	for _, report := range list.Value {
		err = cmp.Or(err, budget.From(r.Context()).Charge((1+len(report.Objects))*driftedObjectBytes))
	}
	if err != nil {
		return err
	}
	w.Header().Set("Cache-Control", "no-store")
	return armhttp.WriteJSON(w, http.StatusOK, list)
}

// checkDrift serves [wire.DriftCheckPath] and [wire.DriftRepairPath].
func (s API) checkDrift(w http.ResponseWriter, r *armhttp.Request) (err error) {
	ctx, q := r.Context(), Request{Repair: strings.EqualFold(r.Segments[len(r.Segments)-1], "repair")}
	if q.Recreate, err = strconv.ParseBool(cmp.Or(r.Query("recreate"), "false")); err != nil {
		return core.Errorf(core.CodeBadRequest, "invalid value %.80q for recreate: must be true or false", r.Query("recreate")).
			WithTarget("recreate")
	}
	if q.ID, err = s.driftSubject(r); err != nil {
		return err
	}
	q.Author = core.Truncate(cmp.Or(r.SystemData().LastModifiedBy, "anonymous"), core.MaxIDBytes)
	by := Requester{Check: s.Check, MayOperate: auth.May(ctx, auth.Operate), Show: s.driftShower(ctx)}
	// The route also runs for a resource that did not exist when the request was admitted. Of an environment, only the members are checked.
	if !by.MayOperate(q.ID) && !core.IsEnvironment(q.ID.Type()) {
		return core.Errorf(core.CodeNotFound, "%s does not exist", q.ID)
	}
	if s.NoWorkers {
		by.Check = s.driftQueue().Ask
	}
	by.Check = s.RightsOf(ctx).Narrow(by.Check)
	report, err := s.CheckAll(ctx, q, by)
	if err != nil {
		return err
	}
	w.Header().Set("Cache-Control", "no-store")
	return armhttp.WriteJSON(w, http.StatusOK, report)
}

// driftQueue carries requests for checks to the workers. Its name is stored.
func (s API) driftQueue() relay.WorkerQueue[Request, wire.DriftReport] {
	return relay.WorkerQueue[Request, wire.DriftReport]{Relay: s.Relay, Name: "_drift", Timeout: CheckTimeout, Memory: s.Memory}
}

// ServeChecks runs the checks of processes without workers until ctx is done.
func (s API) ServeChecks(ctx context.Context) { s.driftQueue().Serve(ctx, s.o.Log, s.Check) }
