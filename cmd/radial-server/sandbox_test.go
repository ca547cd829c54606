package main

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
)

func TestMissingSandboxIsLoggedAlsoWithoutTerraformAndBuilds(t *testing.T) {
	missing := errors.New("no Landlock")
	for name, c := range map[string]struct {
		options options
		problem error
		want    string
	}{
		"a sandbox":    {options: options{requireSandbox: true}},
		"required":     {options: options{requireSandbox: true}, problem: missing, want: "no Landlock"},
		"not required": {problem: missing, want: "can read the server's files"},
	} {
		var log strings.Builder
		refused := c.options.checkSandbox(slog.New(slog.NewTextHandler(&log, nil)), c.problem)
		if refused != strings.Contains(log.String(), "will fail") {
			t.Errorf("%s: refusal is %t with the log %q", name, refused, log.String())
		}
		if got := log.String(); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
