package constraint

import (
	"context"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// onePack is a store in which every resource has the same properties.
type onePack struct {
	store.Store
	properties string
}

func (s *onePack) Get(_ context.Context, id core.ID) (core.Resource, *core.Operation, error) {
	return core.Resource{ID: id, Properties: []byte(s.properties)}, nil, nil
}

func TestRulesFollowChangesOfAnEnvironmentAndOfItsPacks(t *testing.T) {
	pack := &onePack{}
	p := New(&resource.Provider{Options: resource.Options{Store: pack}}, nil)
	id := core.GroupID("g").Resource("Radius.Core/environments", "env")
	const recipe = `{"recipes":{"A.B/c":{"kind":"bicep","source":"x"`
	for _, step := range []struct {
		environment, pack string
		constrains        bool
	}{
		{`{"rules":[]}`, ``, false},
		{`{"rules":[{"rule":"false"}]}`, ``, true},
		{`{"rules":[{"rule":"false"}]}`, ``, true},
		{`{"recipePacks":["pack"]}`, recipe + `}}}`, false},
		{`{"recipePacks":["pack"]}`, recipe + `,"rules":[{"rule":"false"}]}}}`, true},
	} {
		pack.properties = step.pack
		got, err := p.readConstraints(t.Context(), core.Resource{ID: id, Properties: []byte(step.environment)})
		if err != nil || got.Constrains() != step.constrains {
			t.Errorf("%s with the pack %s: got rules: %t (%v), want %t", step.environment, step.pack, got.Constrains(), err, step.constrains)
		}
	}
}
