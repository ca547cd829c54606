package librarylog

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/go-logr/logr"
)

func TestLibrariesLogACanceledRequestOnlyAtTheDebugLevel(t *testing.T) {
	for level, want := range map[slog.Level]string{slog.LevelInfo: "level=ERROR", slog.LevelDebug: "level=DEBUG level=ERROR"} {
		var out strings.Builder
		log := logr.FromSlogHandler(Handler(slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: level}))))
		log = log.WithValues("controller", "recipe")
		log.Error(fmt.Errorf("read: %w", context.Canceled), "canceled")
		log.Error(context.DeadlineExceeded, "late")
		var levels []string
		for line := range strings.Lines(out.String()) {
			levels = append(levels, strings.Fields(line)[1])
		}
		if got := strings.Join(levels, " "); got != want {
			t.Errorf("at the level %s the log has %q, want %q", level, got, want)
		}
	}
}
