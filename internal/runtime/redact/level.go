package redact

import (
	"fmt"
	"log/slog"
	"strings"
)

// LogLevel parses the value of --log-level. Unlike [slog.Level], it rejects levels below debug, at which the
// Kubernetes client libraries log whole requests, including Secret data.
func LogLevel(name string) (slog.Level, error) {
	for _, l := range []slog.Level{slog.LevelDebug, slog.LevelInfo, slog.LevelWarn, slog.LevelError} {
		if strings.EqualFold(name, l.String()) {
			return l, nil
		}
	}
	return 0, fmt.Errorf("invalid --log-level %q: must be one of debug, info, warn, error", name)
}
