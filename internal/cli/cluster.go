package cli

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"net"
	"net/url"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/util/cert"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/installation"
)

func clusterCommand(f *factory) *cobra.Command {
	c := &cobra.Command{Use: "cluster", Aliases: []string{"clusters"}, Short: "Manage member clusters"}
	list := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the registered clusters and whether they are connected", Args: cobra.NoArgs,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, _ []string) error {
			all, err := cp.api.Clusters(ctx)
			if err != nil {
				return err
			}
			t := newTable("CLUSTER", "STATE", "LAST SEEN", "VERSION").withWide("FINGERPRINT", "CREDENTIAL ISSUED")
			for _, m := range all {
				t.add(m.Name, m.State, formatOptionalTime(m.LastSeen), m.Version, m.Fingerprint, formatTime(m.CredentialIssued))
			}
			t.empty = "There are no registered clusters. Add one with radial cluster register NAME."
			return f.term.show(view{data: orEmpty(all), table: t, watch: clusterHints(all...)})
		}),
	}
	show := &cobra.Command{
		Use: "show NAME", Short: "Show a registered cluster", Args: clusterNameArg,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			m, err := cp.api.Cluster(ctx, args[0])
			if err != nil {
				return err
			}
			return f.term.show(view{data: m, text: fields("Name", m.Name, "State", m.State, "Last seen", formatOptionalTime(m.LastSeen),
				"Version", m.Version, "Fingerprint", m.Fingerprint, "Credential issued", formatTime(m.CredentialIssued)), watch: clusterHints(m)})
		}),
	}
	var yes, force bool
	remove := &cobra.Command{
		Use: "remove NAME", Aliases: []string{"rm", "delete"}, Short: "Remove a cluster and revoke its credential", Args: clusterNameArg,
		Long: `Remove a cluster and revoke its credential. Nothing in the cluster is deleted. If resources or stacks
still have objects there, the command fails and lists them.`,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			if err := f.term.confirm(yes, fmt.Sprintf("Remove cluster %q?", args[0])); err != nil {
				return err
			}
			if err := cp.api.RemoveCluster(ctx, args[0], force); err != nil {
				return err
			}
			return f.term.showNamed(args[0], deleteResult{ID: arm.ClustersPath + "/" + args[0], Deleted: true},
				"Cluster %q is removed. Uninstall its controller with: helm uninstall radial --namespace %s", args[0], installation.Namespace)
		}),
	}
	confirmFlag(remove, &yes)
	remove.Flags().BoolVar(&force, "force", false, "remove the cluster even if resources use it; they remain in the control plane")
	c.AddCommand(clusterRegisterCommand(f), list, show, remove)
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

func clusterRegisterCommand(f *factory) *cobra.Command {
	var o joinOptions
	c := &cobra.Command{
		Use: "register NAME", Short: "Register a cluster and print the command that connects it", Args: clusterNameArg,
		Long: `Register a cluster and print the Helm command to run in it. The command contains a join token that
works once and expires after 24 hours. The controller exchanges it for a credential of its own.`,
		Example: "  radial cluster register east --url https://radial.example.com",
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			return o.register(ctx, cp, args[0])
		}),
	}
	c.Flags().StringVar(&o.url, "url", "", "URL at which the cluster reaches the server (default: the URL that this command uses)")
	c.Flags().StringVar(&o.chart, "chart", "charts/radial", "path or reference of Radial's Helm chart")
	c.Flags().StringVar(&o.caFile, "ca-file", "", "file with the CA of the certificate at that URL (default: the server's generated CA)")
	c.Flags().BoolVar(&o.publicCA, "public-ca", false, "verify that URL with the system's CAs, as for a proxy with a public certificate")
	c.Flags().BoolVar(&o.replace, "replace", false, "revoke the current credential, so that a rebuilt or restored cluster can take the name")
	c.MarkFlagsMutuallyExclusive("ca-file", "public-ca")
	return c
}

func (o joinOptions) register(ctx context.Context, cp *controlPlane, name string) error {
	server := cmp.Or(o.url, cp.api.URL())
	u, err := url.Parse(server)
	if err != nil || u.Scheme != "https" || u.Host == "" {
		return usagef("a cluster cannot connect to %q: set --url to the https URL of a server that is not in developer mode", server)
	}
	var ca []byte
	if o.caFile != "" {
		certificates, err := cert.CertsFromFile(o.caFile) // A private key in the same file must not be printed.
		if err == nil {
			ca, err = cert.EncodeCertificates(certificates...)
		}
		if err != nil {
			return usagef("invalid --ca-file: %w", err)
		}
	}
	m, err := cp.api.RegisterCluster(ctx, name, o.replace)
	if err != nil {
		return err
	}
	if ca == nil && !o.publicCA {
		ca = []byte(m.CABundle)
	}
	quote := func(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }
	command := strings.Join([]string{
		"helm upgrade --install radial " + quote(o.chart) + " --namespace " + installation.Namespace + " --create-namespace",
		"--reset-then-reuse-values --set server.enabled=false --set-string cluster=" + name,
		"--set-literal " + quote("controller.server.url="+server),
		"--set-literal " + quote("controller.server.joinToken="+m.JoinToken),
		"--set-literal controller.server.caBundle=" + base64.StdEncoding.EncodeToString(ca),
	}, " \\\n  ")
	if o.url == "" && (u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback()) {
		fmt.Fprintf(cp.term.Err, "Warning: pods of another cluster cannot reach %s: run this command again with --url.\n", server)
	}
	fmt.Fprintf(cp.term.Err, "Cluster %q is registered. Run this command against it within 24 hours:\n\n", name)
	return cp.term.show(view{text: command, data: struct {
		arm.Cluster
		Command string `json:"command"`
	}{m, command}})
}
