package main

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
)

func TestMissingSandboxIsLoggedIfRecipesRunPrograms(t *testing.T) {
	t.Setenv("BUILDKIT_HOST", "")
	missing, terraform := errors.New("no Landlock"), terraformOptions{enabled: true}
	for name, c := range map[string]struct {
		options options
		problem error
		want    string
	}{
		"no programs":  {options: options{requireSandbox: true}, problem: missing},
		"a sandbox":    {options: options{requireSandbox: true, terraform: terraform}},
		"Terraform":    {options: options{requireSandbox: true, terraform: terraform}, problem: missing, want: "no Landlock"},
		"builds":       {options: options{requireSandbox: true, images: imageOptions{host: "unix:///s"}}, problem: missing, want: "will fail"},
		"not required": {options: options{terraform: terraform}, problem: missing, want: "can read the server's files"},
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
