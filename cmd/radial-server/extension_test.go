//go:build integration

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// The server deploys through a configured extension without storing its secrets. The extension's process exits
// with the server, after both SIGKILL and SIGTERM.
func TestExtensionLeaksNoSecretOrProcess(t *testing.T) {
	t.Parallel()
	const passphrase = "passphrase-canary-4717"
	dir := t.TempDir()
	files, site := proctest.Program(t, "example-extension"), filepath.Join(dir, "base", "site")
	if err := os.WriteFile(filepath.Join(dir, "passphrase"), []byte(passphrase), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(files, "mark", site, "--passphrase-file", filepath.Join(dir, "passphrase")).CombinedOutput(); err != nil {
		t.Fatalf("mark the directory: %v: %s", err, out)
	}
	config := filepath.Join(dir, "config.yaml")
	if err := os.WriteFile(config,
		[]byte(fmt.Sprintf("extensions:\n- {name: Files, version: 1.0.0, path: %q, env: {FILES_BASE: %q}}\n", files, filepath.Dir(site))),
		0o600); err != nil {
		t.Fatal(err)
	}
	template := `{"contentVersion": "1.0.0.0", "languageVersion": "2.0",
	  "parameters": {"passphrase": {"type": "securestring"}, "text": {"type": "string"}},
	  "imports": {"files": {"provider": "Files", "version": "1.0.0",
		"config": {"directory": "site", "passphrase": "[parameters('passphrase')]"}}},
	  "resources": {"page": {"import": "files", "type": "File", "properties": {"path": "index.html", "content": "[parameters('text')]"}}},
	  "outputs": {"size": {"type": "int", "value": "[reference('page').size]"}}}`
	deploy := func(p *process, text, passphrase string) string {
		t.Helper()
		body, err := json.Marshal(map[string]any{"properties": map[string]any{"mode": "Incremental", "template": json.RawMessage(template),
			"parameters": map[string]any{"passphrase": map[string]any{"value": passphrase}, "text": map[string]any{"value": text}}}})
		if err != nil {
			t.Fatal(err)
		}
		put, err := p.send("PUT", group+"/providers/Microsoft.Resources/deployments/site?api-version=2022-09-01", string(body))
		if err != nil || put.status/100 != 2 {
			t.Fatalf("PUT deployment: got %v, %d %s; want 2xx", err, put.status, put.raw)
		}
		return p.must(200, "GET", put.header.Get("Azure-AsyncOperation"), "", "Prefer", "wait=30").raw
	}
	pid := regexp.MustCompile(`extension started.*pid=(\d+)`)
	for i, end := range []func(p *process){
		func(p *process) { p.kill() },
		func(p *process) { _ = p.cmd.Process.Signal(syscall.SIGTERM); <-p.exited },
	} {
		p := launch(t, dir, "--config", config)
		p.must(200, "PUT", group+ucp, `{}`)
		text := fmt.Sprintf("version %d", i)
		if got := deploy(p, text, passphrase); !strings.Contains(got, `"Succeeded"`) {
			t.Fatalf("deployment = %s, want Succeeded", got)
		}
		if raw, err := os.ReadFile(filepath.Join(site, "index.html")); err != nil || string(raw) != text {
			t.Errorf("index.html = %q (error %v), want the deployed text", raw, err)
		}
		if got := deploy(p, text, "wrong-canary-4718"); !strings.Contains(got, `"Failed"`) || !strings.Contains(got, "config.passphrase") {
			t.Errorf("with a wrong passphrase: deployment = %s, want Failed naming the setting", got)
		}
		shown := p.must(200, "GET", group+"/providers/Microsoft.Resources/deployments/site?api-version=2022-09-01", "").raw
		end(p)
		m := pid.FindStringSubmatch(p.log.String())
		if m == nil {
			t.Fatalf("the log does not report the extension's start:\n%s", p.log.String())
		}
		child, err := strconv.Atoi(m[1])
		if err != nil {
			t.Fatal(err)
		}
		wait.Until(t, "the extension's process ends with the server", func() bool { return syscall.Kill(child, 0) != nil || isZombie(child) })
		exposed := p.log.String() + shown
		storeFiles, err := filepath.Glob(filepath.Join(dir, "radial.db*"))
		if err != nil || len(storeFiles) == 0 {
			t.Fatalf("found no store files: %v", err)
		}
		for _, file := range storeFiles {
			raw, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			exposed += string(raw)
		}
		if strings.Contains(exposed, "canary-471") {
			t.Error("a passphrase leaked into the store, the log or a response")
		}
	}
}

// isZombie reports whether a process has exited but has not been reaped.
func isZombie(pid int) bool {
	raw, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	return err == nil && strings.Contains(string(raw), ") Z ")
}
