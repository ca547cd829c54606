package helm

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
)

// maxGenerated is the number of generated values beyond which those that the chart no longer uses are forgotten.
const maxGenerated = 1000

// state is what a resource remembers about its release in one namespace. It contains secrets, and is stored sealed.
type state struct {
	Name string `json:"name"`
	// A revision begins when the chart or its values change, which Inputs shows. Every run of a revision renders it alike.
	Revision int       `json:"revision"`
	Inputs   string    `json:"inputs"`
	Time     time.Time `json:"time"`
	// Upgrade reports that an earlier revision is complete, and Complete that a run of this one has succeeded.
	Upgrade   bool                      `json:"upgrade,omitempty"`
	Complete  bool                      `json:"complete,omitempty"`
	Generated map[string]wire.Generated `json:"generated,omitempty"`
	// Placed is false if 0.3.0 has stored the values, without their places.
	Placed bool `json:"placed,omitempty"`
	// Done holds the steps of hooks that the operation Run has finished, so that its next attempt does not repeat them.
	Run  string          `json:"run,omitempty"`
	Done map[string]bool `json:"done,omitempty"`

	// The remaining fields are for the deletion, which does not have the chart. Objects holds the keys of the IDs of the release's
	// objects, and ConfigID identifies their cluster.
	Objects     []string         `json:"objects,omitempty"`
	DeleteHooks []wire.Manifest  `json:"deleteHooks,omitempty"`
	ConfigID    string           `json:"configId,omitempty"`
	Authority   authority.Record `json:"authority"`
	Timeout     time.Duration    `json:"timeout,omitempty"`

	store recipe.StateStore
	key   string
	// stored is the content of the store.
	stored string
	// retry reports that Done stems from another operation.
	retry bool
}

// loadState reads the state of the release in a namespace. No other namespace gets its secrets.
func loadState(ctx context.Context, store recipe.StateStore, scope extension.Scope) (*state, error) {
	if store == nil {
		store = recipe.NewMemoryState()
	}
	sum := sha256.Sum256([]byte(strings.ToLower(recipe.Location(scope))))
	return readState(ctx, store, fmt.Sprintf("helm-%x", sum[:8]))
}

func readState(ctx context.Context, store recipe.StateStore, key string) (*state, error) {
	s := &state{store: store, key: key}
	raw, err := store.Read(ctx, s.key)
	if err != nil || raw == nil {
		return s, err
	}
	if s.stored = string(raw); json.Unmarshal(raw, s) != nil {
		return nil, core.Errorf(core.CodeInternal, "the stored state of the chart's release cannot be read")
	}
	return s, nil
}

// save stores the state if it has changed.
func (s *state) save(ctx context.Context) error {
	raw, err := json.Marshal(s)
	if err != nil || string(raw) == s.stored {
		return err
	}
	if err = s.store.Write(ctx, map[string][]byte{s.key: raw}); err == nil {
		s.stored = string(raw)
	}
	return err
}

// begin starts a revision unless the inputs are those of the current one.
func (s *state) begin(name, digest string, values []byte, now time.Time) {
	if name != s.Name {
		s.Name, s.Revision, s.Inputs, s.Upgrade, s.Complete = name, 0, "", false, false
	}
	inputs := fmt.Sprintf("%s %x", digest, sha256.Sum256(values))
	if inputs == s.Inputs {
		return
	}
	s.Revision, s.Inputs, s.Time = s.Revision+1, inputs, now.UTC()
	s.Upgrade, s.Complete, s.Run, s.Done = s.Upgrade || s.Complete, false, "", nil
	maps.DeleteFunc(s.Generated, func(_ string, g wire.Generated) bool { return !g.Renew.IsZero() && !g.Renew.After(now) })
}

// resume forgets the steps of other operations. As in Helm, an operation that is repeated after a failure runs all hooks again. It
// goes on from a hook that has not been seen to end, however, which could otherwise never outlast the time limit.
func (s *state) resume(run string) {
	s.retry = run == "" || run != s.Run
	if s.Done == nil || s.retry && (run == deletionRun || s.Run == deletionRun || s.started() == "") {
		s.Done = map[string]bool{}
	}
	s.Run = run
}

// replaced ends the name of the step that precedes the creation of a hook.
const replaced = " replaced"

// started returns the step of the hook that may have been created and has not been seen to end, or "".
func (s *state) started() string {
	for done := range s.Done {
		if step, ok := strings.CutSuffix(done, replaced); ok && !s.Done[step] {
			return step
		}
	}
	return ""
}

// once runs a step unless an earlier attempt has finished it.
func (s *state) once(ctx context.Context, step string, do func() error) error {
	if s.Done[step] {
		return nil
	}
	if err := do(); err != nil {
		return err
	}
	s.Done[step] = true
	return s.save(ctx)
}

// forget makes the next attempt repeat the steps that start with a prefix.
func (s *state) forget(ctx context.Context, prefix string) error {
	maps.DeleteFunc(s.Done, func(step string, _ bool) bool { return strings.HasPrefix(step, prefix) })
	return s.save(ctx)
}

// remember adds the values that a rendering has used, and reports whether one of them is new. A value that is not in use at present
// retains its places, in case its Secret comes back.
func (s *state) remember(used map[string]wire.Generated) (fresh bool) {
	former, next := map[string]wire.Generated{}, map[string]wire.Generated{}
	for _, g := range s.Generated {
		former[string(g.Value)] = g
	}
	inUse, occupied := map[string]bool{}, map[string]bool{}
	for key, g := range used {
		was, known := former[string(g.Value)]
		for _, p := range g.Places {
			occupied[p] = true
		}
		if fresh = fresh || !known; len(g.Places) == 0 {
			g.Places = was.Places
		}
		next[key], inUse[string(g.Value)] = g, true
	}
	for key, g := range s.Generated {
		g.Places = slices.DeleteFunc(slices.Clone(g.Places), func(p string) bool { return occupied[p] })
		_, displaced := used[key]
		if displaced {
			key = fmt.Sprintf("%.15x", sha256.Sum256(g.Value))
		}
		if !inUse[string(g.Value)] && len(next) < maxGenerated && (!displaced || len(g.Places) > 0) {
			next[key] = g
		}
	}
	s.Generated, s.Placed = next, true
	return fresh
}

// uninstalled makes the next run an installation. The generated values stay, because data that was kept may need them.
func (s *state) uninstalled() {
	*s = state{Generated: s.Generated, Placed: s.Placed, store: s.store, key: s.key, stored: s.stored}
}

// Workspaces implements [recipe.Driver]. The objects of a release are outputs themselves.
func (*Driver) Workspaces() recipe.Workspaces { return nil }

// SaveGenerated implements [recipe.Driver]. It returns the values that the templates of each release have generated.
func (*Driver) SaveGenerated(ctx context.Context, store recipe.StateStore, outputs []core.Output) (map[string][]byte, error) {
	all := map[string][]byte{}
	own := slices.DeleteFunc(slices.Clone(outputs), func(o core.Output) bool { return handleOf(o).Kind != Kind })
	for _, release := range byLocation(own) {
		s, err := loadState(ctx, store, handleOf(release[0]).Scope)
		if err == nil && len(s.Generated) > 0 {
			all[s.key], err = json.Marshal(s.Generated)
		}
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// RestoreGenerated implements [recipe.Driver].
func (*Driver) RestoreGenerated(ctx context.Context, store recipe.StateStore, values map[string][]byte) error {
	for key, generated := range values {
		s, err := readState(ctx, store, key)
		if err != nil {
			return err
		}
		var restored map[string]wire.Generated
		if json.Unmarshal(generated, &restored) != nil || restored == nil {
			return core.Errorf(core.CodeInternal, "the recorded values of the chart's release cannot be read")
		}
		var places []string
		for _, g := range restored {
			places = append(places, g.Places...)
		}
		for key, g := range s.Generated { // The values that only a later version of the chart has generated stay.
			displaced := slices.ContainsFunc(g.Places, func(p string) bool { return slices.Contains(places, p) })
			if _, same := restored[key]; !same && !displaced {
				restored[key] = g
			}
		}
		s.Generated, s.Placed = restored, len(places) > 0
		if err := s.save(ctx); err != nil {
			return err
		}
	}
	return nil
}
