package templatefile

import (
	"context"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controlplane/model/biceptypes"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/bicep/typeindex"
	"github.com/radial-project/radial/internal/runtime/task"
)

// firstTypesWait is how long the first compilation waits for the server, so that registered types are not reported as
// unknown for a moment. No later one waits.
const firstTypesWait = 250 * time.Millisecond

// LiveTypes keeps the extension "radius" equal to the types of the control plane, for a command that runs for long.
// It connects when a file first uses that extension.
type LiveTypes struct {
	// Changed is called when the types have changed, and Warn once if they cannot be read. Both run in the background.
	Changed func(extension string)
	Warn    func(text string)

	start, warning sync.Once
	// schemas is nil until the server has answered, and keeps its last answer.
	schemas atomic.Pointer[manifest.Schemas]
}

// Extension returns a function that is like other, except for "radius". The factory must have no other user.
func (l *LiveTypes) Extension(
	ctx context.Context, f *cmdutil.Factory, other func(string) (*typeindex.Extension, error),
) func(string) (*typeindex.Extension, error) {
	return func(name string) (*typeindex.Extension, error) {
		if name != "radius" || typesFile(f, name) != "" {
			return other(name)
		}
		l.start.Do(func() {
			first, tried := context.WithTimeout(ctx, firstTypesWait)
			task.Go(func() error { return l.follow(ctx, f, tried) }, nil)
			<-first.Done()
		})
		schemas := l.schemas.Load()
		if schemas == nil {
			return biceptypes.Builtin(name)
		}
		return biceptypes.Radius(func(string) (manifest.Schemas, error) { return *schemas, nil }), nil
	}
}

// follow reads the types until ctx ends, and calls tried after each attempt.
func (l *LiveTypes) follow(ctx context.Context, f *cmdutil.Factory, tried func()) error {
	backoff := core.Backoff{Initial: 200 * time.Millisecond, Max: 15 * time.Second}
	for retry := 0; ; retry++ {
		f.Connection = nil // Developer mode may have started, or moved to another port.
		cp, err := f.Connect()
		if err == nil {
			err = l.read(ctx, cp.API)
		}
		tried()
		if err == nil && l.watch(ctx, cp.API) {
			retry = 0
		} else if err != nil && ctx.Err() == nil {
			known := "Only the built-in resource types are known"
			if l.schemas.Load() != nil {
				known = "The resource types may be out of date"
			}
			l.warning.Do(func() { l.Warn(known + " until the control plane answers: " + err.Error()) })
		}
		if err := core.Sleep(ctx, backoff.Delay(retry)); err != nil {
			return err
		}
	}
}

func (l *LiveTypes) read(ctx context.Context, api *client.Client) error {
	ctx, cancel := context.WithTimeout(ctx, typesTimeout)
	defer cancel()
	schemas, err := biceptypes.FetchSchemas(ctx, api, "")
	if err != nil {
		return err
	}
	if old := l.schemas.Swap(&schemas); old == nil || !reflect.DeepEqual(*old, schemas) {
		l.Changed("radius")
	}
	return nil
}

// watch reads the types again after each change, until the stream or a read fails. It reports whether one succeeded.
func (l *LiveTypes) watch(ctx context.Context, api *client.Client) (worked bool) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	_ = api.Watch(ctx, func(change arm.Change) { // It returns only the error of its context.
		if !change.Reset && !strings.Contains(strings.ToLower(change.ID), "/providers/system.resources/resourceproviders/") {
			return
		}
		if l.read(ctx, api) == nil {
			worked = true
		} else {
			stop()
		}
	}, client.WatchOptions{OnDisconnect: func(error) { stop() }})
	return worked
}
