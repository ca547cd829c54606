// Package ocitest runs the real OCI registry from tools/registry for tests.
package ocitest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

// Start runs a registry on a free loopback port, with its data in dir and extra appended to its configuration.
// It returns the address and a function that stops the registry.
func Start(program, dir, extra string) (address string, stop func(), err error) {
	config := filepath.Join(dir, "config.yml")
	text := fmt.Sprintf("version: 0.1\nlog: {level: info}\nstorage: {filesystem: {rootdirectory: %s}}\nhttp: {addr: '127.0.0.1:0'}\n%s",
		filepath.Join(dir, "data"), extra)
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		return "", nil, err
	}
	cmd := exec.Command(program, "serve", config)
	cmd.Env = append(os.Environ(), "OTEL_TRACES_EXPORTER=none")
	log := filepath.Join(dir, "registry.log")
	p, err := proctest.Start(cmd, log)
	if err != nil {
		return "", nil, err
	}
	address, err = p.WaitFor(log, `listening on (127\.0\.0\.1:\d+)\D`)
	return address, p.Terminate, err
}

// Registry runs a registry until the test ends and returns its address. It
// skips the test when the registry is not built.
func Registry(t testing.TB, extra string) string {
	t.Helper()
	address, stop, err := Start(clustertest.Program(t, "registry"), t.TempDir(), extra)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stop)
	return address
}
