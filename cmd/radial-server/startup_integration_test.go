//go:build integration

package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/pgtest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestServerWaitsForItsDatabaseAndLogsOutages(t *testing.T) {
	t.Parallel()
	database, dir := pgtest.Start(t), t.TempDir()
	cmd := program(t.Context(), nil, "--developer-mode", "--listen", "127.0.0.1:0", "--log-format", "json",
		"--store", pgtest.URL(database.Database(t)), "--key-file", filepath.Join(dir, "key"))
	database.Stop(t)
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd.Stderr = log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	logged := func(pattern string) string {
		var match []string
		wait.Until(t, pattern, func() bool {
			text, _ := os.ReadFile(log.Name())
			match = regexp.MustCompile(pattern).FindStringSubmatch(string(text))
			return match != nil
		})
		return match[len(match)-1]
	}
	probes := &process{t: t, url: logged(`probes are served","url":"(.*?)"`)}
	logged("waiting for the store")
	probes.must(200, "GET", "/healthz", "")
	unready := probes.must(503, "GET", "/readyz", "")

	database.Restart(t)
	api := &process{t: t, url: logged(`radial-server is ready","url":"(.*?)"`)}
	wait.Until(t, "readiness", func() bool {
		got, _ := probes.send("GET", "/readyz", "")
		return got.status == 200
	})

	database.Stop(t)
	failed := api.must(503, "GET", "/planes/radius/local?api-version=2023-10-01-preview", "")
	logged(failed.header.Get("x-ms-request-id") + ".*PostgreSQL at")
	if shown := unready.raw + failed.raw; strings.Contains(shown, "PostgreSQL at") || strings.Contains(shown, "user=") {
		t.Errorf("responses expose the database address: %s", shown)
	}
}
