package terraform

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io/fs"
	"sync/atomic"

	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/module"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/tfstate"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
)

// The plans of a batch fetch a module and run init once for each environment. Each plan still has its own directory, user,
// server and state. What one plan fails to get or to share, the others get for themselves.

// maxBatchBytes limits the modules and snapshots that one batch holds in memory.
const maxBatchBytes = 32 << 20

type batchBytes struct{ atomic.Int64 }

// reserve reports whether a batch may hold size more bytes, and counts them if so.
func reserve(batch *extension.RunCache, size int64) bool {
	held := extension.Shared[batchBytes](batch, nil)
	if held.Add(size) <= maxBatchBytes {
		return true
	}
	held.Add(-size)
	return false
}

// batchKey identifies the inputs of a shared step.
type batchKey [sha256.Size]byte

func keyOf(inputs ...any) (batchKey, error) {
	encoded, err := json.Marshal(inputs)
	return sha256.Sum256(encoded), err
}

// fetchShared is [Driver.fetch] for a run that may be part of a batch.
func (d *Driver) fetchShared(ctx context.Context, run recipe.Run, settings recipeconfig.Terraform) (*module.Module, error) {
	def := run.Definition
	key, err := keyOf(run.Context.Environment.ID, run.Execution.Authority.Record().Created, settings, def.Path, def.Version, def.PlainHTTP)
	if run.Batch() == nil || err != nil {
		return d.fetch(ctx, def, settings)
	}
	var own *module.Module
	shared, waitErr := extension.Once(ctx, run.Batch(), key, func() (*module.Module, error) {
		if own, err = d.fetch(ctx, def, settings); err != nil || !reserve(run.Batch(), own.Size()) {
			return nil, nil
		}
		return own, nil
	})
	switch {
	case own != nil || err != nil:
		return own, err
	case shared != nil || waitErr != nil:
		return shared, waitErr
	}
	return d.fetch(ctx, def, settings)
}

// sharedInit is the init of the plans that have the same [workspace.initKey].
type sharedInit struct {
	mu extension.Mutex
	// separate means that each plan runs its own init, because the first one failed or cannot be shared.
	separate bool
	snapshot *snapshot
}

// initKey covers all that decides what init installs, provided that no source or version is computed. That includes the providers
// in the state. It reports false if the run cannot share its init.
func (w *workspace) initKey(state tfstate.Content) (batchKey, bool) {
	providers, known := state.Providers()
	key, err := keyOf(w.Environment, w.state.Authority().Record().Created, w.Settings, w.module.Digest, w.module.Dir, w.module.Lock, providers)
	return key, w.batch != nil && err == nil && (known || len(w.state.State()) == 0)
}

// initForPlan initializes the directory of a run that changes nothing, from the snapshot of an earlier plan if there is one.
func (w *workspace) initForPlan(ctx context.Context, state tfstate.Content) error {
	key, ok := w.initKey(state)
	if !ok {
		return w.initVerified(ctx)
	}
	shared := extension.Shared[sharedInit](w.batch, key)
	if err := shared.mu.Lock(ctx); err != nil {
		return err
	}
	s := shared.snapshot
	switch {
	case shared.separate:
		shared.mu.Unlock()
		return w.initVerified(ctx)
	case s != nil && s.providersUnchanged():
		shared.mu.Unlock()
		return w.restore(s)
	}
	defer shared.mu.Unlock()
	shared.separate = true
	if err := w.init(ctx); err != nil {
		return err
	}
	// The snapshot is complete before the first plan runs any code of the module or of its providers.
	if s, err := w.takeSnapshot(ctx); err == nil {
		shared.snapshot, shared.separate = s, false
	}
	return w.dropChecksums()
}

func (w *workspace) initVerified(ctx context.Context) error {
	if err := w.init(ctx); err != nil {
		return err
	}
	return w.dropChecksums()
}

// dropChecksums keeps plan and show from reading each provider again to compute the checksum that init has just verified.
func (w *workspace) dropChecksums() error {
	lock, err := w.dir.ReadFile(module.LockFile)
	if errors.Is(err, fs.ErrNotExist) { // The program needs none without providers.
		return nil
	}
	if err == nil {
		err = w.dir.WriteFile(module.LockFile, module.WithoutChecksums(lock), 0o600)
	}
	if err != nil {
		return dirError(err)
	}
	return nil
}
