package deployment

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/store"
)

// TypeSuccessor is the type of the rows that say what a stack waits for. They are apart from the stack's own row, which a request
// that is refused or that needs approval must neither create nor change. The type is not registered, so no route reaches them.
const TypeSuccessor = "System.Resources/stackSuccessors"

// successorLifetime is how long a stack that does not exist waits after its last request.
const successorLifetime = 7 * 24 * time.Hour

// successor is stored as the properties of a row of [TypeSuccessor].
type successor struct {
	Stack core.ID `json:"stack"`
	// Caller has declared the resources, and OwnerUID identifies the DeploymentTemplate for which it did.
	Caller    *auth.Identity `json:"caller,omitempty"`
	OwnerUID  string         `json:"ownerUid,omitempty"`
	Declared  time.Time      `json:"declared"`
	Resources []awaited      `json:"resources"`
	// During is the operation that the stack had when a request wrote the row. Its template is older than that request's.
	During string `json:"during,omitempty"`
}

// awaited is a resource with the stack that manages it. ID is zero unless it is a resource of the control plane.
type awaited struct {
	Resource deploy.Affected `json:"resource"`
	ID       core.ID         `json:"id,omitzero"`
	Stack    core.ID         `json:"stack"`
}

func successorID(of core.ID) core.ID {
	return core.ID{Plane: of.Plane}.Resource(TypeSuccessor, fmt.Sprintf("%.16x", sha256.Sum256([]byte(of.Key()))))
}

// handover implements [stack.Handover] for the stack of an actor.
type handover struct {
	s        *Service
	actor    Actor
	ownerUID string
	// azure is the environment with whose identity the stack acts in Azure, or zero.
	azure core.ID
	// during is [successor].During, for a request.
	during string
}

// Await implements [stack.Handover].
func (h handover) Await(ctx context.Context, resources []change.Change) (list []arm.AwaitedResource, _ error) {
	row := successor{Stack: h.actor.Stack, Caller: h.actor.Caller, OwnerUID: h.ownerUID, Declared: h.s.o.Now().UTC(), During: h.during}
	holders := holders{h: h, offers: map[string]func(deploy.Affected) bool{}}
	for _, c := range resources {
		holder, err := holders.of(ctx, c)
		if err != nil {
			return nil, err
		}
		if !holder.IsZero() {
			row.Resources = append(row.Resources, awaited{c.Affected, c.Resource(), holder})
			list = append(list, arm.AwaitedResource{ID: redact.Text(ctx, cmp.Or(c.Affected.Output, c.Affected.ID)), Stack: holder.String()})
		}
	}
	newer := func(stored successor) bool { return h.actor.Operation != "" && stored.During == h.actor.Operation }
	if err := h.s.saveSuccessor(ctx, row, newer); err != nil {
		return nil, err
	}
	return list, nil
}

// saveSuccessor replaces the row of a stack, unless keep selects the stored one. A row without resources is deleted.
func (s *Service) saveSuccessor(ctx context.Context, row successor, keep func(stored successor) bool) error {
	id := successorID(row.Stack)
	properties, err := json.Marshal(row)
	if err != nil {
		return err
	}
	return store.Retry(ctx, "deployment stack", row.Stack, func() error {
		var stored successor
		r, _, err := s.o.Store.Get(ctx, id)
		switch exists := err == nil; {
		case !exists && !core.IsCode(err, core.CodeNotFound):
		case exists && json.Unmarshal(r.Properties, &stored) == nil && keep(stored):
		case len(row.Resources) > 0:
			_, err = s.o.Store.Accept(ctx, store.Write{Expect: r.ETag, Now: s.o.Now(), Resource: core.Resource{
				ID: id, Location: "global", State: core.StateSucceeded, Properties: properties,
				Status: store.RecordOwner{Resource: row.Stack, Time: row.Declared}.Status(),
			}})
		case exists:
			_, err = s.o.Store.AcceptDelete(ctx, store.Delete{ID: id, Expect: r.ETag, Now: s.o.Now()})
		}
		if core.IsCode(err, core.CodeNotFound) {
			return nil
		}
		return err
	})
}

// holders finds the other stacks that manage the resources of a template. It reads each stack once.
type holders struct {
	h handover
	// offers reports whether a stack, by its key, could hand a resource over.
	offers map[string]func(deploy.Affected) bool
	// inAzure lists the stacks with the same identity in Azure, once they have been read.
	inAzure []core.ID
}

// of returns the stack that could hand a resource over, or zero. Only Azure knows what an identity may write, so its resources pass
// only between stacks that have the same one.
func (x *holders) of(ctx context.Context, c change.Change) (none core.ID, _ error) {
	candidates, err := x.candidates(ctx, c)
	if err != nil {
		return none, err
	}
	for _, id := range candidates {
		if !IsStack(id) || id.Equal(x.h.actor.Stack) {
			continue
		}
		if x.offers[id.Key()] == nil {
			_, record, journal, err := x.h.s.loadStack(ctx, id)
			if err != nil {
				return none, err
			}
			x.offers[id.Key()] = stack.Manages(record, journal)
		}
		if x.offers[id.Key()](c.Affected) {
			return id, nil
		}
	}
	return none, nil
}

// candidates returns the possible owners of a resource that the actor may write. A cluster's guard has checked that for its objects.
// The children of a resource in Azure have no mark.
func (x *holders) candidates(ctx context.Context, c change.Change) (_ []core.ID, err error) {
	s, id := x.h.s, c.Resource()
	switch {
	case azureid.IsARMID(c.Affected.ID) && x.inAzure == nil:
		x.inAzure = []core.ID{}
		err = s.eachRow(ctx, stack.Type, func(r core.Resource) error {
			if f, err := readSpec(r); err == nil && f.Azure.Environment.Equal(x.h.azure) {
				x.inAzure = append(x.inAzure, r.ID)
			}
			return nil
		})
		return x.inAzure, err
	case azureid.IsARMID(c.Affected.ID):
		return x.inAzure, nil
	case id.IsZero():
		owner, _ := core.ParseID(c.Owner) // The mark may be empty, or name no owner.
		return []core.ID{owner}, nil
	}
	claimant, err := s.o.Store.Claimant(ctx, id)
	if err != nil || claimant.IsZero() || claimant.Equal(x.h.actor.Stack) {
		return nil, err
	}
	if may, err := s.mayWrite(ctx, x.h.actor.Caller, id); !may {
		return nil, err
	}
	_, live, err := s.o.Store.Get(ctx, id)
	if core.IsCode(err, core.CodeNotFound) || live != nil && live.Kind == core.KindDelete {
		return nil, nil
	}
	return []core.ID{claimant}, err
}

// Successors implements [stack.Handover]. It omits those that have since lost the right to write the resource.
func (h handover) Successors(ctx context.Context) (all []stack.Successor, _ error) {
	err := h.s.eachSuccessor(ctx, func(row successor) error {
		for _, a := range row.Resources {
			if !a.Stack.Equal(h.actor.Stack) {
				continue
			}
			waits, err := h.s.stillWaits(ctx, row)
			if waits && !a.ID.IsZero() {
				waits, err = h.s.mayWrite(ctx, row.Caller, a.ID)
			}
			if err != nil {
				return err
			}
			if waits {
				all = append(all, stack.Successor{Stack: row.Stack, Resource: a.Resource})
			}
		}
		return nil
	})
	return all, err
}

// stillWaits reports whether the stack of a row can still take resources over. A later group of the same name is another one.
func (s *Service) stillWaits(ctx context.Context, row successor) (bool, error) {
	group, _, err := s.o.Store.Get(ctx, row.Stack.Scope())
	if err == nil && s.o.Now().Sub(row.Declared) > successorLifetime {
		_, _, err = s.o.Store.Get(ctx, row.Stack)
	}
	if core.IsCode(err, core.CodeNotFound) || group.SystemData.CreatedAt.After(row.Declared) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	return s.mayWrite(ctx, row.Caller, row.Stack)
}

func (s *Service) mayWrite(ctx context.Context, who *auth.Identity, id core.ID) (bool, error) {
	err := s.allow(ctx, Actor{Caller: who}, auth.Act{Verb: auth.Write, ID: id})
	if core.IsCode(err, core.CodeForbidden) {
		return false, nil
	}
	return err == nil, err
}

func (s *Service) eachSuccessor(ctx context.Context, visit func(successor) error) error {
	return s.eachRow(ctx, TypeSuccessor, func(r core.Resource) error {
		var row successor
		if err := json.Unmarshal(r.Properties, &row); err != nil {
			return core.Errorf(core.CodeInternal, "cannot decode the stored successor %s", r.ID)
		}
		return visit(row)
	})
}

// StopWaiting ends the wait of a stack for the resources of others. Unless ownerUID is empty, it must be that of its DeploymentTemplate.
func (s *Service) StopWaiting(ctx context.Context, id core.ID, ownerUID string) error {
	return s.saveSuccessor(ctx, successor{Stack: id}, func(stored successor) bool { return ownerUID != "" && stored.OwnerUID != ownerUID })
}

// pruneSuccessors deletes the rows of the stacks that no longer wait.
func (s *Service) pruneSuccessors(ctx context.Context) error {
	return s.eachSuccessor(ctx, func(row successor) error {
		if waits, err := s.stillWaits(ctx, row); waits || err != nil {
			return err
		}
		return s.saveSuccessor(ctx, successor{Stack: row.Stack}, func(stored successor) bool { return !stored.Declared.Equal(row.Declared) })
	})
}

// declareStack is the [evaluator] that makes a stack wait for what a request declares.
func (s *Service) declareStack(ctx context.Context, a *request, actor Actor, req deploy.Request) (any, error) {
	f, record, journal, err := s.loadStack(ctx, a.id)
	if err != nil {
		return nil, err
	}
	manager := stack.New(stack.Options{
		Engine: s.engine(ctx, actor), Now: s.o.Now, Handover: handover{s, actor, a.owner.UID, a.spec.Azure.Environment, f.Operation},
	})
	d, err := manager.Declare(ctx, record, journal, req)
	if err != nil {
		return nil, validationError(ctx, err)
	}
	return d, nil
}

// declare serves [arm.ActionDeclare].
func (h handler) declare(w http.ResponseWriter, r *armhttp.Request, id core.ID) error {
	raw, err := armhttp.ReadLarge(w, r, maxBodyBytes, armhttp.MediaJSON)
	if err != nil {
		return err
	}
	owner, err := h.admitOwner(r, id, raw)
	if err != nil {
		return err
	}
	ctx, _ := redact.With(r.Context())
	a, err := h.readBody(ctx, w, id, raw)
	if err != nil {
		return err
	}
	a.spec.Started, a.owner = a.started, owner
	stored, _, err := h.o.Store.Get(ctx, id)
	if err == nil || core.IsCode(err, core.CodeNotFound) {
		err = checkStoredOwner(stored, owner)
	}
	if err == nil {
		err = h.ensureGroup(ctx, a)
	}
	if err != nil {
		return err
	}
	out, err := h.evaluate(ctx, a, h.declareStack)
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, out)
}

// declareRefused makes a stack wait for what a request declares that the step for approval has refused, and returns the refusal. Such
// a request has no run that would do so.
func (s *Service) declareRefused(ctx context.Context, a *request, refusal error) error {
	ctx, _ = redact.With(ctx)
	declared := *a
	declared.spec.Started = a.started
	out, _ := s.evaluate(ctx, &declared, s.declareStack) // The refusal says what is wrong with the template.
	if d, _ := out.(arm.StackDeclaration); len(d.Awaited) > 0 && core.IsCode(refusal, core.CodeInvalidDeployment) {
		return stack.WithAwaited(core.AsError(refusal), d.Awaited)
	}
	return refusal
}
