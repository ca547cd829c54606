package resourcetype

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/maphash"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/change/cascade"
	"github.com/radial-project/radial/internal/controlplane/model/application"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/provisioning/container"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/rule"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// Options configures [Manifests]. All fields are required.
type Options struct {
	Store    store.Store
	Feed     *changefeed.Broker
	Types    *manifest.Registry
	Provider *resource.Provider
	Rules    rule.Evaluator
	Log      *slog.Logger
}

// Manifests edits the stored manifests and keeps this process's type registry in sync with them.
type Manifests struct {
	Options
	// registry updates Types in place. It takes mu for that, so a holder of mu must not use it.
	registry *changefeed.Cache[*manifest.Registry]

	mu sync.Mutex
	// loaded holds the stored manifests, keyed by lower-case namespace.
	loaded map[string]loadedManifest
}

// loadedManifest is the result of reading a stored manifest.
type loadedManifest struct {
	// hash identifies the stored JSON, which is too large to retain.
	hash     uint64
	manifest *manifest.Manifest
	err      error
}

var manifestSeed = maphash.MakeSeed()

// Load adds the stored manifests to the registry.
func Load(ctx context.Context, o Options) (*Manifests, error) {
	s := &Manifests{Options: o, loaded: map[string]loadedManifest{}}
	s.registry = changefeed.NewCache(o.Feed, changefeed.Source[*manifest.Registry]{
		Concerns: func(c store.Change) bool { return c.Kind == store.ChangeManifests },
		Load:     func(ctx context.Context) (*manifest.Registry, error) { return s.updateRegistry(ctx, s.Types, nil) },
		Update:   s.updateRegistry,
	})
	return s, s.Sync(ctx)
}

// Watch reloads the registered types whenever any process changes them, until ctx is done.
func (s *Manifests) Watch(ctx context.Context) {
	changed, stop := s.Feed.Watch(store.ChangeManifests, "")
	defer stop()

	for {
		var retry <-chan time.Time
		if err := s.Sync(ctx); err != nil && ctx.Err() == nil {
			s.Log.Warn("failed to reload the registered types", "error", err.Error())
			retry = time.After(time.Second)
		}

		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-retry:
		}
	}
}

// Sync reloads the registered types that are known to have changed since the last call.
func (s *Manifests) Sync(ctx context.Context) error {
	_, err := s.registry.Get(ctx)
	return err
}

// updateRegistry reloads the types of some resource providers, or of all if none is given.
func (s *Manifests) updateRegistry(ctx context.Context, types *manifest.Registry, providers []core.ID) (*manifest.Registry, error) {
	var namespaces []string
	for _, provider := range providers {
		namespaces = append(namespaces, provider.Name())
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	_, err := s.loadTypes(ctx, namespaces...)
	return types, err
}

// loadTypes makes the registry match the stored manifests of some namespaces, or of all if none is given, and returns
// them. A manifest that cannot be parsed is logged and skipped, which leaves its types unchanged. The caller must hold mu.
func (s *Manifests) loadTypes(ctx context.Context, namespaces ...string) (map[string]json.RawMessage, error) {
	stored, err := s.Store.Manifests(ctx, namespaces...)
	if err != nil {
		return nil, err
	}
	if len(namespaces) == 0 {
		namespaces = slices.Collect(maps.Keys(s.loaded))
	}
	found := map[string]bool{}
	var changed []*manifest.Manifest
	for namespace, raw := range stored {
		key, hash := strings.ToLower(namespace), maphash.Bytes(manifestSeed, raw)
		found[key] = true
		if have, ok := s.loaded[key]; ok && have.hash == hash {
			continue
		}
		m, err := manifest.Load(raw)
		s.loaded[key] = loadedManifest{hash, m, err}
		if err != nil {
			s.Log.Error("cannot parse a stored manifest; its types are unknown until it is registered again", "namespace",
				namespace, "error", err.Error())
			continue
		}
		changed = append(changed, m)
	}
	s.Types.Set(changed...)
	for _, namespace := range namespaces {
		if !found[strings.ToLower(namespace)] {
			s.unload(namespace)
		}
	}
	return stored, nil
}

// unload removes the types of a namespace whose manifest has been deleted.
func (s *Manifests) unload(namespace string) {
	if _, ok := s.loaded[strings.ToLower(namespace)]; ok {
		delete(s.loaded, strings.ToLower(namespace))
		s.Types.Remove(namespace)
	}
}

// storedManifest returns the stored manifest of a namespace, or nil if there is none. The namespace is
// case-insensitive.
func (s *Manifests) storedManifest(ctx context.Context, namespace string) (*manifest.Manifest, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	m, _, err := s.reload(ctx, namespace)
	return m, err
}

// reload is storedManifest for callers that hold mu. It also returns the stored JSON.
func (s *Manifests) reload(ctx context.Context, namespace string) (*manifest.Manifest, json.RawMessage, error) {
	stored, err := s.loadTypes(ctx, namespace)
	for _, raw := range stored { // There is at most one.
		loaded := s.loaded[strings.ToLower(namespace)]
		return loaded.manifest, raw, loaded.err
	}
	return nil, nil, err
}

// maxEditAttempts limits the attempts of an edit that conflicts with other replicas. One of several concurrent
// edits always succeeds.
const maxEditAttempts = 100

// maxWarnings limits the warnings of one edit.
const maxWarnings = 100

// revision is one attempt at an edit.
type revision struct {
	*Manifests
	force    bool
	warnings []string
}

func (e *revision) warn(format string, args ...any) {
	e.warnings = append(e.warnings, fmt.Sprintf(format, args...))
}

// editFunc receives a draft of a manifest, or nil if there is none, and returns the new manifest, or nil to delete it.
type editFunc func(*revision, *manifest.Manifest) (*manifest.Manifest, error)

// edit atomically changes the manifest of a namespace, and returns its warnings. What it changes is validated, and a rejected edit
// changes nothing. change is called again if another replica changed the manifest concurrently, so that neither edit is lost.
//
// Types and API versions that stored resources use cannot be removed. force is as in [revision.checkChangedTypes].
func (s *Manifests) edit(ctx context.Context, namespace string, force bool, change editFunc) (warnings []string, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for n := 1; ; n++ {
		e := &revision{Manifests: s, force: force}
		err := e.apply(ctx, namespace, change)
		if more := len(e.warnings) - maxWarnings; more > 0 {
			e.warnings = append(e.warnings[:maxWarnings], fmt.Sprintf("there are %d more warnings", more))
		}
		if !core.IsCode(err, store.CodeChanged) {
			return e.warnings, err
		}
		if n == maxEditAttempts || ctx.Err() != nil {
			return nil, core.Errorf(core.CodeConflict,
				"too many concurrent changes to the resource provider %s: retry the request", namespace).WithTarget(namespace)
		}
	}
}

func (e *revision) apply(ctx context.Context, namespace string, change editFunc) error {
	old, stored, err := e.reload(ctx, namespace)
	if err != nil {
		return err
	}
	var base *manifest.Manifest
	if stored != nil {
		namespace, base = old.Namespace, old.Draft()
	}
	wanted, err := change(e, base)
	if err != nil {
		return err
	}
	var next *manifest.Manifest
	if wanted != nil {
		if err := wanted.ActivateRules(old, e.Rules.CheckSchema); err != nil {
			return err
		}
		if next, err = manifest.Revise(old, wanted); err != nil {
			return err
		}
		if err := next.CheckEnums(old); err != nil {
			return err
		}
		if err := checkReservedTypes(next); err != nil {
			return err
		}
	}
	if err := e.checkRemoved(ctx, old, next); err != nil {
		return err
	}
	if err := e.checkChangedTypes(ctx, old, next); err != nil {
		return err
	}
	written, err := e.replaceManifest(ctx, namespace, next, stored)
	if err != nil {
		return err
	}
	// Roll back if a resource of a removed type was created after the first check. If another replica has
	// changed the manifest again, the check is left to that replica.
	if err := e.checkRemoved(ctx, old, next); err != nil {
		_, rollbackErr := e.replaceManifest(ctx, namespace, old, written)
		if core.IsCode(rollbackErr, store.CodeChanged) {
			return err
		}
		return errors.Join(err, rollbackErr)
	}
	return nil
}

// Unregister deletes a provider, a type or an API version that no resource uses.
func (s *Manifests) Unregister(ctx context.Context, t cascade.Target) error {
	_, err := s.remove(ctx, t, false)
	return err
}

// remove deletes a provider, a type or an API version from the stored manifests and reports whether it existed.
func (s *Manifests) remove(ctx context.Context, t cascade.Target, force bool) (found bool, err error) {
	_, err = s.edit(ctx, t.Namespace, force, func(_ *revision, m *manifest.Manifest) (*manifest.Manifest, error) {
		var stored cascade.Target
		switch stored, found = findIn(m, t); {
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
func (s *Manifests) replaceManifest(
	ctx context.Context, namespace string, next *manifest.Manifest, stored json.RawMessage,
) (json.RawMessage, error) {
	switch {
	case next != nil:
		raw, err := manifest.Encode(next)
		if err != nil || bytes.Equal(raw, stored) {
			return raw, err
		}
		if err := s.Store.PutManifest(ctx, namespace, raw, stored); err != nil {
			return nil, err
		}
		s.loaded[strings.ToLower(namespace)] = loadedManifest{hash: maphash.Bytes(manifestSeed, raw), manifest: next}
		s.Types.Set(next)
		return raw, nil
	case stored != nil:
		if err := s.Store.DeleteManifest(ctx, namespace, stored); err != nil {
			return nil, err
		}
		s.unload(namespace)
	}
	return nil, nil
}

// reservedTypes are the types that the control plane itself depends on. Manifests must not replace them.
var reservedTypes = []string{
	application.TypeApplication, application.TypeApplicationNext, application.TypeEnvironment, application.TypeEnvironmentNext,
	container.Type, "Radius.Core/recipePacks", auth.TypeRoleAssignment, arm.TeamType,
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
