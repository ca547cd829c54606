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

// catalog edits the stored manifests and keeps this process's type registry in sync with them.
type catalog struct {
	deps
	mu sync.Mutex
	// stored holds the raw JSON of each loaded manifest, keyed by lower-case namespace.
	stored map[string]string
	// seq is the sequence number of the last loaded change.
	seq int64
}

// watchTypes reloads the registered types whenever any process changes them, until ctx is done.
func (s *catalog) watchTypes(ctx context.Context) {
	changed, stop := s.feed.Watch(store.ChangeManifests, "")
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
			s.log.Warn("failed to reload the registered types", "error", err.Error())
			retry = time.After(time.Second)
		}
	}
}

// syncTypes reloads the registered types unless the change with sequence number seq is already loaded.
func (s *catalog) syncTypes(ctx context.Context, seq int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.seq >= seq {
		return nil
	}
	latest := s.feed.Seq()
	if err := s.loadTypes(ctx); err != nil {
		return err
	}
	s.seq = max(latest, seq)
	return nil
}

// loadTypes makes the registry match the stored manifests. A manifest that cannot be parsed is logged and
// skipped, which leaves its types unchanged. The caller must hold mu.
func (s *catalog) loadTypes(ctx context.Context) error {
	stored, err := s.store.Manifests(ctx)
	if err != nil {
		return err
	}
	removed := maps.Clone(s.stored)
	for _, namespace := range slices.Sorted(maps.Keys(stored)) {
		key, raw := strings.ToLower(namespace), string(stored[namespace])
		delete(removed, key)
		if have, ok := s.stored[key]; ok && have == raw {
			continue
		}
		s.stored[key] = raw
		m, err := manifest.Parse(stored[namespace])
		if err != nil {
			s.log.Error("cannot parse a stored manifest; its types are unknown until it is registered again", "namespace",
				namespace, "error", err.Error())
			continue
		}
		s.types.Set(m)
	}
	for key := range removed {
		delete(s.stored, key)
		s.types.Remove(key)
	}
	return nil
}

// storedManifest returns an editable copy and the raw JSON of a namespace's stored manifest, or nil if there is
// none. The namespace is case-insensitive.
func (s *catalog) storedManifest(ctx context.Context, namespace string) (*manifest.Manifest, json.RawMessage, error) {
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

// maxEditAttempts limits the attempts of an edit that conflicts with other replicas. One of several concurrent
// edits always succeeds.
const maxEditAttempts = 100

// edit atomically changes the manifest of a namespace. The whole result is validated, and a rejected edit
// changes nothing. change receives a copy of the manifest, or nil if there is none, and returns the new
// manifest, or nil to delete it. It is called again if another replica changed the manifest concurrently, so
// that neither edit is lost.
//
// Types and API versions that stored resources use cannot be removed. A schema that a stored resource violates
// is rejected unless force is set.
func (s *catalog) edit(
	ctx context.Context, namespace string, force bool, change func(*manifest.Manifest) (*manifest.Manifest, error),
) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for n := 1; ; n++ {
		err := s.editOnce(ctx, namespace, force, change)
		if !core.IsCode(err, store.CodeChanged) {
			return err
		}
		if n == maxEditAttempts || ctx.Err() != nil {
			return core.Errorf(core.CodeConflict,
				"too many concurrent changes to the resource provider %s: retry the request", namespace).WithTarget(namespace)
		}
	}
}

func (s *catalog) editOnce(
	ctx context.Context, namespace string, force bool, change func(*manifest.Manifest) (*manifest.Manifest, error),
) error {
	old, stored, err := s.storedManifest(ctx, namespace)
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
		if err := checkReservedTypes(next); err != nil {
			return err
		}
	}
	if err := s.checkRemoved(ctx, old, next); err != nil {
		return err
	}
	if !force {
		if err := s.checkSchemaChanges(ctx, old, next); err != nil {
			return err
		}
	}
	written, err := s.replaceManifest(ctx, namespace, next, stored)
	if err != nil {
		return err
	}
	// Roll back if a resource of a removed type was created after the first check. If another replica has
	// changed the manifest again, the check is left to that replica.
	if err := s.checkRemoved(ctx, old, next); err != nil {
		_, rollbackErr := s.replaceManifest(ctx, namespace, old, written)
		if core.IsCode(rollbackErr, store.CodeChanged) {
			return err
		}
		return errors.Join(err, rollbackErr)
	}
	return nil
}

// remove deletes a provider, a type or an API version from the stored manifests and reports whether it existed.
func (s *catalog) remove(ctx context.Context, t deleteTarget, force bool) (found bool, err error) {
	err = s.edit(ctx, t.Namespace, force, func(m *manifest.Manifest) (*manifest.Manifest, error) {
		var stored deleteTarget
		switch stored, found = t.findIn(m); {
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

// replaceManifest replaces the stored manifest with next, or deletes it if next is nil, and updates the
// registry. It returns the newly stored JSON.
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

// copyManifest validates a manifest and returns a deep copy.
func copyManifest(m *manifest.Manifest) (*manifest.Manifest, error) {
	raw, err := json.Marshal(m)
	if err != nil {
		return nil, err
	}
	return manifest.Parse(raw)
}

// reservedTypes are the types that the control plane itself depends on. Manifests must not replace them.
var reservedTypes = []string{
	application.TypeApplication, application.TypeApplicationNext, application.TypeEnvironment, application.TypeEnvironmentNext,
	container.Type, "Radius.Core/recipePacks", auth.TypeRoleAssignment,
}

func checkReservedTypes(m *manifest.Manifest) error {
	for name := range m.Types {
		full := m.Namespace + "/" + name
		if slices.ContainsFunc(reservedTypes, func(t string) bool { return strings.EqualFold(t, full) }) {
			return core.Errorf(core.CodeConflict, "type %s is built in and cannot be replaced: choose another name", full).WithTarget(full)
		}
	}
	return nil
}
