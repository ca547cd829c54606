// Package librarylog adapts the log of a program for the Kubernetes libraries.
package librarylog

import (
	"context"
	"errors"
	"log/slog"
)

// Handler returns the handler of log for the libraries. They report a request that a shutdown has
// canceled as an error, and the handler lowers such entries to the debug level.
func Handler(log *slog.Logger) slog.Handler { return handler{log.Handler()} }

type handler struct{ slog.Handler }

func (h handler) Handle(ctx context.Context, r slog.Record) error {
	for a := range r.Attrs {
		if err, ok := a.Value.Any().(error); ok && errors.Is(err, context.Canceled) {
			r.Level = slog.LevelDebug
		}
	}
	if !h.Enabled(ctx, r.Level) {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}

func (h handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return handler{h.Handler.WithAttrs(attrs)}
}

func (h handler) WithGroup(name string) slog.Handler {
	return handler{h.Handler.WithGroup(name)}
}
