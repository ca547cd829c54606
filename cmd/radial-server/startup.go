package main

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/store"
)

const (
	// lockWait is how long the server waits for another process to release the SQLite
	// file. It is longer than the termination grace period of the chart's pods.
	lockWait = 90 * time.Second
	// developerLockWait is shorter, because a person is waiting for the error.
	developerLockWait = 3 * time.Second
	// startupLogInterval is how often the reason for waiting is logged.
	startupLogInterval = 30 * time.Second
)

// startup reports a starting server as live but not ready.
type startup struct {
	probes   *telemetry.Probes
	log      *slog.Logger
	lockWait time.Duration
}

func newStartup(probes *telemetry.Probes, developerMode bool, log *slog.Logger) startup {
	s := startup{probes: probes, log: log, lockWait: lockWait}
	if developerMode {
		s.lockWait = developerLockWait
	}
	s.report(errors.New("the server is starting"))
	return s
}

// report sets the reason why the server is not ready; nil means that it has started.
func (s startup) report(reason error) {
	s.probes.AddReadiness("startup", func(context.Context) error { return reason })
}

// awaitStore retries a startup step for as long as the store has a transient outage, and for a limited time
// while another process has locked it.
func awaitStore[T any](ctx context.Context, s startup, step func() (T, error)) (T, error) {
	start := time.Now()
	var logged time.Time
	backoff := core.Backoff{Initial: 20 * time.Millisecond, Max: 500 * time.Millisecond}
	for retry := 0; ; retry++ {
		result, err := step()
		switch outage, ok := errors.AsType[*store.Outage](err); {
		case ok && outage.Transient:
			s.report(outage) // Probes are unauthenticated, so they get no addresses.
		case errors.Is(err, store.ErrLocked) && time.Since(start) < s.lockWait:
			s.report(errors.New("waiting for another process to release the store"))
		default:
			return result, err
		}
		if time.Since(logged) >= startupLogInterval {
			logged = time.Now()
			s.log.Warn("waiting for the store", "error", err.Error())
		}
		if core.Sleep(ctx, backoff.Delay(retry)) != nil {
			return result, ctx.Err()
		}
	}
}
