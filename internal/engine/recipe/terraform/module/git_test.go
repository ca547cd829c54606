package module

import (
	"encoding/base64"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/recipeconfig"
)

func TestGitGetsOnlyVariablesThatSayHowToReachAServer(t *testing.T) {
	for name, want := range map[string]bool{
		"HTTPS_PROXY": true, "no_proxy": true, "GIT_SSL_CAINFO": true, "GIT_SSL_NO_VERIFY": true, "SSL_CERT_FILE": true,
		"GIT_CONFIG_PARAMETERS": false, "GIT_CONFIG_GLOBAL": false, "GIT_ASKPASS": false, "SSH_ASKPASS": false, "GIT_EXEC_PATH": false,
		"GIT_SSH_COMMAND": false, "GIT_WORK_TREE": false, "GIT_TRACE": false, "GIT_ALLOW_PROTOCOL": false, "GIT_PROXY_COMMAND": false,
		"LD_PRELOAD": false, "PATH": false, "HOME": false, "XDG_CONFIG_HOME": false, "AWS_SECRET_ACCESS_KEY": false,
	} {
		if env, _ := gitEnv(recipeconfig.Terraform{Env: map[string]string{name: "x"}}); slices.Contains(env, name+"=x") != want {
			t.Errorf("%s: got %q, want passing it to be %t", name, env, want)
		}
	}
	for key, want := range map[string]bool{
		"http.extraHeader": true, "http.https://git.test/.sslverify": true, "url.https://token@git.test/.insteadOf": true,
		"core.hooksPath": false, "core.fsmonitor": false, "core.worktree": false, "credential.helper": false, "filter.a.smudge": false,
		"include.path": false, "http.cookieFile": false, "protocol.ext.allow": false, "http.proxy\ncore.hooksPath": false,
	} {
		env, _ := gitEnv(recipeconfig.Terraform{
			Env: map[string]string{"GIT_CONFIG_COUNT": "1", "GIT_CONFIG_KEY_0": key}, Git: map[string]recipeconfig.Login{"https://git.test": {}},
		})
		if slices.Contains(env, "GIT_CONFIG_KEY_1="+key) != want || slices.Contains(env, "GIT_CONFIG_COUNT=2") != want {
			t.Errorf("%s: got %q, want passing it after the login to be %t", key, env, want)
		}
	}
}

// committedModule returns the address of a repository with a hook that would replace the checkout with a link to its parent.
func committedModule(t *testing.T) string {
	dir := writeEntries(t, `main.tf: variable "v" { description = "is intact" }`,
		"hooks/post-checkout: #!/bin/sh\ncd ..; mv checkout real; ln -s .. checkout")
	server := startSources(t, dir)
	commit := exec.Command("sh", "-c",
		"chmod +x hooks/*; git init -q && git add . && git -c user.name=a -c user.email=a@example.com commit -qm a")
	commit.Dir, commit.Env = dir, []string{"PATH=" + os.Getenv("PATH")}
	must(t, commit.Run())
	return "git::" + server.URL + "/.git"
}

func TestEnvironmentGivesGitAHeaderButNoHook(t *testing.T) {
	f, address := NewFetcher(Options{Dir: t.TempDir()}), committedModule(t)
	env := map[string]string{"GIT_CONFIG_COUNT": "1", "GIT_CONFIG_KEY_0": "core.hooksPath", "GIT_CONFIG_VALUE_0": "hooks"}
	r := Request{Address: address, Settings: recipeconfig.Terraform{Env: env}}
	wantFetch(t, f, r, "git does not get the environment's GIT_CONFIG_KEY_0")
	env["GIT_CONFIG_COUNT"], env["GIT_CONFIG_KEY_1"] = "2", "http.extraHeader"
	env["GIT_CONFIG_VALUE_1"] = "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte("git:token"))
	wantFetch(t, f, r, "is intact")
}

func TestCheckoutThatIsALinkIsNotFollowed(t *testing.T) {
	programs, parent := t.TempDir(), t.TempDir()
	must(t, os.WriteFile(filepath.Join(programs, "git"), []byte("#!/bin/sh\nln -sfn .. checkout\n"), 0o755))
	must(t, os.WriteFile(filepath.Join(parent, "main.tf"), []byte(`variable "v" { description = "is foreign" }`), 0o644))
	t.Setenv("PATH", programs)
	_, err := NewFetcher(Options{Dir: parent}).Fetch(t.Context(), Request{Address: "git::http://127.0.0.1:1/repository"})
	if err == nil || !strings.Contains(err.Error(), "escapes") {
		t.Errorf("got %v, want the link refused", err)
	}
}
