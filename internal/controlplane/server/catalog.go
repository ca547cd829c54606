package server

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/controlplane/application"
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/container"
	"github.com/radial-project/radial/internal/controlplane/manifest"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// catalog keeps the type registry of this process equal to the manifests in the store, and edits those.
type catalog struct {
	deps
	mu sync.Mutex
	// stored are the loaded manifests as the store has them, by namespace in lower case.
	stored map[string]string
	// seq is the last change that has been loaded.
	seq int64
}

// followTypes keeps the registered types as the store has them, whichever
// process changes them, until ctx ends.
func (s *catalog) followTypes(ctx context.Context) {
	changed, stop := s.feed.Alert(store.ChangeManifests, "")
	defer stop()
	var retry <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-retry:
		}
		retry = nil
		if err := s.syncTypes(ctx, s.feed.Seq()); err != nil && ctx.Err() == nil {
			s.log.Warn("the registered types could not be loaded again", "error", err.Error())
			retry = time.After(time.Second)
		}
	}
}

// syncTypes loads the registered types unless they are at least as new as the
// change numbered seq.
func (s *catalog) syncTypes(ctx context.Context, seq int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.seq >= seq {
		return nil
	}
	now := s.feed.Seq()
	if err := s.loadTypes(ctx); err != nil {
		return err
	}
	s.seq = max(now, seq)
	return nil
}

// loadTypes registers what the store keeps, and only that. A manifest that this
// release cannot read leaves its types as they were and the rest untouched: the
// log says which. The caller holds mu.
func (s *catalog) loadTypes(ctx context.Context) error {
	stored, err := s.store.Manifests(ctx)
	if err != nil {
		return err
	}
	gone := maps.Clone(s.stored)
	for _, namespace := range slices.Sorted(maps.Keys(stored)) {
		key, raw := strings.ToLower(namespace), string(stored[namespace])
		delete(gone, key)
		if have, ok := s.stored[key]; ok && have == raw {
			continue
		}
		s.stored[key] = raw
		m, err := manifest.Parse(stored[namespace])
		if err != nil {
			s.log.Error("a stored manifest cannot be read; its types are unknown until it is registered again", "namespace",
				namespace, "error", err.Error())
			continue
		}
		s.types.Set(m)
	}
	for key := range gone {
		delete(s.stored, key)
		s.types.Remove(key)
	}
	return nil
}

// registered returns the stored manifest of a namespace in any case, as a copy
// that may be edited, and as it is stored; nil when there is none.
func (s *catalog) registered(ctx context.Context, namespace string) (*manifest.Manifest, json.RawMessage, error) {
	stored, err := s.store.Manifests(ctx)
	if err != nil {
		return nil, nil, err
	}
	for name, raw := range stored {
		if strings.EqualFold(name, namespace) {
			m, err := manifest.Parse(raw)
			return m, raw, err
		}
	}
	return nil, nil, nil
}

// maxEdits bounds how often an edit is made again that another server's came
// before. Of several at once one always gets through.
const maxEdits = 100

// edit changes the manifest of a namespace as one atomic write: it is checked
// whole, and whatever is refused changes nothing. change gets a copy, nil
// where there is none, and returns what shall be, nil to remove it. It is called
// again when another server has changed the manifest meanwhile, so that the edits
// of both are there.
//
// What stored resources have cannot be taken away, and a schema that one of
// them does not fit is refused unless forced.
func (s *catalog) edit(
	ctx context.Context, namespace string, force bool, change func(*manifest.Manifest) (*manifest.Manifest, error),
) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for n := 1; ; n++ {
		err := s.editOnce(ctx, namespace, force, change)
		if !core.IsCode(err, store.Changed) {
			return err
		}
		if n == maxEdits || ctx.Err() != nil {
			return core.Errorf(core.CodeConflict,
				"the resource provider %s is being changed by others all the time: repeat the request", namespace).WithTarget(namespace)
		}
	}
}

func (s *catalog) editOnce(
	ctx context.Context, namespace string, force bool, change func(*manifest.Manifest) (*manifest.Manifest, error),
) error {
	old, stored, err := s.registered(ctx, namespace)
	if err != nil {
		return err
	}
	var base *manifest.Manifest
	if stored != nil {
		namespace = old.Namespace
		if base, err = copyManifest(old); err != nil {
			return err
		}
	}
	wanted, err := change(base)
	if err != nil {
		return err
	}
	var next *manifest.Manifest
	if wanted != nil {
		if next, err = copyManifest(wanted); err != nil {
			return err
		}
		if err := next.CheckEnums(old); err != nil {
			return err
		}
		if err := checkOwn(next); err != nil {
			return err
		}
	}
	if err := s.checkRemoved(ctx, old, next); err != nil {
		return err
	}
	if !force {
		if err := s.checkEvolved(ctx, old, next); err != nil {
			return err
		}
	}
	now, err := s.replaceManifest(ctx, namespace, next, stored)
	if err != nil {
		return err
	}
	// A resource that was made between the check and now keeps its type, unless
	// another server has changed the manifest once more: then that one checks.
	if err := s.checkRemoved(ctx, old, next); err != nil {
		_, undone := s.replaceManifest(ctx, namespace, old, now)
		if core.IsCode(undone, store.Changed) {
			return err
		}
		return errors.Join(err, undone)
	}
	return nil
}

// remove takes a provider, a type or an API version out of the stored manifests, and reports whether it was there.
func (s *catalog) remove(ctx context.Context, t target, force bool) (found bool, err error) {
	err = s.edit(ctx, t.Namespace, force, func(m *manifest.Manifest) (*manifest.Manifest, error) {
		var stored target
		switch stored, found = t.in(m); {
		case !found:
		case t.Type == "":
			return nil, nil
		case t.Version == "":
			delete(m.Types, stored.Type)
		default:
			typ := m.Types[stored.Type]
			delete(typ.APIVersions, stored.Version)
			if typ.DefaultAPIVersion == stored.Version {
				typ.DefaultAPIVersion = ""
			}
		}
		return m, nil
	})
	return found, err
}

// replaceManifest stores and registers next in the place of what is stored; nil
// removes that. It returns what is stored then.
func (s *catalog) replaceManifest(
	ctx context.Context, namespace string, next *manifest.Manifest, stored json.RawMessage,
) (json.RawMessage, error) {
	switch {
	case next != nil:
		raw, err := json.Marshal(next)
		if err != nil {
			return nil, err
		}
		if err := s.store.PutManifest(ctx, namespace, raw, stored); err != nil {
			return nil, err
		}
		s.stored[strings.ToLower(namespace)] = string(raw)
		s.types.Set(next)
		return raw, nil
	case stored != nil:
		if err := s.store.DeleteManifest(ctx, namespace, stored); err != nil {
			return nil, err
		}
		delete(s.stored, strings.ToLower(namespace))
		s.types.Remove(namespace)
	}
	return nil, nil
}

// copyManifest checks a manifest whole and returns a copy.
func copyManifest(m *manifest.Manifest) (*manifest.Manifest, error) {
	raw, err := json.Marshal(m)
	if err != nil {
		return nil, err
	}
	return manifest.Parse(raw)
}

// own are the types that mean something to the control plane itself. A manifest
// that could replace one could take its meaning away.
var own = []string{
	application.TypeApplication, application.TypeApplicationNext, application.TypeEnvironment, application.TypeEnvironmentNext,
	container.Type, "Radius.Core/recipePacks", auth.TypeRoleAssignment,
}

func checkOwn(m *manifest.Manifest) error {
	for name := range m.Types {
		full := m.Namespace + "/" + name
		if slices.ContainsFunc(own, func(t string) bool { return strings.EqualFold(t, full) }) {
			return core.Errorf(core.CodeConflict, "type %s is built in and cannot be replaced: choose another name", full).WithTarget(full)
		}
	}
	return nil
}
