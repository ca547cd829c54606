// Package cluster implements radial cluster.
package cluster

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"net"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/util/cert"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/cli/watch"
)

// NewCommand returns radial cluster.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{Use: "cluster", Aliases: []string{"clusters"}, Short: "Manage member clusters"}
	list := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the registered clusters and whether they are connected", Args: cobra.NoArgs,
		Annotations: cmdutil.Formats("wide", "name"),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, _ []string) error {
			all, err := cp.API.Clusters(ctx)
			if err != nil {
				return err
			}
			t := ui.NewTable("CLUSTER", "STATE", "LAST SEEN", "VERSION").WithWide("FINGERPRINT", "CREDENTIAL ISSUED")
			for _, m := range all {
				t.Add(m.Name, m.State, ui.FormatOptionalTime(m.LastSeen), m.Version, m.Fingerprint, ui.FormatTime(m.CredentialIssued))
			}
			t.Empty = "There are no registered clusters. Add one with radial cluster register NAME."
			return f.Term.Show(ui.View{Data: ui.OrEmpty(all), Table: t, Watch: clusterHints(all...)})
		}),
	}
	watch.AddFlag(f, list, "/clusters")
	show := &cobra.Command{
		Use: "show NAME", Short: "Show a registered cluster", Args: clusterNameArg,
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteClusters),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			m, err := cp.API.Cluster(ctx, args[0])
			if err != nil {
				return err
			}
			return f.Term.Show(ui.View{Data: m, Text: ui.Fields("Name", m.Name, "State", m.State, "Last seen", ui.FormatOptionalTime(m.LastSeen),
				"Version", m.Version, "Fingerprint", m.Fingerprint, "Credential issued", ui.FormatTime(m.CredentialIssued)), Watch: clusterHints(m)})
		}),
	}
	watch.AddFlag(f, show, "/clusters")
	c.AddCommand(clusterRegisterCommand(f), list, show, clusterRemoveCommand(f))
	return c
}

func clusterNameArg(c *cobra.Command, args []string) error {
	if len(args) == 1 && len(validation.IsDNS1123Label(args[0])) > 0 {
		return fmt.Errorf("invalid cluster name %.70q: use at most 63 lowercase letters, digits and inner dashes", args[0])
	}
	return cobra.ExactArgs(1)(c, args)
}

// joinOptions holds the flags of radial cluster register.
type joinOptions struct {
	url, chart, caFile string
	publicCA, replace  bool
}

func clusterRegisterCommand(f *cmdutil.Factory) *cobra.Command {
	var o joinOptions
	c := &cobra.Command{
		Use: "register NAME", Short: "Register a cluster and print the command that connects it", Args: clusterNameArg,
		Long: `Register a cluster and print the Helm command to run in it. The command contains a join token that
works once and expires after 24 hours. The controller exchanges it for a credential of its own.`,
		Example: "  radial cluster register east --url https://radial.example.com",
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			return o.register(ctx, cp, args[0])
		}),
	}
	c.Flags().StringVar(&o.url, "url", "", "URL at which the cluster reaches the server (default: the URL that this command uses)")
	c.Flags().StringVar(&o.chart, "chart", "",
		"path or reference of Radial's Helm chart (default: the server's release, or else charts/radial)")
	c.Flags().StringVar(&o.caFile, "ca-file", "", "file with the CA of the certificate at that URL (default: the server's generated CA)")
	c.Flags().BoolVar(&o.publicCA, "public-ca", false, "verify that URL with the system's CAs, as for a proxy with a public certificate")
	c.Flags().BoolVar(&o.replace, "replace", false, "revoke the current credential, so that a rebuilt or restored cluster can take the name")
	c.MarkFlagsMutuallyExclusive("ca-file", "public-ca")
	return c
}

func (o joinOptions) register(ctx context.Context, cp *cmdutil.ControlPlane, name string) error {
	server := cmp.Or(o.url, cp.API.URL())
	u, err := url.Parse(server)
	if err != nil || u.Scheme != "https" || u.Host == "" {
		return exit.Usagef("a cluster cannot connect to %q: set --url to the https URL of a server that is not in developer mode", server)
	}
	var ca []byte
	if o.caFile != "" {
		certificates, err := cert.CertsFromFile(o.caFile) // A private key in the same file must not be printed.
		if err == nil {
			ca, err = cert.EncodeCertificates(certificates...)
		}
		if err != nil {
			return exit.Usagef("invalid --ca-file: %w", err)
		}
	}
	m, err := cp.API.RegisterCluster(ctx, name, o.replace)
	if err != nil {
		return err
	}
	if ca == nil && !o.publicCA {
		ca = []byte(m.CABundle)
	}
	command := strings.Join([]string{
		"helm upgrade --install radial " + chartArguments(cmp.Or(o.chart, m.Chart, "charts/radial")),
		"--namespace " + installation.Namespace + " --create-namespace",
		"--reset-then-reuse-values --set server.enabled=false --set-string cluster=" + name,
		"--set-literal " + quote("controller.server.url="+server),
		"--set-literal " + quote("controller.server.joinToken="+m.JoinToken),
		"--set-literal controller.server.caBundle=" + base64.StdEncoding.EncodeToString(ca),
	}, " \\\n  ")
	if o.url == "" && (u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback()) {
		fmt.Fprintf(cp.Term.Err, "Warning: pods of another cluster cannot reach %s: run this command again with --url.\n", server)
	}
	fmt.Fprintf(cp.Term.Err, "Cluster %q is registered. Run this command against it within 24 hours:\n\n", name)
	return cp.Term.Show(ui.View{Text: command, Data: struct {
		arm.Cluster
		Command string `json:"command"`
	}{m, command}})
}

// chartArguments returns the arguments that name a chart to Helm. The tag of an OCI reference becomes --version, which every Helm accepts.
func chartArguments(chart string) string {
	dir, name := path.Split(chart)
	name, version, hasTag := strings.Cut(name, ":")
	if !strings.HasPrefix(dir, "oci://") || !hasTag || strings.Contains(chart, "@") {
		return quote(chart)
	}
	return quote(dir+name) + " --version " + quote(version)
}

// quote makes a text one word of a shell.
func quote(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }

// clusterHints makes --watch notice that a cluster became Disconnected or Expired. Those states come with time and not
// with a write. A connected cluster writes a heartbeat more often than this.
func clusterHints(all ...arm.Cluster) ui.WatchHints {
	if slices.ContainsFunc(all, func(c arm.Cluster) bool { return c.State == "Connected" || c.State == "Pending" }) {
		return ui.WatchHints{StaleAfter: 31 * time.Second}
	}
	return ui.WatchHints{}
}
