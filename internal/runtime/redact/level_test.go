package redact

import (
	"log/slog"
	"testing"
)

// Below debug, client-go logs request bodies, including Secret data.
func TestLogLevelAcceptsOnlyNamedLevels(t *testing.T) {
	for name, want := range map[string]slog.Level{
		"debug": slog.LevelDebug, "info": slog.LevelInfo, "WARN": slog.LevelWarn, "error": slog.LevelError,
	} {
		if got, err := LogLevel(name); err != nil || got != want {
			t.Errorf("LogLevel(%q) = %s, %v; want the named level", name, got, err)
		}
	}
	for _, name := range []string{"debug-4", "DEBUG-8", "info+2", "trace", "-8", ""} {
		if got, err := LogLevel(name); err == nil {
			t.Errorf("LogLevel(%q) = %s, want an error", name, got)
		}
	}
}
