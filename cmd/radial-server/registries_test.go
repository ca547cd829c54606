//go:build integration

package main

import (
	"os/exec"
	"regexp"
	"strings"

	"github.com/radial-project/radial/internal/testenv/ocitest"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

// registryUser runs the command line, logged in to a private registry.
type registryUser struct {
	user
	registry string
	// dir is the working directory, and has Docker's configuration.
	dir string
}

// radial runs a command and returns the match of a pattern in its output.
func (u registryUser) radial(pattern, args string) string {
	u.t.Helper()
	cmd := exec.CommandContext(u.t.Context(), proctest.Program(u.t, "radial"), strings.Fields(args)...)
	cmd.Dir, cmd.Env = u.dir, []string{"RADIAL_SERVER=" + u.url, "HOME=" + u.dir, "DOCKER_CONFIG=" + u.dir}
	out, err := cmd.CombinedOutput()
	match := regexp.MustCompile(pattern).Find(out)
	if match == nil || strings.Contains(string(out), ocitest.Password) {
		u.t.Fatalf("radial %s: %v: %s\nwant %q and no password", args, err, out, pattern)
	}
	return string(match)
}
