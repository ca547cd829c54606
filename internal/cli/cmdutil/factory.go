// Package cmdutil is what the commands share. A command is a function that takes the [Factory] and keeps its flags in its
// own variables. It declares its output formats with [Formats], and its completion with [Factory.CompleteArgs] and
// [Factory.CompleteFlag]. The factory has the terminal, and connects to the [ControlPlane].
package cmdutil

import (
	"context"
	"fmt"
	"net/http"
	neturl "net/url"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/dev"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/client/contexts"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/bicep/workspace"
)

// outagePatience is how long a request waits for a server that has gone away. It is enough for the only pod to be replaced.
const outagePatience = time.Minute

// Factory gives commands the terminal, the environment and the connection that the global flags select.
type Factory struct {
	Term   *ui.Terminal
	Getenv func(string) string
	// Server, context and dir are the values of the global flags with these names.
	Server, Context, Dir string
	// Locked is the value of [Factory.LockedFlag].
	Locked bool
	// AllEnvironments is the value of the global flag --all-environments.
	AllEnvironments bool
	// NoWait makes a request that needs approval fail, instead of waiting for it.
	NoWait bool
	// AsBicep is set if the program stands in for the Bicep CLI, and so has its output and exit codes.
	AsBicep bool

	Connection *ControlPlane // cached by connect
	cleanups   []func()
	// approved names the plan whose approval the command has waited for last.
	approved string
	// ShownFindings are the findings of the Bicep compiler that the command has printed.
	ShownFindings workspace.FindingSet
}

// NewFactory returns the factory for one command line. The caller must close it.
func NewFactory(streams ui.IOStreams, getenv func(string) string) *Factory {
	return &Factory{Term: &ui.Terminal{IOStreams: streams}, Getenv: getenv, ShownFindings: workspace.FindingSet{}}
}

// OnClose registers a function to call when the command has finished.
func (f *Factory) OnClose(cleanup func()) { f.cleanups = append(f.cleanups, cleanup) }

// Close calls the functions of [Factory.OnClose], the last one first.
func (f *Factory) Close() {
	for _, cleanup := range slices.Backward(f.cleanups) {
		cleanup()
	}
}

// Connected returns a RunE that connects to the control plane before it calls run.
func (f *Factory) Connected(run func(context.Context, *ControlPlane, []string) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		cp, err := f.Connect()
		if err != nil {
			return err
		}
		return run(c.Context(), cp, args)
	}
}

// Connect returns the control plane that the flags and the environment select. It sends no request.
func (f *Factory) Connect() (*ControlPlane, error) {
	if f.Connection != nil {
		return f.Connection, nil
	}
	url, transport, err := f.Endpoint()
	if err != nil {
		return nil, err
	}
	if u, err := neturl.Parse(url); err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return nil, exit.Usagef("%q is not the URL of a control plane, such as http://127.0.0.1:8080 (--server, RADIAL_SERVER)", url)
	}
	notify := func(message string) { f.Term.PrintLine(ui.Printable(message)) }
	api := client.New(url, client.Options{
		Transport: transport, UserAgent: "radial-cli/" + core.Version, AwaitApproval: f.awaitApproval, Patience: outagePatience,
		OnOutage: func() { notify("The server is unavailable. Waiting for it to come back.") },
	})
	f.Connection = &ControlPlane{API: api, Term: f.Term, Names: resolve.New(api, f.Getenv, notify)}
	f.Connection.Names.AllEnvironments = f.AllEnvironments
	return f.Connection, nil
}

// Endpoint returns the URL of the control plane and the transport of its context, or nil without a context.
func (f *Factory) Endpoint() (string, http.RoundTripper, error) {
	file, err := resolve.LoadContexts(f.Getenv)
	if err != nil {
		return "", nil, err
	}
	if file != nil {
		c, found, err := f.selectContext(file)
		if err != nil {
			return "", nil, err
		}
		if found {
			if warning := c.CAWarning(time.Now()); warning != "" {
				f.Term.PrintLine("Warning: " + ui.Printable(warning))
			}
			transport, err := file.Transport(c)
			return c.Server, transport, err
		}
	}
	url, err := f.serverURL()
	return url, nil, err
}

// selectContext finds the context that the flags or the environment name, directly or by its server. If they select
// nothing, not even a state directory, it finds the current context.
func (f *Factory) selectContext(file *contexts.File) (c contexts.Context, found bool, err error) {
	name, server := f.Context, f.namedServer()
	if name == "" && server == "" && f.Dir == "" {
		name = f.Getenv("RADIAL_CONTEXT")
	}
	switch {
	case name != "":
		if c, found = file.Find(name); !found {
			path, _ := contexts.Path(f.Getenv) // The file was loaded from there.
			err = core.Errorf(core.CodeNotFound, "context %q not found in %s (see radial context list)", name, path)
		}
	case server != "":
		c, found = file.ForServer(server)
	case f.Dir == "" && f.Getenv("RADIAL_DIR") == "":
		c, found = file.Find("")
	}
	return c, found, err
}

// namedServer is the URL of --server, or that of RADIAL_SERVER unless --dir overrides it.
func (f *Factory) namedServer() string {
	if f.Server != "" || f.Dir != "" {
		return f.Server
	}
	return f.Getenv("RADIAL_SERVER")
}

// serverURL returns the URL of the control plane. Flags take precedence over environment variables, and a
// server URL over a state directory.
func (f *Factory) serverURL() (string, error) {
	if url := f.namedServer(); url != "" {
		return url, nil
	}
	dir, named, err := f.StateDir()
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
func (f *Factory) overriddenContextHint() string {
	file, err := resolve.LoadContexts(f.Getenv)
	if err != nil || file == nil || f.Dir != "" || file.CurrentContext == "" {
		return ""
	}
	return fmt.Sprintf("; to use context %s instead, run unset RADIAL_DIR", file.CurrentContext)
}

// StateDir returns the state directory and reports whether the user set it explicitly.
func (f *Factory) StateDir() (dir string, named bool, err error) {
	for _, v := range []string{f.Dir, f.Getenv("RADIAL_DIR")} {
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
