package await

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/engine/diagnose"
)

const (
	// defaultSettle is longer than the moment for which a container without a readiness probe counts as ready before it crashes.
	DefaultSettle = 5 * time.Second
	// explainTimeout limits the search for the cause after the wait has ended.
	explainTimeout = 10 * time.Second
)

var outageBackoff = core.Backoff{Initial: 200 * time.Millisecond, Max: 5 * time.Second}

// verdict is what the health of an application means for a wait.
type verdict int

const (
	undecided verdict = iota
	ready
	failed
)

// judge returns the verdict on an application, and its reason.
func judge(list arm.HealthList) (verdict, string) {
	if len(list.Value) == 0 {
		return undecided, "it is being deleted"
	}
	switch r := list.Value[0]; {
	case r.Health == arm.HealthFailed || r.Health == arm.HealthDegraded:
		return failed, r.Reason
	case len(list.Failures) > 0:
		return failed, firstOf(list.Failures)
	case r.Health != arm.HealthReady:
		return undecided, r.Reason
	case len(list.Pending) > 0:
		return undecided, list.Pending[0]
	case len(r.Members) == 0 && !isWorkload(r.ID):
		return undecided, "it has no workloads or resources yet"
	}
	return ready, "all its workloads and resources are ready"
}

func isWorkload(id string) bool {
	parsed, _ := core.ParseID(id) // An invalid id has no type.
	return connection.IsContainer(parsed.Type())
}

// firstOf returns the first of some objects' states, and counts the others, which often have the same cause.
func firstOf(states []string) string {
	if first := strings.TrimSuffix(states[0], "."); len(states) > 1 {
		return fmt.Sprintf("%s (and %s; see radial doctor)", first, ui.Pluralize(len(states)-1, "other object"))
	}
	return states[0]
}

// mayRecover reports whether pods fail, and a later pod of each of their workloads is still starting. That is the rollout
// of a correction, during which the pods that it replaces go on crashing.
func mayRecover(objects []arm.ClusterObject) (recovering bool) {
	for _, o := range objects {
		if o.Pod == nil || o.Pod.Problem == "" {
			continue
		}
		if recovering = slices.ContainsFunc(objects, func(later arm.ClusterObject) bool {
			p := later.Pod
			return p != nil && p.Workload == o.Pod.Workload && p.Created.After(o.Pod.Created) && p.Problem == "" && !p.Ready &&
				(p.Phase == "Pending" || p.Phase == "Running")
		}); !recovering {
			return false
		}
	}
	return recovering
}

// applicationWait is the wait for the health of one application, or of the workload of an adopted database.
type applicationWait struct {
	cp     *cmdutil.ControlPlane
	target target
	settle time.Duration
	id     core.ID
	// title names what has that id.
	title string
	log   waitReporter
	// outages counts the requests in a row that have not reached the server. connected is true once one has.
	outages   int
	connected bool
	// missing is the error of the last search that has found nothing.
	missing error
}

// waitNamed waits for a resource, or until an application exists and has been ready or has failed for the time to settle.
func waitNamed(ctx context.Context, f *cmdutil.Factory, t target, settle time.Duration) (waitResult, error) {
	cp, err := f.Connect()
	if err != nil {
		return waitResult{}, err
	}
	w := &applicationWait{cp: cp, target: t, settle: settle, log: waitReporter{factory: f}}
	var found resolve.Resource
	if t.mayBeApplication() {
		found, err = w.awaitExistence(ctx)
		if errors.Is(ctx.Err(), context.DeadlineExceeded) && w.missing != nil { // It may exist, and be hidden from the user.
			cp.Term.PrintLine(w.missing.Error())
		}
	} else {
		found, err = w.find(ctx)
	}
	if namesakes := resolve.Namesakes(err); w.differOnlyInCluster(ctx, namesakes) {
		w.warnOfGuess(ctx, namesakes[0])
		return w.waitInEachCluster(ctx, f, namesakes)
	}
	if err != nil {
		return waitResult{}, cmp.Or(ctx.Err(), err)
	}

	w.warnOfGuess(ctx, found)
	if !t.mayBeApplication() || !core.IsApplication(found.Type) {
		return w.waitWithServer(ctx, f, found)
	}
	w.id, w.title = found.ParsedID, "application "+found.Name
	if err = w.awaitVerdict(ctx); err == nil {
		// A namesake in another environment may have appeared, and may be the one that the user means.
		if found, err = w.find(ctx); resolve.Namesakes(err) != nil || (err == nil && !found.ParsedID.Equal(w.id)) {
			return waitNamed(ctx, f, t, settle)
		}
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		fmt.Fprint(f.Term.Err, diagnose.Text(w.explain(ctx)))
	}
	return waitResult{Name: "Application " + w.id.Name(), ID: w.id.String(), State: arm.HealthReady}, cmp.Or(ctx.Err(), err)
}

// waitWithServer waits for a resource. An adopted database is provisioned from the start, so its wait includes the pods of its server.
func (w *applicationWait) waitWithServer(ctx context.Context, f *cmdutil.Factory, r resolve.Resource) (waitResult, error) {
	result, err := waitResource(ctx, f, r)
	if err != nil {
		return result, err
	}

	server, isDatabase, err := w.cp.Names.ServerOf(ctx, r.ParsedID)
	if err != nil {
		return result, err
	}
	if !isDatabase {
		return result, nil
	}
	w.id, w.title = server.ParsedID, ui.Title(server.Resource)
	return result, w.awaitVerdict(ctx)
}

// warnOfGuess says in which of several environments a name was found, if nothing has chosen one. Before its first installation in
// production, an application exists only in staging.
func (w *applicationWait) warnOfGuess(ctx context.Context, found resolve.Resource) {
	f, environment := w.target.filter, core.StringAt(found.Properties, "environment")
	current, _ := w.cp.Names.CurrentEnvironment() // The search for the name has reported an error.
	if cmp.Or(f.Environment, f.Group, f.Namespace, current) != "" || !w.target.ID.IsZero() || environment == "" {
		return
	}
	if all, err := w.cp.Names.ListKind(ctx, resolve.Environment, resolve.AnyGroup); err == nil && len(all) > 1 {
		w.cp.Term.PrintLine(fmt.Sprintf("Warning: %q was found in environment %q, which is one of %d. Pass -e to wait in the one that you mean.",
			found.Name, ui.NameFromID(environment), len(all)))
	}
}

// tolerate returns nil, after a pause, for the outage of a server that has answered before. It returns any other error.
func (w *applicationWait) tolerate(ctx context.Context, err error) error {
	if !w.connected || ctx.Err() != nil || !core.IsCode(err, core.CodeUnavailable) && !core.IsCode(err, core.CodeTooManyRequests) {
		return err
	}
	w.cp.Term.ReportWaiting("waiting for the server: " + err.Error())
	w.outages++
	return core.Sleep(ctx, outageBackoff.Delay(w.outages-1))
}

func (w *applicationWait) find(ctx context.Context) (resolve.Resource, error) {
	return w.cp.Names.Find(ctx, w.target.filter, w.target.Ref, resolve.Application, resolve.Member)
}

// awaitExistence returns the application once it exists, or a resource that has its bare name. It fails once objects that would
// create the application have stayed failed for the time to settle.
func (w *applicationWait) awaitExistence(ctx context.Context) (r resolve.Resource, _ error) {
	f := w.target.filter
	implied, _ := w.cp.Names.ImpliedEnvironment(f) // The search for the application reports an error.
	q := client.HealthQuery{
		Name: w.target.Name, Group: cmp.Or(w.target.ID.Group(), f.Group), Environment: cmp.Or(f.Environment, implied), Namespace: f.Namespace,
	}
	var settled time.Time
	for revision := ""; ; {
		list, err := w.nextHealth(ctx, q, revision, settled)
		if err == nil {
			w.connected, w.outages, revision = true, 0, list.Revision
			if r, err = w.find(ctx); core.IsCode(err, core.CodeNotFound) {
				w.missing = err
				if settled, err = w.reportMissing(ctx, err, list, settled); err != nil {
					return r, err
				}
				continue
			}
		}
		if err == nil {
			return r, nil
		}
		if revision, settled, err = "", (time.Time{}), w.tolerate(ctx, err); err != nil {
			return r, err
		}
	}
}

// reportMissing says why the application does not exist yet. settled is the time from which the failure of its objects counts, or
// zero while none has failed. It returns the next such time, or the failure.
func (w *applicationWait) reportMissing(ctx context.Context, missing error, list arm.HealthList, settled time.Time) (time.Time, error) {
	switch {
	case len(list.Failures) == 0:
		w.cp.Term.ReportWaiting(creationProgress(w.target.text, missing, list.Pending))
	case settled.IsZero():
		return w.settledAt(ctx, failed), nil
	case time.Now().Before(settled):
		return settled, nil
	default:
		return settled, fmt.Errorf("application %s cannot be created: %s", w.target.Name, firstOf(list.Failures))
	}
	return time.Time{}, nil
}

// creationProgress returns the line of progress for a target that does not exist yet, as is usual right after an installation. missing
// is the error of its lookup, and pending has the states of the objects that will create it.
func creationProgress(target string, missing error, pending []string) string {
	line := "waiting for " + target + " to be created"
	lookup, isMissing := errors.AsType[resolve.Missing](missing)
	switch {
	case len(pending) > 0:
		return line + ": " + strings.TrimSuffix(pending[0], ".")
	case !isMissing, len(lookup.Elsewhere) > 0: // A flag may be wrong, and the error says which.
		return line + ": " + missing.Error()
	case len(lookup.Near) > 0:
		return line + "; did you mean " + strings.Join(lookup.Near, " or ") + "?"
	}
	return line
}

// awaitVerdict returns nil once the application is ready.
func (w *applicationWait) awaitVerdict(ctx context.Context) error {
	defer w.log.stop()
	var current verdict
	var settled time.Time
	for revision := ""; ; {
		list, err := w.nextHealth(ctx, client.HealthQuery{ID: w.id}, revision, settled)
		if core.IsCode(err, core.CodeNotFound) {
			return core.Errorf(core.CodeNotFound, "%s was deleted", w.title)
		} else if err != nil {
			w.log.stop()
			if err := w.tolerate(ctx, err); err != nil {
				return err
			}
			revision, current, settled = "", undecided, time.Time{}
			continue
		}
		v, reason := judge(list)
		if revision, w.outages = list.Revision, 0; v != current {
			current, settled = v, w.settledAt(ctx, v)
		}
		if v == undecided { // The error has the reason of a failure.
			w.log.followHealth(ctx, w.cp.API, w.title, list, reason)
		}
		if v == undecided || time.Now().Before(settled) {
			continue
		}
		if v == ready {
			return nil
		}
		if objects, err := w.cp.API.Objects(ctx, w.id); err != nil || !mayRecover(objects.Objects) {
			return failure(w.title, reason, w.explain(ctx))
		}
		w.log.followHealth(ctx, w.cp.API, w.title, list, reason)
		settled = time.Now().Add(max(w.settle, time.Second))
	}
}

// failure returns the error for a failed application. It omits the first line of the explanation if that only restates its health.
func failure(title, reason string, e arm.Explanation) error {
	text := diagnose.Text(e)
	if len(e.Chain) > 0 && e.Chain[0].Reason == diagnose.ReasonMemberNotReady {
		text = diagnose.Details(e)
	}

	// The message of an approval is long, and the chain has it too.
	isApproval := func(c arm.Cause) bool {
		return c.Reason == radapp.ReasonWaitingForApproval && strings.Contains(text, c.Message)
	}
	if i := slices.IndexFunc(e.Chain, isApproval); i >= 0 {
		message := e.Chain[i].Message
		reason = strings.Replace(reason, message, "its change waits for approval", 1)
		text = strings.Replace(text, message, ui.Wrap(message, "     "), 1)
	}
	return errors.New(strings.TrimSpace(fmt.Sprintf("%s has failed: %s\n%s", title, reason, text)))
}

// settledAt returns the time from which a verdict counts.
func (w *applicationWait) settledAt(ctx context.Context, v verdict) time.Time {
	if v == undecided {
		return time.Time{}
	}
	return time.Now().Add(settleWithin(ctx, w.settle))
}

// nextHealth returns the health when it differs from a revision, or at the given time unless that is zero.
func (w *applicationWait) nextHealth(ctx context.Context, q client.HealthQuery, revision string, latest time.Time) (arm.HealthList, error) {
	if latest.IsZero() {
		return w.cp.API.Health(ctx, q, revision)
	}
	limited, cancel := context.WithDeadline(ctx, latest)
	defer cancel()
	if list, err := w.cp.API.Health(limited, q, revision); limited.Err() == nil {
		return list, err
	}
	return w.cp.API.Health(ctx, q, "")
}

// explain returns the chain from the application to its root cause, or the zero value if there is none.
func (w *applicationWait) explain(ctx context.Context) arm.Explanation {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), explainTimeout)
	defer cancel()
	e, err := w.cp.API.Explain(ctx, w.id)
	if err != nil {
		return arm.Explanation{}
	}
	if e.Ready {
		return arm.Explanation{}
	}
	return e
}
