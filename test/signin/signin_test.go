//go:build integration && slow

// Package signin signs in to the built programs with a real OIDC issuer and Chromium.
package signin

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/radial-project/radial/internal/testenv/oidctest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

const (
	chromium = "CHROMIUM"
	ann      = "ann@example.com"
	secret   = "hunter2+&:/~"
)

// fixture is a server and its issuer. The programs run in dir.
type fixture struct {
	issuer   *oidctest.Issuer
	url, dir string
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	must(t, err)
	return string(content)
}

func start(t *testing.T) fixture {
	address := proctest.FreeAddress(t)
	f := fixture{url: "https://" + address, dir: t.TempDir()}
	write := func(name string, content []byte) string {
		must(t, os.WriteFile(filepath.Join(f.dir, name), content, 0o600))
		return filepath.Join(f.dir, name)
	}

	model := httptest.NewTLSServer(nil)
	model.Close()
	cert := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: model.Certificate().Raw})
	key, err := x509.MarshalPKCS8PrivateKey(model.TLS.Certificates[0].PrivateKey)
	must(t, err)

	loopback := []string{"http://localhost:8000"}
	f.issuer = oidctest.Start(t, oidctest.Options{
		CertFile: write("tls.crt", cert), KeyFile: write("tls.key", pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})),
		Users: []oidctest.User{{Email: ann, Groups: []string{"platform"}}},
		Clients: []oidctest.Client{
			{ID: "both", RedirectURIs: loopback, Device: true},
			{ID: "code", RedirectURIs: loopback, Secret: secret},
			{ID: "device", Device: true, Secret: secret},
			{ID: "web", RedirectURIs: []string{f.url + "/dashboard/"}, Secret: secret},
		},
	})

	write("secret", []byte("\ufeff"+secret+"\r\n"))
	write("issuers.yaml", fmt.Appendf(nil, `- {issuer: %q, ca: %q, audiences: [both, code, device], usernameClaim: email,
    dashboard: {clientId: web, clientSecretFile: secret}}`, f.issuer.URL, cert))
	log := filepath.Join(f.dir, "log")
	server, err := proctest.Start(f.command(t, f.dir, "radial-server --store radial.db --key-file key --metrics-listen 127.0.0.1:0 "+
		"--tls-cert-file tls.crt --tls-key-file tls.key --oidc-file issuers.yaml --roots group:oidc:platform --listen "+address), log)
	must(t, err)
	t.Cleanup(server.Terminate)
	_, err = server.WaitFor(log, "is ready")
	must(t, err)
	return f
}

func (f fixture) command(t *testing.T, home, line string) *exec.Cmd {
	args := strings.Fields(line)
	cmd := exec.CommandContext(wait.Context(t), proctest.Program(t, args[0]), args[1:]...)
	cmd.Dir = f.dir
	cmd.Env = append(os.Environ(), "RADIAL_CONTEXTS="+filepath.Join(home, "contexts.yaml"), "KUBECONFIG=", "BROWSER=", "DISPLAY=")
	return cmd
}

func (f fixture) login(t *testing.T, home, client string) *exec.Cmd {
	return f.command(t, home,
		"radial login "+f.url+" --name c --ca-file tls.crt --oidc-ca-file tls.crt --oidc-issuer "+f.issuer.URL+" --oidc-client-id "+client)
}

func TestEveryKindOfClientSignsInAndRenewsOnce(t *testing.T) {
	const code, withSecret = `Open (\S+)\nand enter the code`, " --oidc-client-secret-file secret"
	for name, c := range map[string]struct {
		// browser is the value of BROWSER.
		client, browser string
		// printed matches the address that the user has to open, unless the command does that.
		printed string
	}{
		"the browser opens":                  {"both", chromium, ""},
		"a script gets a code":               {"both", "", code},
		"a script that inherits a browser":   {"both", "true", code},
		"a client with only the device flow": {"device" + withSecret, chromium, code},
		"a client without the device flow":   {"code" + withSecret, "", `go to\n(\S+)\n`},
	} {
		t.Run(name, func(t *testing.T) {
			f, home := start(t), t.TempDir()
			browser, log := f.issuer.Browser(t, ann), filepath.Join(home, "log")
			cmd := f.login(t, home, c.client)
			cmd.Env = append(cmd.Env, "BROWSER="+strings.Replace(c.browser, chromium, browser, 1))
			login, err := proctest.Start(cmd, log)
			must(t, err)
			if c.printed != "" {
				address, err := login.WaitFor(log, c.printed)
				must(t, err)
				must(t, exec.Command(browser, address).Run())
			}

			<-login.Done()
			shown := read(t, log)
			if !strings.Contains(shown, "Switched to") || strings.Contains(shown+read(t, filepath.Join(home, "contexts.yaml")), "hunter2") {
				t.Fatalf("got %s, want a context without the secret", shown)
			}
			f.wantOneRenewal(t, home)
		})
	}
}

// wantOneRenewal runs several commands at once with a token that is no longer valid.
func (f fixture) wantOneRenewal(t *testing.T, home string) {
	file := filepath.Join(home, "sign-ins", "c.json")
	expired := regexp.MustCompile(`"idToken":"[^"]*"`).ReplaceAllString(read(t, file), `"idToken":"expired"`)
	must(t, os.WriteFile(file, []byte(expired), 0o600))

	var commands sync.WaitGroup
	for range 5 {
		cmd := f.command(t, home, "radial group list")
		commands.Go(func() {
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Errorf("radial group list: %v: %s", err, out)
			}
		})
	}
	commands.Wait()
	if n := f.issuer.Renewals(t); n != 1 {
		t.Errorf("got %d renewals, want 1", n)
	}
}

func TestMissingSecretIsNamed(t *testing.T) {
	out, err := start(t).login(t, t.TempDir(), "device").CombinedOutput()
	if err == nil || !strings.Contains(string(out), "--oidc-client-secret-file") || strings.Contains(string(out), "scopes") {
		t.Errorf("got %v: %s; want an error that names the secret's flag and not the scopes", err, out)
	}
}

func TestDashboardSignsInReturnsToItsViewAndRenewsOnce(t *testing.T) {
	f := start(t)
	page := f.issuer.Dashboard(t, f.url+"/dashboard/?page=types", ann, "What you can request")
	if n := f.issuer.Renewals(t); !strings.Contains(page, "user:oidc:"+ann) || n != 1 {
		t.Errorf("after %d renewals the page shows %s, want the user after one", n, page)
	}
}
