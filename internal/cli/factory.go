package cli

import (
	"context"
	"fmt"
	"net/http"
	neturl "net/url"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/dev"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/client/contexts"
	"github.com/radial-project/radial/internal/core"
)

// factory gives commands the terminal, the environment and the connection that the global flags select.
type factory struct {
	term   *terminal
	getenv func(string) string
	// server, context and dir are the values of the global flags with these names.
	server, context, dir string

	connection    *controlPlane // cached by connect
	cleanups      []func()
	shownFindings findingSet // printed by compileBicep
}

func newFactory(streams IOStreams, getenv func(string) string) *factory {
	return &factory{term: &terminal{IOStreams: streams}, getenv: getenv, shownFindings: findingSet{}}
}

// onClose registers a function to call when the command has finished.
func (f *factory) onClose(cleanup func()) { f.cleanups = append(f.cleanups, cleanup) }

func (f *factory) close() {
	for _, cleanup := range slices.Backward(f.cleanups) {
		cleanup()
	}
}

// connected returns a RunE that connects to the control plane before it calls run.
func (f *factory) connected(run func(context.Context, *controlPlane, []string) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		cp, err := f.connect()
		if err != nil {
			return err
		}
		return run(c.Context(), cp, args)
	}
}

// connect returns the control plane that the flags and the environment select. It sends no request.
func (f *factory) connect() (*controlPlane, error) {
	if f.connection != nil {
		return f.connection, nil
	}
	url, transport, err := f.endpoint()
	if err != nil {
		return nil, err
	}
	if u, err := neturl.Parse(url); err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return nil, usagef("%q is not the URL of a control plane, such as http://127.0.0.1:8080 (--server, RADIAL_SERVER)", url)
	}
	api := client.New(url, client.Options{Transport: transport, UserAgent: "radial-cli/" + core.Version})
	f.connection = &controlPlane{api: api, term: f.term, names: &resolver{api: api, getenv: f.getenv}}
	return f.connection, nil
}

// endpoint returns the URL of the control plane and the transport of its context, or nil without a context.
func (f *factory) endpoint() (string, http.RoundTripper, error) {
	file, err := loadContexts(f.getenv)
	if err != nil {
		return "", nil, err
	}
	if file != nil {
		c, found, err := f.selectContext(file)
		if err != nil {
			return "", nil, err
		}
		if found {
			transport, err := file.Transport(c)
			return c.Server, transport, err
		}
	}
	url, err := f.serverURL()
	return url, nil, err
}

// selectContext finds the context that the flags or the environment name, directly or by its server. If they select
// nothing, not even a state directory, it finds the current context.
func (f *factory) selectContext(file *contexts.File) (c contexts.Context, found bool, err error) {
	name, server := f.context, f.namedServer()
	if name == "" && server == "" && f.dir == "" {
		name = f.getenv("RADIAL_CONTEXT")
	}
	switch {
	case name != "":
		if c, found = file.Find(name); !found {
			path, _ := contexts.Path(f.getenv) // The file was loaded from there.
			err = core.Errorf(core.CodeNotFound, "context %q not found in %s (see radial context list)", name, path)
		}
	case server != "":
		c, found = file.ForServer(server)
	case f.dir == "" && f.getenv("RADIAL_DIR") == "":
		c, found = file.Find("")
	}
	return c, found, err
}

// namedServer is the URL of --server, or that of RADIAL_SERVER unless --dir overrides it.
func (f *factory) namedServer() string {
	if f.server != "" || f.dir != "" {
		return f.server
	}
	return f.getenv("RADIAL_SERVER")
}

// serverURL returns the URL of the control plane. Flags take precedence over environment variables, and a
// server URL over a state directory.
func (f *factory) serverURL() (string, error) {
	if url := f.namedServer(); url != "" {
		return url, nil
	}
	dir, named, err := f.stateDir()
	if err != nil {
		return "", err
	}
	url, err := dev.Dir(dir).URL()
	if err != nil {
		return "", fmt.Errorf("cannot determine which server to use: %w", err)
	}
	if url != "" {
		return url, nil
	}
	if named {
		return "", core.Errorf(core.CodeUnavailable, "Radial is not running on %[1]s: start it with radial dev start --dir %[1]s --detach%[2]s",
			dir, f.overriddenContextHint())
	}
	return "", core.Errorf(core.CodeUnavailable,
		"no server: set RADIAL_DIR or RADIAL_SERVER, start a local server with radial dev start --detach, "+
			"or sign in to an existing one with radial login")
}

// overriddenContextHint returns a suffix for errors about RADIAL_DIR that explains how to use the current
// context instead, if there is one.
func (f *factory) overriddenContextHint() string {
	file, err := loadContexts(f.getenv)
	if err != nil || file == nil || f.dir != "" || file.CurrentContext == "" {
		return ""
	}
	return fmt.Sprintf("; to use context %s instead, run unset RADIAL_DIR", file.CurrentContext)
}

// stateDir returns the state directory and reports whether the user set it explicitly.
func (f *factory) stateDir() (dir string, named bool, err error) {
	for _, v := range []string{f.dir, f.getenv("RADIAL_DIR")} {
		if v != "" {
			dir, err = filepath.Abs(v)
			return dir, true, err
		}
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return "", false, fmt.Errorf("no state directory: set RADIAL_DIR or --dir: %w", err)
	}
	return filepath.Join(home, ".radial"), false, nil
}

// loadContexts reads the contexts file. It returns nil if there is no home directory to look in.
func loadContexts(getenv func(string) string) (*contexts.File, error) {
	path, err := contexts.Path(getenv)
	if err != nil {
		return nil, nil
	}
	return contexts.Load(path)
}
