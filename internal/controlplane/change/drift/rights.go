package drift

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/model/baseline"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/store/seal"
)

// rightsTimeout limits the questions to a cluster about one object. One that does not answer is not asked again in that request.
const rightsTimeout = 5 * time.Second

// Rights narrows the authority of the last run, with which objects are checked and repaired, to that of the caller of one request. It
// is safe for concurrent use.
type Rights struct {
	s *Service
	// caller is nil without authentication.
	caller *auth.Caller
	cache  extension.RunCache
	// guards holds the caller's guards by guardKey, and unreachable the errors of clusters by their name.
	guards, unreachable sync.Map
}

// RightsOf returns the rights of the request's caller.
func (s *Service) RightsOf(ctx context.Context) *Rights { return &Rights{s: s, caller: auth.From(ctx)} }

// Narrow returns a function that passes a request to check only if the caller could reach all objects of its owner.
func (r *Rights) Narrow(
	check func(context.Context, Request) (arm.DriftReport, error),
) func(context.Context, Request) (arm.DriftReport, error) {
	return func(ctx context.Context, q Request) (arm.DriftReport, error) {
		refusal := r.checkOwner(ctx, q.ID, auth.Operate, q.Repair, func(item) bool { return true })
		if refusal == nil {
			return check(ctx, q)
		}
		report := arm.DriftReport{ID: q.ID.String(), Unchecked: []string{describeFailure(ctx, "with your permissions", refusal)}}
		if q.Repair {
			report.Repair = &arm.DriftRepair{State: arm.RepairIncomplete, Reason: report.Unchecked[0], Time: r.s.o.Now().UTC()}
		}
		return report, ctx.Err()
	}
}

// MayReadValues reports whether the caller could read the drifted objects in the report of an owner.
func (r *Rights) MayReadValues(ctx context.Context, id core.ID, report arm.DriftReport) bool {
	if !slices.ContainsFunc(report.Objects, func(o arm.DriftedObject) bool { return len(o.Fields) > 0 }) {
		return true
	}
	reads := auth.Viewer(ctx)
	for _, o := range report.Objects {
		if child, err := core.ParseID(o.ID); err == nil && child.Plane.Type == id.Plane.Type && !reads(child) {
			return false
		}
	}
	return r.checkOwner(ctx, id, auth.Inspect, false, func(it item) bool { return lists(report, it) }) == nil
}

// checkOwner says why the caller may not read or write one of the selected objects of an owner, or returns nil.
func (r *Rights) checkOwner(ctx context.Context, id core.ID, verb auth.Verb, write bool, selected func(item) bool) error {
	if r.caller == nil || r.s.o.Resolver == nil || !r.s.owns(id) {
		return nil
	}
	stored, _, err := r.s.o.Store.Get(ctx, id)
	if err != nil {
		return err
	}
	guard, err := r.guardFor(ctx, verb, stored)
	if err != nil || guard == extension.Unrestricted {
		return err
	}
	outputs, err := r.s.o.Store.Outputs(ctx, id)
	if err != nil {
		return err
	}
	ctx, secrets := redact.With(ctx)
	record, err := baseline.Load(ctx, seal.Attachments{Sealer: r.s.o.Sealer, Store: r.s.o.Store, Resource: id}, baseline.StateOf(stored))
	if err != nil {
		return err
	}
	for _, it := range itemsOf(stored, outputs) {
		var applied map[string]any
		if record != nil && !it.planned {
			object, ok := record.Objects[it.ID.Key()]
			if !ok || object.NeedsCredentials { // No check looks at it.
				continue
			}
			applied, _ = record.Restore(ctx, object, nil)
		}
		if !selected(it) || it.isChild() || it.handle.Scope.Fingerprint != "" {
			continue
		}
		if err := r.checkItem(ctx, stored.ID, guard, it, write, applied); err != nil {
			return secrets.Error(fmt.Errorf("%s: %w", title(it.describe("")), err))
		}
	}
	return nil
}

// guardKey has all that the guard of an owner depends on.
type guardKey struct {
	verb               auth.Verb
	byRole             bool
	group, environment string
	namespace          core.Namespace
}

// guardFor returns the guard with which the caller may inspect or operate the objects of an owner.
func (r *Rights) guardFor(ctx context.Context, verb auth.Verb, owner core.Resource) (extension.Guard, error) {
	if r.s.o.Confine == nil {
		return nil, nil
	}
	_, byRole, err := r.caller.InspectingTeams(ctx, owner.ID)
	if err != nil {
		return nil, err
	}

	key := guardKey{verb, byRole, owner.ID.Scope().Key(), owner.Environment.Key(), owner.Owner.ClusterNamespace()}
	if guard, ok := r.guards.Load(key); ok {
		return guard.(extension.Guard), nil
	}
	guard, err := r.s.o.Confine.ForObjects(ctx, r.caller, verb, owner.ID)
	if err == nil {
		r.guards.Store(key, guard)
	}
	return guard, err
}

// checkItem allows an object in a namespace that the guard allows. A stack's scopes of other kinds need the rights to deploy to them. The
// other outputs of a recipe are reached with the identity of its environment, as after the caller's own write.
func (r *Rights) checkItem(ctx context.Context, owner core.ID, guard extension.Guard, it item, write bool, applied map[string]any) error {
	if err, failed := r.unreachable.Load(it.ID.Plane.Name); failed && it.isObject() {
		return err.(error)
	}
	ctx, cancel := context.WithTimeout(ctx, rightsTimeout)
	defer cancel()
	var err error
	if it.isObject() {
		err = r.checkObject(ctx, guard, it, write, applied)
	}
	if deployment.IsStack(owner) && (!it.isObject() || err != nil && it.handle.Scope.Type != "") {
		err = r.checkScope(ctx, owner, it)
	}
	if err != nil && ctx.Err() != nil {
		r.unreachable.Store(it.ID.Plane.Name, err)
	}
	return err
}

func (r *Rights) checkObject(ctx context.Context, guard extension.Guard, it item, write bool, applied map[string]any) error {
	cluster, err := kubernetes.ResolveIn(ctx, extension.WithGuard(r.s.o.Resolver, guard), &r.cache, it.handle.Scope)
	if err != nil {
		return err
	}
	if write {
		return cluster.CheckWrite(ctx, guard, it.kind, it.name.Namespace, it.name.Name, applied)
	}
	return cluster.CheckRead(ctx, guard, it.kind, it.name.Namespace, it.name.Name)
}

// checkScope resolves the scope of a stack's item as a deployment of the caller would.
func (r *Rights) checkScope(ctx context.Context, stack core.ID, it item) error {
	resolver := r.s.o.Stacks.Resolver(deployment.Actor{Caller: &r.caller.Identity, Stack: stack, Group: stack.Scope()})
	if !it.isObject() {
		_, err := resolver.Resolve(ctx, &extension.RunCache{}, it.handle.Scope, nil)
		return err
	}
	cluster, err := kubernetes.ResolveIn(ctx, resolver, &extension.RunCache{}, it.handle.Scope)
	if err == nil {
		_, err = cluster.ReadLive(ctx, it.handle.Ref)
	}
	return err
}
