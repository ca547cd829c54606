// Package contexts records the control planes that a user works with and how to authenticate to each. Its file
// resembles a kubeconfig but contains no secrets.
package contexts

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/atomicfile"
	"github.com/radial-project/radial/internal/text/document"
)

// File is the content of the contexts file.
type File struct {
	CurrentContext string    `json:"currentContext,omitempty"`
	Contexts       []Context `json:"contexts"`
	// Environments maps a server's base URL to the id of its selected environment. The server does not need a
	// context.
	Environments map[string]string `json:"environments,omitempty"`

	path string
}

// Context describes how to connect to one control plane.
type Context struct {
	Name string `json:"name"`
	// Server is the base URL.
	Server string `json:"server"`
	// CAFile is the path of a PEM bundle that verifies the server's certificate. It is reloaded while in use.
	// If it is empty, the system's roots are used.
	CAFile string `json:"caFile,omitempty"`
	// Exactly one of the following credential sources is set, or none in developer mode.
	TokenFile  string      `json:"tokenFile,omitempty"`
	Account    *Account    `json:"account,omitempty"`
	Kubeconfig *Kubeconfig `json:"kubeconfig,omitempty"`
	OIDC       *OIDC       `json:"oidc,omitempty"`
}

// Kubeconfig authenticates with the credentials of a kubeconfig user, such as a client certificate or an exec
// plugin. A token is sent unchanged, so it must be valid for Radial's audience.
type Kubeconfig struct {
	// Path defaults to KUBECONFIG or ~/.kube/config, and Context to the current context.
	Path    string `json:"path,omitempty"`
	Context string `json:"context,omitempty"`
}

// Account authenticates as a ServiceAccount. The kubeconfig user obtains short-lived tokens for Radial's
// audience through the TokenRequest API.
type Account struct {
	Kubeconfig `json:",inline"`
	Namespace  string `json:"namespace"`
	Name       string `json:"name"`
	Audience   string `json:"audience,omitempty"`
}

// OIDC authenticates with the ID tokens of an issuer, at which the user has signed in with [File.SignIn].
type OIDC struct {
	Issuer   string   `json:"issuer"`
	ClientID string   `json:"clientId"`
	Scopes   []string `json:"scopes,omitempty"`
	CAFile   string   `json:"caFile,omitempty"`
}

// Path returns the location of the contexts file: RADIAL_CONTEXTS, or else ~/.radial/contexts.yaml.
func Path(getenv func(string) string) (string, error) {
	if p := getenv("RADIAL_CONTEXTS"); p != "" {
		return p, nil
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return "", fmt.Errorf("cannot locate the contexts file; set RADIAL_CONTEXTS: %w", err)
	}
	return filepath.Join(home, ".radial", "contexts.yaml"), nil
}

// Load reads the contexts file. A missing file is treated as empty.
func Load(path string) (*File, error) {
	f := &File{path: path}
	raw, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return f, nil
	}
	if err != nil {
		return nil, err
	}
	if err := document.Decode(raw, f); err != nil && !errors.Is(err, document.ErrEmpty) {
		return nil, fmt.Errorf("invalid contexts file %s: %w; fix it, or move it away and use radial login again", path, err)
	}
	f.path = path
	for _, c := range f.Contexts {
		if err := c.Check(); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	return f, nil
}

// Save atomically replaces the file and makes it readable only by its owner.
func (f *File) Save() error {
	raw, err := document.MarshalYAML(f)
	if err != nil {
		return err
	}
	return writePrivateFile(f.path, raw)
}

func writePrivateFile(path string, raw []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return atomicfile.Write(path, raw, 0o600)
}

// Find returns the named context and reports whether it exists. An empty name selects the current context.
func (f *File) Find(name string) (Context, bool) {
	if name == "" {
		name = f.CurrentContext
	}
	for _, c := range f.Contexts {
		if name != "" && c.Name == name {
			return c, true
		}
	}
	return Context{}, false
}

// ForServer returns the first context with the given server URL.
func (f *File) ForServer(server string) (Context, bool) {
	for _, c := range f.Contexts {
		if strings.TrimRight(c.Server, "/") == strings.TrimRight(server, "/") {
			return c, true
		}
	}
	return Context{}, false
}

// Put adds or replaces a context.
func (f *File) Put(c Context) error {
	if err := c.Check(); err != nil {
		return err
	}
	for i := range f.Contexts {
		if f.Contexts[i].Name == c.Name {
			f.Contexts[i] = c
			return nil
		}
	}
	f.Contexts = append(f.Contexts, c)
	return nil
}

// Remove deletes a context and its stored tokens, and saves the file.
func (f *File) Remove(name string) error {
	n := slices.IndexFunc(f.Contexts, func(c Context) bool { return c.Name == name })
	if n < 0 {
		return core.Errorf(core.CodeNotFound, "context %q not found; available contexts: %s", name, f.names())
	}
	f.Contexts = slices.Delete(f.Contexts, n, n+1)
	if f.CurrentContext == name {
		f.CurrentContext = ""
	}
	if err := removeTokens(f.signInPath(name)); err != nil {
		return err
	}
	return f.Save()
}

// Use sets the current context and saves the file.
func (f *File) Use(name string) error {
	if _, ok := f.Find(name); !ok || name == "" {
		return core.Errorf(core.CodeNotFound, "context %q not found; available contexts: %s", name, f.names())
	}
	f.CurrentContext = name
	return f.Save()
}

func (f *File) names() string {
	var names []string
	for _, c := range f.Contexts {
		names = append(names, c.Name)
	}
	if len(names) == 0 {
		return "none (create one with radial login)"
	}
	return strings.Join(names, ", ")
}

// Check returns an error if the context is invalid.
func (c Context) Check() error {
	if c.Name == "" || strings.ContainsAny(c.Name, "/\\ \t\n") || strings.HasPrefix(c.Name, ".") {
		return fmt.Errorf("invalid context name %q", c.Name)
	}
	u, err := url.Parse(c.Server)
	if err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http" {
		return fmt.Errorf("context %s: server %q is not a URL such as https://radial.example.com", c.Name, c.Server)
	}
	sources := 0
	for _, set := range []bool{c.TokenFile != "", c.Account != nil, c.Kubeconfig != nil, c.OIDC != nil} {
		if set {
			sources++
		}
	}
	switch {
	case sources > 1:
		return fmt.Errorf("context %s has more than one source of credentials; keep only one", c.Name)
	case sources == 1 && u.Scheme != "https":
		return fmt.Errorf("context %s: refusing to send a token over plain HTTP; the server's URL must be https", c.Name)
	case c.Account != nil && (c.Account.Namespace == "" || c.Account.Name == ""):
		return fmt.Errorf("context %s: account requires namespace and name", c.Name)
	case c.OIDC != nil && (c.OIDC.Issuer == "" || c.OIDC.ClientID == ""):
		return fmt.Errorf("context %s: oidc requires issuer and clientId", c.Name)
	}
	return nil
}
