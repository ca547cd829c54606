package cli

import (
	"crypto/x509"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/client/contexts"
)

// commandGroups are the sections of radial --help. A command that none lists appears under "Additional Commands".
var commandGroups = []struct {
	title    string
	commands []string
}{
	{"Getting started:", []string{"dev", "init", "login", "logout", "context"}},
	{"Applications:", []string{"app", "resource", "deploy", "stack", "wait", "operation"}},
	{"Environments and recipes:", []string{"env", "group", "recipe", "recipe-pack", "resource-type", "resource-provider"}},
	{"Services:", []string{"organizations", "projects", "services", "installation"}},
	{"Administration:", []string{"role", "audit", "keyset", "server"}},
}

func groupCommands(root *cobra.Command) {
	for _, g := range commandGroups {
		root.AddGroup(&cobra.Group{ID: g.title, Title: g.title})
		for _, c := range root.Commands() {
			if slices.Contains(g.commands, c.Name()) {
				c.GroupID = g.title
			}
		}
	}
}

// warnOfOverride tells a user who has just chosen a context that a variable takes precedence over it.
func (s *session) warnOfOverride(c *cobra.Command, _ []string) {
	if c.Name() != "login" && (c.Name() != "use" || c.Parent().Name() != "context") {
		return
	}
	for _, name := range []string{"RADIAL_SERVER", "RADIAL_CONTEXT", "RADIAL_DIR"} {
		if s.Getenv(name) != "" {
			fmt.Fprintf(s.Err, "Warning: %[1]s is set and takes precedence over the current context: run unset %[1]s\n", name)
		}
	}
}

// overriddenContextHint ends an error about RADIAL_DIR with the way to the current context, if there is one.
func (s *session) overriddenContextHint() string {
	path, err := contexts.Path(s.Getenv)
	if err != nil || s.dir != "" {
		return ""
	}
	f, err := contexts.Load(path)
	if err != nil || f.CurrentContext == "" {
		return ""
	}
	return fmt.Sprintf("; to use context %s instead, run unset RADIAL_DIR", f.CurrentContext)
}

// withLoginHint adds the next step to the error of a login that does not trust a certificate.
func withLoginHint(c *cobra.Command, err error) error {
	if c.Name() != "login" || !errors.As(err, new(x509.UnknownAuthorityError)) {
		return err
	}
	return fmt.Errorf("%w; give the server's certificate authority with --ca-file (the chart publishes it in ConfigMap radial-server-tls-ca), "+
		"or an issuer's with --oidc-ca-file", err)
}
