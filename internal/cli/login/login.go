// Package login implements the commands that select a control plane and the credentials for it.
package login

import (
	"context"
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

	"github.com/radial-project/radial/internal/client/contexts"
	"github.com/radial-project/radial/internal/core"
)

// Show prints a command's result in the selected format: data for JSON and YAML, and otherwise text or a table
// of columns and rows.
type Show func(data any, text string, columns []string, rows [][]string) error

// Commands returns `radial login`, `radial logout` and `radial context`.
func Commands(getenv func(string) string, show Show) []*cobra.Command {
	open := func() (*contexts.File, error) {
		path, err := contexts.Path(getenv)
		if err != nil {
			return nil, err
		}
		return contexts.Load(path)
	}
	return []*cobra.Command{loginCommand(open, show), logoutCommand(open, show), contextCommand(open, show)}
}

type opener func() (*contexts.File, error)

// ContextView is a context as the CLI prints it. It names the authentication method but contains no
// credentials.
type ContextView struct {
	Name    string `json:"name"`
	Server  string `json:"server"`
	By      string `json:"by"`
	Current bool   `json:"current"`
}

func newContextView(f *contexts.File, c contexts.Context) ContextView {
	return ContextView{c.Name, c.Server, authMethod(c), c.Name == f.CurrentContext}
}

// options are the flags of radial login.
type options struct {
	base                     contexts.Context
	account, audience        string
	kubeconfig, kubeContext  string
	kubeconfigUser           bool
	issuer, clientID, oidcCA string
	scopes                   []string
}

func loginCommand(open opener, show Show) *cobra.Command {
	var o options
	cmd := &cobra.Command{
		Use:   "login SERVER",
		Short: "Sign in to a control plane",
		Long: `Sign in to a control plane and save its URL and your authentication method as a context. The command
verifies the credentials with the server and makes the context the current one.

  --account          use short-lived ServiceAccount tokens, requested with your kubeconfig
  --kubeconfig-user  use your kubeconfig's client certificate, or the token from its plugin
  --oidc-issuer      sign in with a browser
  --token-file       use a token that another program refreshes

The contexts file contains no secrets. OIDC tokens are stored next to it, readable only by you.`,
		Example: `  radial login https://radial.example.com --oidc-issuer https://sso.example.com --oidc-client-id radial-cli
  radial login https://localhost:8443 --ca-file ca.crt --account radial-system/ann`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := o.context(args[0])
			if err != nil {
				return err
			}
			return logIn(cmd, c, open, show)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.base.Name, "name", "", "name of the context (default: the server's host)")
	f.StringVar(&o.base.CAFile, "ca-file", "", "CA certificates for verifying the server, read on every use")
	f.StringVar(&o.base.TokenFile, "token-file", "", "file with a bearer token, read on every use")
	f.StringVar(&o.account, "account", "", "ServiceAccount to request tokens for, as NAMESPACE/NAME")
	f.StringVar(&o.audience, "audience", "", "audience of the ServiceAccount tokens (default: radial)")
	f.BoolVar(&o.kubeconfigUser, "kubeconfig-user", false, "authenticate as the kubeconfig's user")
	f.StringVar(&o.kubeconfig, "kubeconfig", "", "path to the kubeconfig file (default: $KUBECONFIG or ~/.kube/config)")
	f.StringVar(&o.kubeContext, "kube-context", "", "kubeconfig context to use (default: the current context)")
	f.StringVar(&o.issuer, "oidc-issuer", "", "URL of the OIDC issuer to sign in with")
	f.StringVar(&o.clientID, "oidc-client-id", "", "OIDC client id of the Radial CLI")
	f.StringVar(&o.oidcCA, "oidc-ca-file", "", "CA certificates for verifying the OIDC issuer")
	f.StringSliceVar(&o.scopes, "oidc-scopes", nil,
		"scopes to request (default: openid, profile, email, groups and offline_access, if the issuer supports them)")
	return cmd
}

// context returns the context that the flags describe.
func (o options) context(server string) (contexts.Context, error) {
	c := o.base
	c.Server = strings.TrimRight(server, "/")
	if c.Name == "" {
		c.Name = nameOf(c.Server)
	}
	for _, path := range []*string{&c.CAFile, &c.TokenFile, &o.kubeconfig, &o.oidcCA} {
		if *path != "" {
			abs, err := filepath.Abs(*path)
			if err != nil {
				return c, err
			}
			*path = abs
		}
	}
	user := contexts.Kubeconfig{Path: o.kubeconfig, Context: o.kubeContext}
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
func logIn(cmd *cobra.Command, c contexts.Context, open opener, show Show) error {
	f, err := open()
	if err != nil {
		return err
	}
	if err := f.Put(c); err != nil {
		return err
	}
	if c.OIDC != nil {
		err := f.SignIn(cmd.Context(), c, func(url, code string) {
			fmt.Fprintf(cmd.ErrOrStderr(), "Open %s\nand enter the code %s\n", url, code)
		})
		if err != nil {
			return err
		}
	}
	denied, err := checkCredentials(cmd.Context(), f, c)
	if err != nil {
		return err
	}
	if err := f.Use(c.Name); err != nil {
		return err
	}
	text := fmt.Sprintf("Switched to context %s: %s\n", c.Name, c.Server)
	if denied != nil {
		text += fmt.Sprintf("You are signed in, but have no role yet: %s\n", denied)
	}
	return show(newContextView(f, c), text, nil, nil)
}

func nameOf(server string) string {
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

func logoutCommand(open opener, show Show) *cobra.Command {
	return &cobra.Command{
		Use:   "logout [CONTEXT]",
		Short: "Remove a context and its saved credentials",
		Args:  cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			f, err := open()
			if err != nil {
				return err
			}
			name := f.CurrentContext
			if len(args) > 0 {
				name = args[0]
			}
			if err := f.Remove(name); err != nil {
				return err
			}
			return show(map[string]string{"forgotten": name}, fmt.Sprintf("Context %s removed.", name), nil, nil)
		},
	}
}

func contextCommand(open opener, show Show) *cobra.Command {
	cmd := &cobra.Command{Use: "context", Short: "List and switch between control planes"}
	cmd.AddCommand(&cobra.Command{
		Use: "list", Short: "List contexts and mark the current one", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			f, err := open()
			if err != nil {
				return err
			}
			all := []ContextView{}
			var rows [][]string
			for _, c := range f.Contexts {
				l := newContextView(f, c)
				mark := ""
				if l.Current {
					mark = "*"
				}
				all, rows = append(all, l), append(rows, []string{mark, l.Name, l.Server, l.By})
			}
			if len(all) == 0 {
				return show(all, "There are no contexts. Create one with radial login.", nil, nil)
			}
			return show(all, "", []string{"CURRENT", "NAME", "SERVER", "BY"}, rows)
		},
	}, &cobra.Command{
		Use: "use CONTEXT", Short: "Set the current context", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			f, err := open()
			if err != nil {
				return err
			}
			if err := f.Use(args[0]); err != nil {
				return err
			}
			c, _ := f.Find(args[0])
			return show(newContextView(f, c), fmt.Sprintf("Switched to context %s.", args[0]), nil, nil)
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
