package plan

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/tenant"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/internal/text/document"
)

// A plan is a row of the plane. Its properties are its summary, and its content and its request are sealed. Edges to ids that
// stand for no resource index the plans: an open plan by its target, and an applied one by the resources that it may refresh.

const (
	secretContent = "content"
	secretRequest = "request"
	indexOpen     = "System.Resources/planTargets"
	indexApplied  = "System.Resources/planRefreshes"
)

// summary is the part of a plan that lists show, and that changes with its state.
type summary struct {
	arm.Plan
	// Saved means that its author asked for the plan. Other requests do not supersede it.
	Saved bool `json:"saved,omitempty"`
	// Deleted hides the plan. Its row remains to tell a controller or the server, which wait for its target, to ask again.
	Deleted bool `json:"deleted,omitempty"`
	// Changed lists the applications and the resources that the plan changes. It is empty in the plans of released versions.
	Changed []core.ID `json:"changed,omitempty"`
}

// record is a plan at one version of its row.
type record struct {
	summary
	row core.Resource
	// content is nil until [Service.open] is called.
	content *content
}

func indexID(index string, id core.ID) core.ID {
	return localPlane.Resource(index, fmt.Sprintf("%.16x", sha256.Sum256([]byte(id.Key()))))
}

func (r *record) target() core.ID {
	id, _ := core.ParseID(r.Target) // The server wrote it.
	return id
}

// owner returns whose the plan is. That of a plan from a released version follows from its summary.
func (r *record) owner() store.RecordOwner {
	if owner, ok := store.OwnerOfRecord(r.row); ok {
		return owner
	}
	owner := store.RecordOwner{Resource: r.target(), Time: r.CreatedAt}
	if r.Owner != nil {
		owner.Namespace = core.Owner(*r.Owner).ClusterNamespace()
	}
	return owner
}

// isOpen reports whether the plan still decides about its request.
func (r *record) isOpen() bool {
	return r.State == arm.PlanReady || r.State == arm.PlanWaiting || r.State == arm.PlanApproved || r.State == arm.PlanRejected
}

func (s *Service) recordOf(row core.Resource) (*record, error) {
	r := &record{row: row}
	if err := json.Unmarshal(row.Properties, &r.summary); err != nil {
		return nil, core.Errorf(core.CodeInternal, "cannot decode the stored plan %s", row.ID.Name())
	}
	if r.isOpen() && !s.o.Now().Before(r.ExpiresAt) {
		r.State = arm.PlanExpired
	}
	return r, nil
}

func notFound(name string) error {
	return core.Errorf(core.CodeNotFound, "plan %.40q does not exist, or you may not read it: see `radial plan list`", name)
}

func (s *Service) read(ctx context.Context, name string) (*record, error) {
	if len(name) != 2*nameBytes || strings.Trim(name, "0123456789abcdef") != "" {
		return nil, notFound(name)
	}
	row, _, err := s.o.Store.Get(ctx, localPlane.Resource(Type, name))
	if core.IsCode(err, core.CodeNotFound) {
		return nil, notFound(name)
	} else if err != nil {
		return nil, err
	}
	return s.recordOf(row)
}

// find returns the plans that an index has for a resource.
func (s *Service) find(ctx context.Context, index string, id core.ID) (found []*record, _ error) {
	plans, err := s.o.Store.Dependents(ctx, store.DependentsQuery{Of: indexID(index, id)})
	if err != nil {
		return nil, err
	}
	for _, plan := range plans.IDs {
		if !IsPlan(plan) { // Any resource can have an edge to any id.
			continue
		}
		switch r, err := s.read(ctx, plan.Name()); {
		case err == nil:
			found = append(found, r)
		case !core.IsCode(err, core.CodeNotFound):
			return nil, err
		}
	}
	return found, nil
}

// open reads the content of a plan, and refuses one that does not have the plan's name.
func (s *Service) open(r *record) error {
	if r.content != nil {
		return nil
	}
	var c content
	text, err := s.unseal(r, secretContent, &c)
	if err != nil || c.name(text) != r.Name || !r.row.ID.Equal(localPlane.Resource(Type, r.Name)) || c.Subject != r.subject() {
		return core.Errorf(core.CodePlanRefused, "plan %s was edited after it was saved, or its key is lost: delete it and make a new one",
			r.row.ID.Name())
	}
	r.content = &c
	return nil
}

// subject joins the fields of a summary that never change.
func (s summary) subject() string {
	return fmt.Sprintf("%q %q %q %q %t %d", s.Kind, s.Target, s.Author, s.Environments, s.Destructive, s.ExpiresAt.Unix())
}

func (s *Service) unseal(r *record, name string, into any) (text string, _ error) {
	v, err := s.o.Sealer.Open(r.row.ID, seal.SecretPath(name), r.row.Secrets[name])
	if err != nil {
		return "", err
	}
	text, _ = v.(string)
	return text, document.Unmarshal([]byte(text), into)
}

// create names and stores a new plan. request is nil if it must not be stored.
func (s *Service) create(ctx context.Context, r *record, request *Request) error {
	r.content.Subject = r.subject()
	text, err := json.Marshal(r.content)
	if err != nil {
		return err
	}
	r.Name = r.content.name(string(text))
	id := localPlane.Resource(Type, r.Name)
	r.ID, r.row = id.String(), core.Resource{
		ID: id, APIVersion: "2023-10-01-preview", Location: "global", State: core.StateSucceeded, Secrets: map[string]json.RawMessage{},
		SystemData: core.SystemData{CreatedAt: r.CreatedAt},
	}
	texts := map[string][]byte{secretContent: text}
	if request != nil {
		if texts[secretRequest], err = json.Marshal(request); err != nil {
			return err
		}
	}
	for name, text := range texts {
		if r.row.Secrets[name], err = s.o.Sealer.Seal(id, seal.SecretPath(name), string(text)); err != nil {
			return err
		}
	}
	owner := r.owner()
	r.row.Status = owner.Status()
	return s.write(tenant.WithOperation(ctx, core.Operation{Tenant: tenant.Of(ctx, owner.Namespace)}), r)
}

// write stores a plan, or fails with [store.CodeChanged] if its row has changed since it was read.
func (s *Service) write(ctx context.Context, r *record) (err error) {
	w := store.Write{Resource: r.row, Expect: r.row.ETag, Now: s.o.Now()}
	if w.Resource.Properties, err = json.Marshal(r.summary); err != nil {
		return err
	}
	edge := func(index string, id core.ID) {
		w.Edges = append(w.Edges, core.Edge{From: r.row.ID, To: indexID(index, id), Kind: core.EdgeReference})
	}
	switch {
	case r.isOpen():
		edge(indexOpen, r.target())
	case r.State == arm.PlanApplied:
		for key := range r.content.Forecasts {
			if id, err := core.ParseID(key); err == nil {
				edge(indexApplied, id)
			}
		}
	}
	if !r.isOpen() || r.State == arm.PlanRejected { // Nobody needs its secrets anymore.
		w.Resource.Secrets = maps.Clone(r.row.Secrets)
		delete(w.Resource.Secrets, secretRequest)
	}
	s.o.Sealer.Stamp(&w.Resource)
	row, err := s.o.Sealer.Accept(context.WithoutCancel(ctx), s.o.Store, w)
	if err == nil {
		r.row.ETag, r.row.Tenant = row.ETag, row.Tenant
		s.policies.note(r.row.ID)
	}
	return err
}

// update changes the state of a plan, and calls edit again if it changes concurrently. The plan stays in the quota of its author.
func (s *Service) update(ctx context.Context, r *record, edit func() error) error {
	ctx, first := tenant.WithOperation(ctx, core.Operation{Tenant: tenant.Anonymous}), true
	return store.Retry(ctx, "plan", r.row.ID, func() error {
		if !first {
			now, err := s.read(ctx, r.Name)
			if err != nil {
				return err
			}
			r.summary, r.row = now.summary, now.row
		}
		first = false
		if err := edit(); err != nil {
			return err
		}
		return s.write(ctx, r)
	})
}

// end makes a plan stale or superseded, unless it is no longer open.
func (s *Service) end(ctx context.Context, r *record, state, reason string) error {
	err := s.update(ctx, r, func() error {
		if !r.isOpen() {
			return notFound(r.Name)
		}
		r.State, r.Reason = state, reason
		return nil
	})
	if core.IsCode(err, core.CodeNotFound) {
		return nil
	}
	return err
}

// Sweep deletes old plans until ctx is done.
func (s *Service) Sweep(ctx context.Context) {
	for core.Sleep(ctx, time.Hour) == nil {
		if err := s.sweep(ctx); err != nil && ctx.Err() == nil {
			s.o.Log.Warn("cannot delete old plans; will retry", "error", err.Error())
		}
	}
}

func (s *Service) sweep(ctx context.Context) error {
	for q := (store.Query{Type: Type, Limit: 100}); ; {
		page, err := s.o.Store.List(ctx, q)
		if err != nil {
			return err
		}
		for _, row := range page.Resources {
			if s.o.Now().Sub(row.SystemData.CreatedAt) < 2*lifetime {
				continue
			}
			_, err := s.o.Store.AcceptDelete(ctx, store.Delete{ID: row.ID, Expect: "*", Now: s.o.Now()})
			if err != nil && !core.IsCode(err, core.CodeNotFound) {
				return err
			}
		}
		if q.After = page.Next; q.After == "" {
			return nil
		}
	}
}
