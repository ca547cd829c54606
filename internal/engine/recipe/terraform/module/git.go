package module

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/platform/sandbox"
)

// GitEnv returns the variables with which git uses the logins and never prompts for one. Without TLS, git sends a
// login only to plainHost.
func (c Credentials) GitEnv(plainHost string) []string {
	env, n := []string{"GIT_TERMINAL_PROMPT=0", "GIT_CONFIG_NOSYSTEM=1", "GIT_ALLOW_PROTOCOL=https:http"}, 0
	set := func(key, value string) {
		env = append(env, fmt.Sprintf("GIT_CONFIG_KEY_%d=%s", n, key), fmt.Sprintf("GIT_CONFIG_VALUE_%d=%s", n, value))
		n++
	}
	for host, login := range c.Git {
		origin := "https://" + host
		if strings.EqualFold(host, plainHost) {
			origin = "http://" + host
		}
		set("http."+origin+"/.extraHeader", "Authorization: Basic "+base64.StdEncoding.EncodeToString([]byte(login)))
		set("http."+origin+"/.followRedirects", "false") // git would send the header to the new host.
	}
	return append(env, fmt.Sprintf("GIT_CONFIG_COUNT=%d", n))
}

// clone fetches one commit of a repository.
func (f *Fetcher) clone(ctx context.Context, s source, credentials Credentials) (*tree, error) {
	dir, remove, err := f.o.TempDir()
	if err != nil {
		return nil, err
	}
	defer remove()
	plainHost := ""
	if s.url.Scheme == "http" {
		plainHost = s.url.Host
	}
	env := slices.Concat(f.o.Env, credentials.GitEnv(plainHost), []string{"HOME=" + dir, "TMPDIR=" + dir})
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
	return readDir(filepath.Join(dir, "checkout"))
}
