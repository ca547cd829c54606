package server_test

import (
	"context"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// conflictHookStore calls onConflict after each deletion that fails with Conflict.
type conflictHookStore struct {
	store.Store
	onConflict func(core.ID)
}

func (s conflictHookStore) AcceptDelete(ctx context.Context, d store.Delete) (core.Resource, error) {
	r, err := s.Store.AcceptDelete(ctx, d)
	if core.IsCode(err, core.CodeConflict) {
		s.onConflict(d.ID)
	}
	return r, err
}

func TestDeleteWaitsForDependentsBeingDeleted(t *testing.T) {
	t.Parallel()
	const environment = group + "/providers/Radius.Core/environments/next"
	pack := version(group+"/providers/Radius.Core/recipePacks/pack", "2025-08-01-preview")
	dependentOf := map[string]string{"pack": version(environment, "2025-08-01-preview"), "next": inert("member")}
	var a *api
	a = start(t, Options{Wrap: func(s store.Store) store.Store {
		return conflictHookStore{s, func(id core.ID) { _, _ = a.try("DELETE", dependentOf[id.Name()], nil) }}
	}})
	a.want(a.send("PUT", pack, `{"properties":{"recipes":{}}}`), 200)
	a.want(a.send("PUT", dependentOf["pack"], `{"properties":{"recipePacks":["pack"]}}`), 200)
	a.succeed(a.send("PUT", inert("member"), props(map[string]any{"environment": environment})))
	a.want(a.send("DELETE", pack, nil), 200)
}
