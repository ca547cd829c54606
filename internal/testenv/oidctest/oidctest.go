// Package oidctest runs a real OIDC issuer, npm's oidc-provider, and signs its users in with Chromium. The issuer demands PKCE,
// rotates refresh tokens, and ends a session whose refresh token it sees twice. The scripts are in web/oidc.
package oidctest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/tier"
)

// Options describes an issuer.
type Options struct {
	// Listen is HOST:PORT, by default a free port of 127.0.0.1. URL is the issuer's name, by default that address with https.
	Listen, URL       string
	CertFile, KeyFile string
	Clients           []Client
	Users             []User
	// HostRules is Chromium's --host-resolver-rules, such as "MAP *.example.com 127.0.0.1". Chromium accepts any certificate.
	HostRules string
}

// Client is a registered client. It is public unless it has a Secret.
type Client struct {
	ID, Secret string
	// RedirectURIs allow the authorization code flow, and Device the device flow. A loopback URI with http matches with any port.
	RedirectURIs []string
	Device       bool
}

// User has the claims sub and email, which are the same, email_verified and groups.
type User struct {
	Email  string
	Groups []string
}

// Issuer is a running issuer.
type Issuer struct {
	URL string

	node, scripts, log, hostRules string
}

// Start runs an issuer until the test ends. A test that fails shows the log of the issuer and its browsers.
func Start(tb testing.TB, o Options) *Issuer {
	tb.Helper()
	tier.RequireSlow(tb, "an OIDC issuer")
	root, err := proctest.RepositoryRoot()
	must(tb, err)
	node, err := exec.LookPath("node")
	if err == nil {
		_, err = os.Stat(filepath.Join(root, "web", "node_modules", "oidc-provider"))
	}
	if err != nil {
		tb.Skipf("the OIDC issuer needs Node.js and the packages of web: run `make browser`: %v", err)
	}

	i := &Issuer{node: node, scripts: filepath.Join(root, "web", "oidc"), log: filepath.Join(tb.TempDir(), "log"), hostRules: o.HostRules}
	o.Listen = cmp.Or(o.Listen, "127.0.0.1:0")
	options, err := json.Marshal(o)
	must(tb, err)
	process, err := proctest.Start(exec.Command(node, filepath.Join(i.scripts, "issuer.js"), string(options)), i.log)
	must(tb, err)
	tb.Cleanup(func() {
		process.Terminate()
		if tb.Failed() {
			tb.Logf("the log of the OIDC issuer and its browsers:\n%s", i.readLog(tb))
		}
	})

	i.URL, err = process.WaitFor(i.log, `ready at (\S+)\n`)
	must(tb, err)
	return i
}

// visit tells the browser's script what to do.
type visit struct {
	Email, HostRules, Text string
	Dashboard              bool
}

// Browser returns a program for the variable BROWSER. It signs a user in at the address in its argument, which may also be that of
// a device flow.
func (i *Issuer) Browser(tb testing.TB, email string) string {
	tb.Helper()
	program := filepath.Join(tb.TempDir(), "browser")
	command := strings.Join(i.command(tb, visit{Email: email}), "' '")
	must(tb, os.WriteFile(program, fmt.Appendf(nil, "#!/bin/sh\nexec '%s' \"$1\" >>'%s' 2>&1\n", command, i.log), 0o700))
	return program
}

// Dashboard opens the dashboard at url, presses its button to sign a user in, and waits until the page shows a text. It then makes the
// page renew its token once, and returns all that the page shows.
func (i *Issuer) Dashboard(tb testing.TB, url, email, text string) string {
	tb.Helper()
	command := append(i.command(tb, visit{Email: email, Text: text, Dashboard: true}), url)
	page, err := exec.CommandContext(tb.Context(), command[0], command[1:]...).CombinedOutput()
	if err != nil {
		tb.Fatalf("signing in to the dashboard as %s: %v\n%s", email, err, page)
	}
	return string(page)
}

// Renewals returns how many refresh tokens the issuer has accepted.
func (i *Issuer) Renewals(tb testing.TB) int {
	tb.Helper()
	return strings.Count(i.readLog(tb), "granted refresh_token\n")
}

func (i *Issuer) command(tb testing.TB, v visit) []string {
	tb.Helper()
	v.HostRules = i.hostRules
	raw, err := json.Marshal(v)
	must(tb, err)
	file := filepath.Join(tb.TempDir(), "visit.json")
	must(tb, os.WriteFile(file, raw, 0o600))
	return []string{i.node, filepath.Join(i.scripts, "browser.js"), file}
}

func (i *Issuer) readLog(tb testing.TB) string {
	tb.Helper()
	log, err := os.ReadFile(i.log)
	must(tb, err)
	return string(log)
}

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}
