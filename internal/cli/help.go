package cli

import (
	"crypto/x509"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/core"
)

// commandGroups are the sections of radial --help. Unlisted commands appear under "Additional Commands".
var commandGroups = []struct {
	title    string
	commands []string
}{
	{"Getting started:", []string{"dev", "dashboard", "init", "doctor", "login", "logout", "context"}},
	{"Applications:", []string{"adopt", "app", "graph", "resource", "deploy", "validate", "bicep", "stack", "wait", "why", "operation"}},
	{"Environments and recipes:", []string{"env", "group", "recipe", "recipe-pack", "resource-type", "resource-provider"}},
	{"Services:", []string{"organizations", "projects", "services", "installation"}},
	{"Administration:", []string{"cluster", "role", "audit", "keyset", "server"}},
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

// warnOfOverride warns a user who has just selected a context that an environment variable takes precedence
// over it.
func warnOfOverride(f *factory, c *cobra.Command) {
	if c.Name() != "login" && (c.Name() != "use" || c.Parent().Name() != "context") {
		return
	}
	for _, name := range []string{"RADIAL_SERVER", "RADIAL_CONTEXT", "RADIAL_DIR"} {
		if f.getenv(name) != "" {
			fmt.Fprintf(f.term.Err, "Warning: %[1]s is set and takes precedence over the current context: run unset %[1]s\n", name)
		}
	}
}

// withLoginHint adds the next step to the error of a login that does not trust a certificate.
func withLoginHint(c *cobra.Command, err error) error {
	if c.Name() != "login" || !errors.As(err, new(x509.UnknownAuthorityError)) {
		return err
	}
	return fmt.Errorf("%w; specify the server's CA certificate with --ca-file (the chart publishes it in ConfigMap "+
		"radial-server-tls-ca), "+
		"or the issuer's with --oidc-ca-file", err)
}

func versionCommand(f *factory) *cobra.Command {
	return &cobra.Command{
		Use: "version", Short: "Show the version of the CLI", Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			return f.term.show(view{data: map[string]string{"version": core.Version}, text: "radial " + core.Version})
		},
	}
}
