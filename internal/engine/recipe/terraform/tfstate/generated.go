package tfstate

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// Data that is recovered needs the passwords that its module had generated. They are resources of the providers random and tls, which
// exist only in the state. So they can move to another state without the module's other resources.

// generatedKey holds a copy of these resources while the state is in a backend, and restoredKey those that the next run must use.
func (s *Session) generatedKey() string { return s.recordKey() + "/generated" }
func (s *Session) restoredKey() string  { return s.recordKey() + "/restored" }

// stateResource is the address of a resource in a state.
type stateResource struct{ Module, Mode, Type, Name string }

func addressOf(resource json.RawMessage) (a stateResource) {
	_ = json.Unmarshal(resource, &a) // An invalid resource has no address.
	return a
}

// generatedIn returns the generated resources of a state as a JSON list, or nil if there are none.
func generatedIn(state []byte) []byte {
	var parsed struct{ Resources []json.RawMessage }
	_ = json.Unmarshal(state, &parsed) // An invalid state has no resources.
	generated := slices.DeleteFunc(parsed.Resources, func(r json.RawMessage) bool {
		a := addressOf(r)
		return a.Mode != "managed" || !strings.HasPrefix(a.Type, "random_") && !strings.HasPrefix(a.Type, "tls_")
	})
	if len(generated) == 0 {
		return nil
	}
	list, _ := json.Marshal(generated) // They were decoded from JSON.
	return list
}

// withResources returns the successor of a state, in which a list of resources replaces those with the same addresses.
func withResources(state, list []byte) ([]byte, error) {
	var fields map[string]json.RawMessage
	var added, resources []json.RawMessage
	if json.Unmarshal(state, &fields) != nil || json.Unmarshal(list, &added) != nil {
		return nil, core.Errorf(core.CodeInternal, "the recorded values of the module cannot be read")
	}
	_ = json.Unmarshal(fields["resources"], &resources) // A state may have none.
	resources = slices.DeleteFunc(resources, func(r json.RawMessage) bool {
		return slices.ContainsFunc(added, func(g json.RawMessage) bool { return addressOf(g) == addressOf(r) })
	})
	fields["resources"], _ = json.Marshal(append(resources, added...))
	fields["serial"] = fmt.Append(nil, summarize(state).Serial+1)
	return json.Marshal(fields)
}

// addRestored adds the restored resources to the state that the program reads. They are stored with the run's first state, which has
// the configuration that a destroy needs.
func (s *Session) addRestored(ctx context.Context) error {
	list, err := s.read(ctx, s.restoredKey())
	if err != nil || list == nil {
		return err
	}
	s.restored, err = withResources(s.stateOrEmpty(), list)
	return err
}

// Generated returns the values that the modules of an inventory have generated, for [RestoreGenerated]. They are secret.
func Generated(ctx context.Context, store recipe.StateStore, outputs []core.Output) (map[string][]byte, error) {
	all := map[string][]byte{}
	for _, o := range outputs {
		if o.ID.Type() != workspaceType {
			continue
		}
		s := &Session{name: o.ID.Name(), run: recipe.Run{State: store}}
		list, err := s.storedGenerated(ctx)
		if err != nil {
			return nil, err
		}
		if list != nil {
			all[s.name] = list
		}
	}
	return all, nil
}

func (s *Session) storedGenerated(ctx context.Context) ([]byte, error) {
	if list, err := s.read(ctx, s.restoredKey()); err != nil || list != nil {
		return list, err
	}
	data, err := s.read(ctx, s.recordKey())
	if err != nil || json.Unmarshal(data, &s.record) != nil {
		return nil, err
	}
	if s.record.isRemote() {
		return s.read(ctx, s.generatedKey())
	}
	state, err := s.readVersion(ctx, s.record.Version)
	return generatedIn(state), err
}

// RestoreGenerated makes the next run of each workspace use earlier generated values.
func RestoreGenerated(ctx context.Context, store recipe.StateStore, values map[string][]byte) error {
	restored := map[string][]byte{}
	for workspace, list := range values {
		restored[(&Session{name: workspace}).restoredKey()] = list
	}
	return store.Write(ctx, restored)
}
