// Package ocitest runs the real OCI registry from tools/registry for tests.
package ocitest

import (
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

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

// Registry runs a registry until the test ends and returns its address.
func Registry(t testing.TB, extra string) string {
	t.Helper()
	address, stop, err := Start(proctest.Program(t, "registry"), t.TempDir(), extra)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stop)
	return address
}

// These are the login of a [Private] registry.
const (
	Username = "reader"
	Password = "open-sesame-42"
)

// Private is like [Registry] for a registry that requires a login.
func Private(t testing.TB) string {
	t.Helper()
	users := filepath.Join(t.TempDir(), "htpasswd")
	if err := os.WriteFile(users, []byte(Username+":$2b$04$abcdefghijklmnopqrstuumIRtBhXKsoBwYnzhbMFXoVR/o0XJQ46\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return Registry(t, fmt.Sprintf("auth: {htpasswd: {realm: test, path: %s}}\n", users))
}

// DockerConfig returns a folder for DOCKER_CONFIG that has the login of a [Private] registry.
func DockerConfig(t testing.TB, address string) string {
	t.Helper()
	dir := t.TempDir()
	config := fmt.Appendf(nil, `{"auths":{%q:{"auth":%q}}}`, address, base64.StdEncoding.EncodeToString([]byte(Username+":"+Password)))
	if err := os.WriteFile(filepath.Join(dir, "config.json"), config, 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}
