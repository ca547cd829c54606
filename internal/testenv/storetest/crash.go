package storetest

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// CrashStep is one store call in a scenario that covers every kind of write. The steps depend on each other and
// must run in order.
type CrashStep struct {
	Name string
	Do   func(context.Context, store.Store) error
}

// CrashSteps returns the crash scenario. The operation of an adopted resource with implicit parents plans
// outputs, deploys a child, parks, resumes and finishes. Then both resources are deleted, another operation is
// canceled, and the keyset is rotated.
//
// The scenario is deterministic and uses a fixed time. After a crash, the store must therefore match an
// uninterrupted run after either the last completed step or the interrupted one.
func CrashSteps() []CrashStep {
	return append(lifecycleSteps(), maintenanceSteps()...)
}

type action = func(context.Context, store.Store) error

func scenarioOperation(name string, id core.ID, verb core.Verb, parent string) *core.Operation {
	return &core.Operation{ID: name, ResourceID: id, Verb: verb, State: core.StateAccepted, Group: id.Group(), Parent: parent, Created: epoch}
}

func acceptStep(id core.ID, name, parent string) action {
	return func(ctx context.Context, s store.Store) error {
		w := store.Write{Resource: newResource(id, core.StateAccepted), Operation: scenarioOperation(name, id, core.VerbPut, parent), Now: epoch,
			Edges: []core.Edge{{From: id, To: ext("prod-shop", "b"), Kind: core.EdgeConnection, Name: "b"}}}
		withImplicitParents("prod-shop", "shop")(&w)
		_, err := s.Accept(ctx, w)
		return err
	}
}

func deleteStep(id core.ID, name string) action {
	return func(ctx context.Context, s store.Store) error {
		o := scenarioOperation(name, id, core.VerbDelete, "")
		_, err := s.AcceptDelete(ctx, store.Delete{ID: id, Operation: o, State: core.StateDeleting, Expect: "*", Now: epoch})
		return err
	}
}

func leaseStep(ctx context.Context, s store.Store) error {
	ls, err := s.Lease(ctx, store.Lease{Worker: "w", Max: 1, Now: epoch, Until: epoch.Add(leaseDuration)})
	if err == nil && len(ls) != 1 {
		err = fmt.Errorf("leased %d operations, want 1", len(ls))
	}
	return err
}

// asWorker calls do with the stored operation, which has the current fence.
func asWorker(name string, do func(context.Context, store.Store, core.Operation) error) action {
	return func(ctx context.Context, s store.Store) error {
		o, err := s.Operation(ctx, name)
		if err != nil {
			return err
		}
		return do(ctx, s, o)
	}
}

func parkStep(name string) action {
	return asWorker(name, func(ctx context.Context, s store.Store, o core.Operation) error { return s.Park(ctx, o.ID, o.Fence) })
}

func finishStep(name string, removed bool) action {
	return asWorker(name, func(ctx context.Context, s store.Store, o core.Operation) error {
		e := store.Ending{Operation: o.ID, Fence: o.Fence, State: core.StateSucceeded, Removed: removed, Now: epoch.Add(time.Second)}
		if !removed {
			e.Resource = &core.Resource{Properties: json.RawMessage(`{"made":true}`), Status: json.RawMessage(`{"ok":1}`)}
		}
		return s.End(ctx, e)
	})
}

// lifecycleSteps returns steps that create and delete a resource and its child.
func lifecycleSteps() []CrashStep {
	a, b := ext("prod-shop", "a"), ext("prod-shop", "b")
	return []CrashStep{
		{"plane", func(ctx context.Context, s store.Store) error {
			_, err := s.Accept(ctx, store.Write{Resource: newResource(planeID, core.StateSucceeded), Now: epoch})
			return err
		}},
		{"manifest", func(ctx context.Context, s store.Store) error {
			return s.PutManifest(ctx, "Contoso", json.RawMessage(`{"big":"`+strings.Repeat("x", 20_000)+`"}`), nil)
		}},
		{"keyset", func(ctx context.Context, s store.Store) error {
			_, err := s.Keyset(ctx, []byte("keyset"))
			return err
		}},
		{"accept", acceptStep(a, "put-a", "")},
		{"lease", leaseStep},
		{"progress", asWorker("put-a", func(ctx context.Context, s store.Store, o core.Operation) error {
			return s.Progress(ctx, o.ID, o.Fence, core.StateUpdating)
		})},
		{"plan outputs", asWorker("put-a", func(ctx context.Context, s store.Store, o core.Operation) error {
			return s.SaveOutputs(ctx, o.ID, o.Fence,
				[]core.Output{{ID: secret("one"), State: core.OutputPlanned, Managed: true}, {ID: secret("two"), State: core.OutputPlanned}}, nil)
		})},
		{"log", asWorker("put-a", func(ctx context.Context, s store.Store, o core.Operation) error {
			return s.Append(ctx, o.ID, o.Fence, []store.Message{{Time: epoch, Text: "one"}, {Time: epoch, Text: "two"}})
		})},
		{"accept a child", acceptStep(b, "put-b", "put-a")},
		{"park", parkStep("put-a")},
		{"lease the child", leaseStep},
		{"renew", asWorker("put-b", func(ctx context.Context, s store.Store, o core.Operation) error {
			return s.Renew(ctx, o.ID, o.Fence, epoch.Add(2*leaseDuration))
		})},
		{"finish the child", finishStep("put-b", false)},
		{"lease the resumed parent", leaseStep},
		{"create one output, drop the other", asWorker("put-a", func(ctx context.Context, s store.Store, o core.Operation) error {
			return s.SaveOutputs(ctx, o.ID, o.Fence, []core.Output{{ID: secret("one"), State: core.OutputCreated, Managed: true}},
				[]core.ID{secret("two")})
		})},
		{"end", finishStep("put-a", false)},
		{"delete b", deleteStep(b, "delete-b")},
		{"lease the deletion of b", leaseStep},
		{"finish the deletion of b", finishStep("delete-b", true)},
		{"delete a, the last member", deleteStep(a, "delete-a")},
		{"lease the deletion of a", leaseStep},
		{"finish the deletion of a", finishStep("delete-a", true)},
	}
}

// maintenanceSteps returns steps that cancel an operation, rotate the keyset and sweep the history.
func maintenanceSteps() []CrashStep {
	return []CrashStep{
		{"write a sealed resource", func(ctx context.Context, s store.Store) error {
			w := store.Write{Resource: newResource(core.GroupID("sealed"), core.StateSucceeded), Expect: "*", Now: epoch}
			sealedWith(1)(&w)
			_, err := s.Accept(ctx, w)
			return err
		}},
		{"accept an operation to cancel", func(ctx context.Context, s store.Store) error {
			id := ext("sealed", "c")
			_, err := s.Accept(ctx, store.Write{
				Resource: newResource(id, core.StateAccepted), Operation: scenarioOperation("put-c", id, core.VerbPut, ""), Now: epoch,
			})
			return err
		}},
		{"cancel the operation", func(ctx context.Context, s store.Store) error {
			_, err := s.Cancel(ctx, store.Cancel{Operation: "put-c", Error: errCanceledByAlice, Now: epoch})
			return err
		}},
		{"heartbeat", func(ctx context.Context, s store.Store) error {
			return s.Heartbeat(ctx, store.Replica{Name: "r", Started: epoch, Seen: epoch, Keyset: 2})
		}},
		{"add a keyset", func(ctx context.Context, s store.Store) error {
			_, err := s.AddKeyset(ctx, []byte("two"), epoch)
			return err
		}},
		{"promote the keyset", func(ctx context.Context, s store.Store) error { return s.PromoteKeyset(ctx, 2, epoch, epoch) }},
		{"reseal", func(ctx context.Context, s store.Store) error {
			return s.Reseal(ctx, store.ResealRequest{
				ID: core.GroupID("sealed"), Expect: "*", Properties: json.RawMessage(`{"password":{"$sealed":"BB=="}}`), Keyset: 2,
			})
		}},
		{"disable the old keyset", func(ctx context.Context, s store.Store) error { return s.DisableKeyset(ctx, 1, epoch) }},
		{"audit", func(ctx context.Context, s store.Store) error {
			return s.AppendAudit(ctx, []store.AuditRecord{{Time: epoch, Principal: "a"}, {Time: epoch, Principal: "b"}})
		}},
		{"sweep", func(ctx context.Context, s store.Store) error {
			_, err := s.Sweep(ctx, store.Sweep{Operations: epoch.Add(time.Hour), Limit: 100})
			return err
		}},
		{"delete the manifest", func(ctx context.Context, s store.Store) error {
			return s.DeleteManifest(ctx, "Contoso", json.RawMessage(`{"big":"`+strings.Repeat("x", 20_000)+`"}`))
		}},
	}
}

// Dump returns the contents of a store in a deterministic form. It omits data that varies between runs: ETags,
// heartbeats, and lease owners and expiry times, which a restart may clear.
func Dump(ctx context.Context, s store.Store) (string, error) {
	var b strings.Builder
	operations := map[string]bool{}
	if err := cmp.Or(dumpResources(ctx, s, &b, operations), dumpOperations(ctx, s, &b, operations)); err != nil {
		return "", err
	}
	versions, err := s.Versions(ctx)
	if err != nil {
		return "", err
	}
	for i := range versions { // The first keyset's timestamps come from the store's clock.
		if versions[i].Version == 1 {
			versions[i].Created, versions[i].Changed = time.Time{}, time.Time{}
		}
	}
	audit, err := s.AuditRecords(ctx, store.AuditQuery{Limit: 1000})
	if err != nil {
		return "", err
	}
	if err := dumpLine(&b, "keysets", versions, audit.Records); err != nil {
		return "", err
	}
	manifests, err := s.Manifests(ctx)
	if err != nil {
		return "", err
	}
	err = dumpLine(&b, "manifests", manifests)
	return b.String(), err
}

// dumpResources writes resources and graphs, and adds the IDs of their active operations to operations.
func dumpResources(ctx context.Context, s store.Store, b *strings.Builder, operations map[string]bool) error {
	for _, q := range []store.Query{{Type: store.TypePlane}, {Type: store.TypeGroup}, {}} {
		page, err := s.List(ctx, q)
		if err != nil {
			return err
		}
		for _, r := range page.Resources {
			_, live, err := s.Get(ctx, r.ID)
			if err != nil {
				return err
			}
			if live != nil {
				operations[live.ID] = true
			}
			r.ETag = ""
			outputs, err := s.Outputs(ctx, r.ID)
			if err != nil {
				return err
			}
			if err := dumpLine(b, "resource", r, live != nil, outputs); err != nil {
				return err
			}
		}
		if q.Type != store.TypePlane {
			continue
		}
		for _, p := range page.Resources {
			g, err := s.Graph(ctx, p.ID)
			if err != nil {
				return err
			}
			if err := dumpLine(b, "graph", g.Edges, g.Nodes); err != nil {
				return err
			}
		}
	}
	return nil
}

// dumpOperations writes the given operations and those of the history.
func dumpOperations(ctx context.Context, s store.Store, b *strings.Builder, operations map[string]bool) error {
	all, err := s.Operations(ctx, store.OperationQuery{Limit: 1000})
	if err != nil {
		return err
	}
	for _, o := range all.Operations {
		operations[o.ID] = true
	}
	for _, id := range slices.Sorted(maps.Keys(operations)) {
		o, err := s.Operation(ctx, id)
		if core.IsCode(err, core.CodeNotFound) {
			continue
		} else if err != nil {
			return err
		}
		messages, err := s.Messages(ctx, id, 0, 0)
		if err != nil {
			return err
		}
		o.Worker, o.LeaseUntil = "", time.Time{}
		o.Crashes = 0 // Opening a store may count abandoned leases as crashes.
		if err := dumpLine(b, "operation", o, messages); err != nil {
			return err
		}
	}
	return nil
}

func dumpLine(b *strings.Builder, values ...any) error {
	j, err := json.Marshal(values)
	b.Write(j)
	b.WriteByte('\n')
	return err
}

// Drain simulates a worker that starts at the given time after a crash and finishes all operations. It returns
// an error if an operation cannot be leased, a resource is in progress without an operation, or an implicit
// parent has no members.
func Drain(ctx context.Context, s store.Store, now time.Time) error {
	for range 100 {
		ls, err := s.Lease(ctx, store.Lease{Worker: "after", Max: 8, Now: now, Until: now.Add(leaseDuration)})
		if err != nil {
			return err
		}
		if len(ls) == 0 {
			break
		}
		for _, l := range ls {
			e := store.Ending{
				Operation: l.Operation.ID, Fence: l.Operation.Fence, State: core.StateSucceeded, Removed: l.Operation.Verb == core.VerbDelete, Now: now,
			}
			if err := s.End(ctx, e); err != nil {
				return err
			}
		}
	}
	n, _, err := s.Pending(ctx)
	if err != nil {
		return err
	}
	if n != 0 {
		return fmt.Errorf("%d operations never finish", n)
	}
	members, err := s.List(ctx, store.Query{})
	if err != nil {
		return err
	}
	for _, r := range members.Resources {
		if !r.State.Terminal() {
			return fmt.Errorf("%s is %s but has no active operation", r.ID, r.State)
		}
		if r.Implicit && !hasMember(members.Resources, r.ID) {
			return fmt.Errorf("implicit %s has no member left", r.ID)
		}
	}
	groups, err := s.List(ctx, store.Query{Type: store.TypeGroup})
	if err != nil {
		return err
	}
	for _, g := range groups.Resources {
		if g.Implicit && !hasMember(members.Resources, g.ID) {
			return fmt.Errorf("implicit %s has no member left", g.ID)
		}
	}
	return nil
}

func hasMember(rs []core.Resource, parent core.ID) bool {
	for _, r := range rs {
		if r.Application.Equal(parent) || r.ID.Scope().Equal(parent) {
			return true
		}
	}
	return false
}

// HeavySteps continues [CrashSteps] with the calls that need the most statements: moving a first member to
// another implicit application, deleting an adopted member whose parent operation is parked, and a deletion
// that checks for dependents.
func HeavySteps() []CrashStep {
	a, b := ext("moving", "a"), ext("moving", "b")
	write := func(id core.ID, change ...func(*store.Write)) func(context.Context, store.Store) error {
		return func(ctx context.Context, s store.Store) error {
			w := store.Write{Resource: newResource(id, core.StateSucceeded), Expect: "*", Now: epoch,
				Edges: []core.Edge{{From: id, To: b, Kind: core.EdgeConnection, Name: "b"}}}
			for _, c := range change {
				c(&w)
			}
			_, err := s.Accept(ctx, w)
			return err
		}
	}
	op := func(name string, id core.ID, verb core.Verb, parent string) func(*store.Write) {
		return func(w *store.Write) { w.Operation = scenarioOperation(name, id, verb, parent) }
	}
	return []CrashStep{
		{"first member", write(a, withImplicitParents("moving", "one"))},
		{"move the member", write(a, withImplicitParents("moving", "two"), op("heavy-move", a, core.VerbPut, ""))},
		{"lease the move", leaseStep},
		{"accept a child whose parent waits", write(b, withImplicitParents("moving", "three"), op("heavy-b", b, core.VerbDelete, "heavy-move"))},
		{"park", parkStep("heavy-move")},
		{"lease the child", leaseStep},
		{"finish a deletion that empties its application and wakes its parent", finishStep("heavy-b", true)},
		{"cancel the resumed parent", func(ctx context.Context, s store.Store) error {
			_, err := s.Cancel(ctx, store.Cancel{Operation: "heavy-move", Error: errCanceledByAlice, Now: epoch})
			return err
		}},
		{"delete the last member, which must be unused", func(ctx context.Context, s store.Store) error {
			_, err := s.AcceptDelete(ctx, store.Delete{ID: a, Expect: "*", RequireUnused: true, Now: epoch})
			return err
		}},
	}
}
