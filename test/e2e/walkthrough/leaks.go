package walkthrough

import (
	"bytes"
	"context"
	"encoding/base64"
	"os"
	"path/filepath"
	"strings"
)

// checkNotReturned verifies that none of radial's commands has the secret in its JSON.
func (w *Walk) checkNotReturned(ctx context.Context, secret string, commands ...string) error {
	for _, command := range commands {
		out, err := w.quietly().command(ctx, "radial", append(strings.Fields(command), "-o", "json")...)
		if err != nil {
			return err
		}
		if reveals([]byte(out), secret) {
			return checkFailed("radial %s returns the secret", command)
		}
	}
	return nil
}

// checkNotStored verifies that the secret is neither in the server's database nor in a log.
func (w *Walk) checkNotStored(secret string) error {
	logs, err := filepath.Glob(filepath.Join(w.Dir, "logs", "*.log"))
	if err != nil {
		return err
	}

	// SQLite has the latest writes in its write-ahead log.
	for _, file := range append(logs, filepath.Join(w.Dir, "radial.db-wal"), filepath.Join(w.Dir, "radial.db")) {
		content, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		if reveals(content, secret) {
			return checkFailed("%s contains the secret", file)
		}
	}
	return nil
}

func reveals(content []byte, secret string) bool {
	return bytes.Contains(content, []byte(secret)) || bytes.Contains(content, base64.RawStdEncoding.AppendEncode(nil, []byte(secret)))
}
