// Package login implements radial login, radial logout and radial context.
package login

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client/contexts"
	"github.com/radial-project/radial/internal/core"
)

// contextView is a context as the CLI prints it. It names the authentication method but contains no
// credentials.
type contextView struct {
	Name    string `json:"name"`
	Server  string `json:"server"`
	By      string `json:"by"`
	Current bool   `json:"current"`
}

// Argument implements [ui.Named].
func (v contextView) Argument() string { return v.Name }

func newContextView(f *contexts.File, c contexts.Context) contextView {
	return contextView{c.Name, c.Server, authMethod(c), c.Name == f.CurrentContext}
}

// options are the flags of radial login.
type options struct {
	base                     contexts.Context
	account, audience        string
	cluster                  cmdutil.KubernetesFlags
	kubeconfigUser           bool
	issuer, clientID, oidcCA string
	scopes                   []string
	oidc                     signInOptions
}

// NewCommand returns radial login.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	var o options
	cmd := &cobra.Command{
		Use:   "login SERVER",
		Short: "Sign in to a control plane",
		Long: `Sign in to a control plane and save its URL and your authentication method as a context. The command
verifies the credentials with the server and makes the context the current one.

  --account          use short-lived ServiceAccount tokens, requested with your kubeconfig
  --kubeconfig-user  use your kubeconfig's client certificate, or the token from its plugin
  --oidc-issuer      sign in with your browser, or without one by a code (see --oidc-flow)
  --token-file       use a token that another program refreshes

The contexts file contains no secrets. OIDC tokens and the client's secret are stored next to it,
readable only by you.`,
		Example: `  radial login https://radial.example.com --oidc-issuer https://sso.example.com --oidc-client-id radial-cli
  radial login https://localhost:8443 --ca-file ca.crt --account radial-system/ann`,
		Args:    cobra.ExactArgs(1),
		PostRun: warnOfOverride(f),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := o.context(args[0])
			if err != nil {
				return err
			}
			return withCertificateHint(o.logIn(cmd, c, f))
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&o.base.Name, "name", "", "name of the context (default: the server's host)")
	flags.StringVar(&o.base.CAFile, "ca-file", "", "CA certificates for verifying the server, read on every use")
	flags.StringVar(&o.base.TokenFile, "token-file", "", "file with a bearer token, read on every use")
	flags.StringVar(&o.account, "account", "", "ServiceAccount to request tokens for, as NAMESPACE/NAME")
	flags.StringVar(&o.audience, "audience", "", "audience of the ServiceAccount tokens (default: radial)")
	flags.BoolVar(&o.kubeconfigUser, "kubeconfig-user", false, "authenticate as the kubeconfig's user")
	o.cluster.Add(f, cmd)
	flags.StringVar(&o.issuer, "oidc-issuer", "", "URL of the OIDC issuer to sign in with")
	flags.StringVar(&o.clientID, "oidc-client-id", "", "OIDC client id of the Radial CLI")
	flags.StringVar(&o.oidcCA, "oidc-ca-file", "", "CA certificates for verifying the OIDC issuer")
	flags.StringSliceVar(&o.scopes, "oidc-scopes", nil,
		"scopes to request (default: openid, profile, email, groups and offline_access, if the issuer supports them)")
	o.oidc.add(cmd)
	return cmd
}

// context returns the context that the flags describe.
func (o options) context(server string) (contexts.Context, error) {
	c := o.base
	c.Server = strings.TrimRight(server, "/")
	if c.Name == "" {
		c.Name = hostName(c.Server)
	}
	for _, path := range []*string{&c.CAFile, &c.TokenFile, &o.cluster.Kubeconfig, &o.oidcCA} {
		if *path != "" {
			abs, err := filepath.Abs(*path)
			if err != nil {
				return c, err
			}
			*path = abs
		}
	}
	user := contexts.Kubeconfig{Path: o.cluster.Kubeconfig, Context: o.cluster.Context}
	if o.account != "" {
		namespace, name, _ := strings.Cut(o.account, "/")
		c.Account = &contexts.Account{Kubeconfig: user, Namespace: namespace, Name: name, Audience: o.audience}
	}
	if o.kubeconfigUser {
		c.Kubeconfig = &user
	}
	if o.issuer != "" {
		c.OIDC = &contexts.OIDC{Issuer: o.issuer, ClientID: o.clientID, CAFile: o.oidcCA, Scopes: o.scopes}
	}
	return c, nil
}

// logIn signs in, and saves the context as the current one if the server accepts it.
func (o options) logIn(cmd *cobra.Command, c contexts.Context, f *cmdutil.Factory) error {
	file, err := openContexts(f)
	if err != nil {
		return err
	}
	if err := file.Put(c); err != nil {
		return err
	}
	if c.OIDC != nil {
		if err := o.oidc.signIn(cmd.Context(), f, file, c); err != nil {
			return err
		}
	}
	denied, err := checkCredentials(cmd.Context(), file, c)
	if err != nil {
		return err
	}
	if err := file.Use(c.Name); err != nil {
		return err
	}
	text := fmt.Sprintf("Switched to context %s: %s\n", c.Name, c.Server)
	if denied != nil {
		text += fmt.Sprintf("You are signed in, but have no role yet: %s\n", denied)
	}
	return f.Term.Show(ui.View{Data: newContextView(file, c), Text: text})
}

func hostName(server string) string {
	u, err := url.Parse(server)
	if err != nil || u.Hostname() == "" {
		return "default"
	}
	return u.Hostname()
}

// checkCredentials sends a request with the context's credentials. err is nil if the server authenticates it.
// denied is the server's error if the user has no role.
func checkCredentials(ctx context.Context, f *contexts.File, c contexts.Context) (denied, err error) {
	t, err := f.Transport(c)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, c.Server+"/planes?api-version=2023-10-01-preview", nil)
	if err != nil {
		return nil, err
	}
	resp, err := (&http.Client{Transport: t}).Do(r)
	var credentialsErr *core.Error
	if errors.As(err, &credentialsErr) {
		return nil, credentialsErr
	}
	if err != nil {
		return nil, core.Errorf(core.CodeUnavailable, "cannot reach the Radial server at %s: %w", c.Server, err)
	}
	defer resp.Body.Close()
	responseErr := decodeError(resp.Body)
	switch {
	case resp.StatusCode == http.StatusOK:
		return nil, nil
	case resp.StatusCode == http.StatusForbidden:
		return responseErr, nil
	}
	return nil, core.Errorf(core.CodeUnauthorized, "the server at %s returned %s: %w", c.Server, resp.Status, responseErr)
}

func decodeError(body io.Reader) error {
	var e struct {
		Error *core.Error `json:"error"`
	}
	if json.NewDecoder(io.LimitReader(body, 1<<20)).Decode(&e) != nil || e.Error == nil {
		return fmt.Errorf("the response has no error message; is this a Radial server?")
	}
	return e.Error
}

// NewLogoutCommand returns radial logout.
func NewLogoutCommand(f *cmdutil.Factory) *cobra.Command {
	return &cobra.Command{
		Use:               "logout [CONTEXT]",
		Short:             "Remove a context and its saved credentials",
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteContexts),
		RunE: func(cmd *cobra.Command, args []string) error {
			file, err := openContexts(f)
			if err != nil {
				return err
			}
			name := file.CurrentContext
			if len(args) > 0 {
				name = args[0]
			}
			if err := file.Remove(name); err != nil {
				return err
			}
			return f.Term.ShowResult(map[string]string{"forgotten": name}, "Context %s removed.", name)
		},
	}
}

// NewContextCommand returns radial context.
func NewContextCommand(f *cmdutil.Factory) *cobra.Command {
	cmd := &cobra.Command{Use: "context", Short: "List and switch between control planes"}
	cmd.AddCommand(&cobra.Command{
		Use: "list", Short: "List contexts and mark the current one", Args: cobra.NoArgs,
		Annotations: cmdutil.Formats("wide", "name"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			file, err := openContexts(f)
			if err != nil {
				return err
			}
			all := []contextView{}
			t := ui.NewTable("CURRENT", "NAME", "SERVER", "BY")
			for _, c := range file.Contexts {
				l := newContextView(file, c)
				mark := ""
				if l.Current {
					mark = "*"
				}
				all = append(all, l)
				t.Add(mark, l.Name, l.Server, l.By)
			}
			return ui.ShowList(f.Term, all, t, "There are no contexts. Create one with radial login.")
		},
	}, &cobra.Command{
		Use: "use CONTEXT", Short: "Set the current context", Args: cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteContexts), PostRun: warnOfOverride(f),
		RunE: func(cmd *cobra.Command, args []string) error {
			file, err := openContexts(f)
			if err != nil {
				return err
			}
			if err := file.Use(args[0]); err != nil {
				return err
			}
			c, _ := file.Find(args[0])
			return f.Term.ShowResult(newContextView(file, c), "Switched to context %s.", args[0])
		},
	})
	return cmd
}

func authMethod(c contexts.Context) string {
	switch {
	case c.TokenFile != "":
		return "token file " + c.TokenFile
	case c.Account != nil:
		return "ServiceAccount " + c.Account.Namespace + "/" + c.Account.Name
	case c.Kubeconfig != nil:
		return "kubeconfig"
	case c.OIDC != nil:
		return c.OIDC.Issuer
	}
	return "nothing"
}

func openContexts(f *cmdutil.Factory) (*contexts.File, error) {
	path, err := contexts.Path(f.Getenv)
	if err != nil {
		return nil, err
	}
	return contexts.Load(path)
}

// warnOfOverride returns a PostRun that warns a user who has just selected a context that an environment variable takes
// precedence over it.
func warnOfOverride(f *cmdutil.Factory) func(*cobra.Command, []string) {
	return func(*cobra.Command, []string) {
		for _, name := range []string{"RADIAL_SERVER", "RADIAL_CONTEXT", "RADIAL_DIR"} {
			if f.Getenv(name) != "" {
				fmt.Fprintf(f.Term.Err, "Warning: %[1]s is set and takes precedence over the current context: run unset %[1]s\n", name)
			}
		}
	}
}

// withCertificateHint adds the next step to the error of a login that does not trust a certificate.
func withCertificateHint(err error) error {
	if !errors.As(err, new(x509.UnknownAuthorityError)) {
		return err
	}
	return fmt.Errorf("%w; specify the server's CA certificate with --ca-file, or the issuer's with --oidc-ca-file", err)
}
