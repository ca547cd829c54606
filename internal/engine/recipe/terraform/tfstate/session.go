package tfstate

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"sync"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
)

// Session is the use of a workspace by one run. It is safe for concurrent use.
type Session struct {
	manager *Manager
	name    string
	run     recipe.Run
	// configured is the backend in the environment's current settings.
	configured recipeconfig.BackendAccess
	// retain is true if the resource's deletion policy forbids deleting its objects.
	retain bool
	// token confirms a reset of the state. It is empty until the workspace is in the inventory.
	token string
	// resetRequested is true if the resource's tags contain the token.
	resetRequested bool

	mu      sync.Mutex
	record  record
	state   []byte
	summary summary
	// remote is the state in record.Backend, once it has been read.
	remote remote
	// configuration is stored with the next state if unsaved is true.
	configuration []byte
	unsaved       bool
	// writeErr is the result of the latest write of the state.
	writeErr error
	// objects holds the workspace's Kubernetes objects by [core.ID.Key].
	objects map[string]*object
}

func (m *Manager) newSession(name string, run recipe.Run) *Session {
	if run.Progress == nil {
		run.Progress = func(string) {}
	}
	s := &Session{manager: m, name: name, run: run, objects: map[string]*object{}}
	for _, o := range run.Previous {
		var h handle
		switch {
		case json.Unmarshal(o.Handle, &h) != nil || h.Workspace != name:
		case o.ID.Equal(s.ID()):
			s.token = h.Token
		default:
			s.objects[o.ID.Key()] = &object{handle: h}
		}
	}
	if r := run.Request; r != nil {
		s.retain = r.Retention != ""
		s.resetRequested = s.token != "" && r.Resource.Tags[recipe.TagResetState] == s.token
	}
	return s
}

// Scope returns the cluster and namespace of the run. In a deletion, they are those of the last apply.
func (s *Session) Scope() extension.Scope { return s.run.Scope }

// State returns the latest state, or nil if there is none.
func (s *Session) State() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state
}

func (s *Session) isEmpty() bool { return len(s.summary.Resources) == 0 }

// SetConfiguration sets everything that a later destroy needs. It is stored when the run first changes the state or
// succeeds, so that an invalid configuration never replaces the one that created the resources.
func (s *Session) SetConfiguration(data []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.configuration, s.unsaved = data, true
}

// Configuration returns, in a deletion, what the last apply passed to SetConfiguration.
func (s *Session) Configuration() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.configuration
}

// ServeHTTP implements Terraform's HTTP backend without locking. It does not authenticate requests. It reports
// failures with a status that is not retried, and Finish returns their cause.
func (s *Session) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	data, err := io.ReadAll(io.LimitReader(r.Body, maxState+1))
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case err != nil:
		w.WriteHeader(http.StatusBadRequest)
	case len(s.configuration) > maxConfiguration: // The first read fails, so nothing is created.
		s.writeErr = core.Errorf(core.CodeRecipeInvalid,
			"the module is too large to be stored for its deletion (limit: %d MiB): remove files that it does not need", maxConfiguration>>20)
		w.WriteHeader(http.StatusConflict)
	case r.Method == http.MethodGet && s.state == nil:
		w.WriteHeader(http.StatusNoContent)
	case r.Method == http.MethodGet:
		_, _ = w.Write(s.state)
	case r.Method != http.MethodPost || s.run.Record == nil:
		w.WriteHeader(http.StatusMethodNotAllowed)
	default:
		// A canceled run still reports what it has created.
		if s.writeErr = s.save(context.WithoutCancel(r.Context()), data); s.writeErr != nil {
			w.WriteHeader(http.StatusConflict)
		}
	}
}

// Finish updates the inventory after the program has exited with runErr, and returns the outputs of the run. A failure
// to store the state takes precedence over runErr, which it usually causes.
func (s *Session) Finish(ctx context.Context, runErr error) ([]core.Output, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), writeTimeout)
	defer cancel()
	s.mu.Lock()
	defer s.mu.Unlock()
	err := cmp.Or(s.writeErr, runErr)
	if err == nil && s.unsaved {
		err = s.commit(ctx, s.record, nil)
	}
	outputs, recordErr := s.recordObjects(ctx, err == nil)
	return outputs, cmp.Or(err, recordErr)
}
