package deployment

import (
	"context"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/stack"
)

// Holdings says what a stack manages.
type Holdings struct {
	Stack core.Resource
	// Live is the stack's unfinished operation, or nil.
	Live *core.Operation
	// Resources lists the control plane resources that the stack manages. Others is true if it also manages something else, such as
	// Kubernetes objects.
	Resources []core.ID
	Others    bool
	// Deletes is true if deleting the stack also deletes what it manages.
	Deletes bool
}

// StacksOf returns the stacks that the given rows concern, by the keys of their ids. A stack is included if it is one of the rows, manages
// one of them, or belongs to one as its environment. The stacks that more names are included too, if they exist.
func (s *Service) StacksOf(ctx context.Context, rows []core.Resource, more []core.ID) (map[string]Holdings, error) {
	concerned, keys := map[string]core.ID{}, map[string]bool{}
	for _, id := range more {
		concerned[id.Key()] = id
	}
	for _, r := range rows {
		id, err := r.ID, error(nil)
		if keys[id.Key()] = true; !IsStack(id) {
			id, err = s.o.Store.Claimant(ctx, id)
		}
		if err != nil {
			return nil, err
		}
		concerned[id.Key()] = id
	}
	if slices.ContainsFunc(rows, func(r core.Resource) bool { return core.IsEnvironment(r.ID.Type()) }) {
		err := s.eachRow(ctx, stack.Type, func(r core.Resource) error {
			if slices.ContainsFunc(EnvironmentsOf(r), func(id core.ID) bool { return keys[id.Key()] }) {
				concerned[r.ID.Key()] = r.ID
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	all := map[string]Holdings{}
	for key, id := range concerned {
		if !IsStack(id) {
			continue
		}
		if h, err := s.holdingsOf(ctx, id); err == nil {
			all[key] = h
		} else if !core.IsCode(err, core.CodeNotFound) {
			return nil, err
		}
	}
	return all, nil
}

func (s *Service) holdingsOf(ctx context.Context, id core.ID) (h Holdings, err error) {
	if h.Stack, h.Live, err = s.o.Store.Get(ctx, id); err != nil {
		return h, err
	}
	f, record, journal, err := s.loadStack(ctx, id)
	if h.Deletes = f.Unmanage != stack.Detach; f.Removal != nil {
		h.Deletes = f.Removal.Unmanage != stack.Detach
	}
	for _, m := range stack.Resources(record, journal) {
		text := m.ID
		if extension.ImportsControlPlane(m.Extension) {
			text = m.Output
		}
		resource, parseErr := core.ParseID(text)
		if parseErr != nil || !isControlPlaneID(resource) {
			h.Others = true
			continue
		}
		resource = s.o.Provider.CanonicalID(resource)
		if _, _, readErr := s.o.Store.Get(ctx, resource); readErr == nil { // An earlier round of a cascade may have deleted it.
			h.Resources = append(h.Resources, resource)
		} else if !core.IsCode(readErr, core.CodeNotFound) {
			return h, readErr
		}
	}
	return h, err
}
