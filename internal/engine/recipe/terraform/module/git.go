package module

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/platform/sandbox"
)

// Env returns the environment of a program that fetches modules in dir. It has the variables and git logins of the
// settings, and the defaults that these do not override.
func Env(settings recipeconfig.Terraform, dir string, defaults ...string) (env []string) {
	for name, value := range settings.Env {
		env = append(env, name+"="+value)
	}
	for _, entry := range append(defaults, "PATH="+sandbox.SystemPath, "HOME="+dir, "TMPDIR="+dir, "GIT_CONFIG_NOSYSTEM=1") {
		if name, _, _ := strings.Cut(entry, "="); settings.Env[name] == "" {
			env = append(env, entry)
		}
	}
	return append(env, settings.GitEnv()...)
}

// clone fetches one commit of a repository.
func (f *Fetcher) clone(ctx context.Context, s source, settings recipeconfig.Terraform) (*tree, error) {
	dir, remove, err := f.o.TempDir()
	if err != nil {
		return nil, err
	}
	defer remove()
	env := Env(settings, dir)
	for _, args := range [][]string{
		{"init", "--quiet", "--template=", "checkout"},
		{"-C", "checkout", "fetch", "--quiet", "--depth=1", "--no-auto-gc", "--", s.url.String(), cmp.Or(s.version, "HEAD")},
		{"-C", "checkout", "checkout", "--quiet", "FETCH_HEAD"},
	} {
		stderr := sandbox.NewTail(1024)
		err := f.o.Sandbox.Run(ctx, sandbox.Command{Path: "git", Args: args, Env: env, Dir: dir, Stderr: stderr, MaxOutput: 1 << 20})
		switch message := strings.TrimSpace(stderr.String()); {
		case err == nil:
		case strings.Contains(message, "terminal prompts disabled") || strings.Contains(message, "Authentication failed"):
			return nil, fmt.Errorf("%s asks for a login: add a valid git token for it to the environment's credentials", s.url.Host)
		default:
			return nil, fmt.Errorf("git failed: %s", cmp.Or(message, err.Error()))
		}
	}
	return readDir(filepath.Join(dir, "checkout"), true)
}
