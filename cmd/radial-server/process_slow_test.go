//go:build integration && slow

package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestStartupErrorsNameTheCause(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	broken := filepath.Join(dir, "broken.kubeconfig")
	if err := os.WriteFile(broken, []byte("{not yaml"), 0o600); err != nil {
		t.Fatal(err)
	}
	locked := t.TempDir()
	holder := launch(t, locked)
	fresh := func() []string {
		return []string{"--developer-mode", "--listen", "127.0.0.1:0", "--store", filepath.Join(t.TempDir(), "radial.db")}
	}
	for name, c := range map[string]struct {
		args, environment, want []string
	}{
		"without developer mode": {[]string{"--listen", "127.0.0.1:0"}, nil, []string{"--developer-mode", "loopback"}},
		"listen on all interfaces": {append(fresh(), "--listen", "0.0.0.0:0"), nil,
			[]string{"--listen", "0.0.0.0:0", "loopback"}},
		"listen without a host": {append(fresh(), "--listen", ":8080"), nil, []string{"--listen", "loopback"}},
		"listen on a host name": {append(fresh(), "--listen", "example.org:80"), nil, []string{"--listen", "loopback"}},
		"non-loopback address from the environment": {[]string{"--developer-mode"}, []string{"RADIAL_LISTEN=10.0.0.1:80"},
			[]string{"10.0.0.1:80", "loopback"}},
		"metrics on all interfaces": {append(fresh(), "--metrics-listen", "0.0.0.0:0"), nil,
			[]string{"--metrics-listen", "loopback"}},
		"invalid metrics address": {append(fresh(), "--metrics-listen", "9090"), nil,
			[]string{"--metrics-listen", "host:port"}},
		"invalid listen address": {append(fresh(), "--listen", "localhost"), nil, []string{"--listen", "host:port"}},
		"port in use": {append(fresh(), "--listen", taken.Addr().String()), nil,
			[]string{taken.Addr().String(), "in use", "--listen"}},
		"locked store": {[]string{
			"--developer-mode", "--listen", "127.0.0.1:0", "--store", filepath.Join(locked, "radial.db"),
		}, nil, []string{fmt.Sprint(holder.cmd.Process.Pid)}},
		"missing kubeconfig": {append(fresh(), "--kubeconfig", filepath.Join(dir, "none")), nil,
			[]string{"--kubeconfig", "none"}},
		"invalid kubeconfig":                 {append(fresh(), "--kubeconfig", broken), nil, []string{"--kubeconfig", broken}},
		"invalid value from the environment": {fresh(), []string{"RADIAL_LEASE=soon"}, []string{"RADIAL_LEASE", "soon"}},
		"invalid log level":                  {append(fresh(), "--log-level", "loud"), nil, []string{"--log-level", "loud"}},
		"unknown flag":                       {append(fresh(), "--listne", "x"), nil, []string{"--listne"}},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), wait.Timeout)
			defer cancel()
			out, err := program(ctx, c.environment, c.args...).CombinedOutput()
			if err == nil || ctx.Err() != nil {
				t.Fatalf("got %v, want startup to fail\n%s", err, out)
			}
			for _, want := range c.want {
				if !strings.Contains(string(out), want) {
					t.Errorf("output does not contain %q: %s", want, out)
				}
			}
		})
	}
}
