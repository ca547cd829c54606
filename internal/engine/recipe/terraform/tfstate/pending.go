package tfstate

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/radial-project/radial/internal/engine/recipe"
)

// A resource is pending from the moment an apply sets out to create it until the state is known to have it. If the apply is interrupted,
// the resource may exist in no state, so a deletion must look for it first.

// AddPending stores the addresses of resources that the apply is about to create, together with the configuration that can find them.
func (s *Session) AddPending(ctx context.Context, addresses []string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(addresses) == 0 || len(s.configuration) > maxConfiguration { // The program is refused the state in the latter case.
		return nil
	}

	next := s.record
	next.Pending = slices.Concat(next.Pending, addresses)
	slices.Sort(next.Pending)
	next.Pending = slices.Compact(next.Pending)
	return s.commit(ctx, next, nil)
}

// missingPending returns the pending addresses that the state lacks.
func (s *Session) missingPending() []string {
	if len(s.record.Pending) == 0 {
		return nil
	}
	stored := s.instances()
	return slices.DeleteFunc(slices.Clone(s.record.Pending), func(address string) bool {
		return slices.ContainsFunc(stored, func(i instance) bool { return i.address == address })
	})
}

// Finder looks for the resources at some addresses. It returns those that exist as a list of a state's resources, or nil if none does.
type Finder func(ctx context.Context, s *Session, addresses []string) ([]byte, error)

// ImportPending is as in [recipe.Workspaces]. It calls find for each workspace that has pending resources.
func (m *Manager) ImportPending(ctx context.Context, d recipe.Deletion, find Finder) error {
	run := recipe.Run{Execution: d.Execution, Owner: d.Owner, Previous: d.Outputs, Record: d.Record, State: d.State, Request: d.Request}
	for _, o := range d.Outputs {
		if o.ID.Type() != workspaceType {
			continue
		}
		if err := m.newSession(o.ID.Name(), run).importPending(ctx, d, find); err != nil {
			return err
		}
	}
	return nil
}

func (s *Session) importPending(ctx context.Context, d recipe.Deletion, find Finder) error {
	var stored record
	data, err := s.read(ctx, s.recordKey())
	if err != nil || json.Unmarshal(data, &stored) != nil || len(stored.Pending) == 0 { // The deletion reports an unreadable record.
		return err
	}
	if err := s.loadForDestroy(ctx, d); err != nil || len(s.record.Pending) == 0 { // A reset gives up the pending resources.
		return err
	}

	found, err := find(ctx, s, s.record.Pending)
	if err != nil {
		return err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.record.Pending = nil
	if found == nil {
		return s.commit(ctx, s.record, nil)
	}
	state, err := withResources(s.stateOrEmpty(), found)
	if err != nil {
		return err
	}
	return s.save(ctx, state)
}
