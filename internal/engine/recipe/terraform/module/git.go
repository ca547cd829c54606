package module

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/platform/sandbox"
)

const checkoutDir = "checkout"

// clone fetches one commit of a repository.
func (f *Fetcher) clone(ctx context.Context, s source, settings recipeconfig.Terraform) (*tree, error) {
	dir, err := sandbox.NewDir(f.o.Dir)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	env, ignored := gitEnv(settings)
	env = append(env, baseEnv(dir)...)
	for _, args := range [][]string{
		{"init", "--quiet", "--template=", checkoutDir},
		{"-C", checkoutDir, "fetch", "--quiet", "--depth=1", "--no-auto-gc", "--", s.url.String(), cmp.Or(s.version, "HEAD")},
		{"-C", checkoutDir, "checkout", "--quiet", "FETCH_HEAD"},
	} {
		stderr := sandbox.NewTail(1024)
		err := f.o.Sandbox.Run(ctx, sandbox.Command{Path: "git", Args: args, Env: env, Dir: dir, Stderr: stderr, MaxOutput: 1 << 20})
		if err != nil {
			return nil, gitError(s.url.Host, cmp.Or(stderr.String(), err.Error()), ignored)
		}
	}
	checkout, err := fs.Sub(dir, checkoutDir)
	if err != nil {
		return nil, err
	}
	return readFS(checkout, true)
}

func gitError(host, message string, ignored []string) error {
	if strings.Contains(message, "terminal prompts disabled") || strings.Contains(message, "Authentication failed") {
		message = host + " requires authentication: add a valid git token for it to the environment's credentials"
	} else {
		message = "git failed: " + message
	}
	if len(ignored) > 0 {
		message += fmt.Sprintf(" (git does not get the environment's %.200s)", strings.Join(ignored, ", "))
	}
	return errors.New(message)
}
