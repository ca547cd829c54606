package main

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/store/seal"
)

func TestGeneratedKeyIsPrintedAndStillOpensTheStoreBesideAnother(t *testing.T) {
	k := keyOptions{formerFile: filepath.Join(t.TempDir(), "key")}
	generated, err := seal.LoadOrCreateKey(k.formerFile)
	if err != nil {
		t.Fatal(err)
	}
	wrapped, err := generated.Wrap(t.Context(), []byte("keyset"), nil)
	if err != nil {
		t.Fatal(err)
	}

	var printed bytes.Buffer
	c := newCommand()
	c.SetOut(&printed)
	c.SetArgs([]string{"print-key", k.formerFile})
	if err := c.ExecuteContext(t.Context()); err != nil {
		t.Fatal(err)
	}
	moved := filepath.Join(t.TempDir(), "moved")
	if err := os.WriteFile(moved, printed.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}

	for path, same := range map[string]bool{moved: true, moved + "-not": false} {
		given, err := seal.LoadOrCreateKey(path)
		if err != nil {
			t.Fatal(err)
		}
		var log bytes.Buffer
		_, current, err := k.withFormerFile(t.Context(), given, slog.New(slog.NewTextHandler(&log, nil))).Unwrap(t.Context(), wrapped, nil)
		if err != nil || current != same || strings.Contains(log.String(), "earlier backups") == same {
			t.Errorf("%s: current is %t (%v) and the log is %q; want a rewrap and a warning only for another key", path, current, err, &log)
		}
	}
}
