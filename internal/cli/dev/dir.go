// Package dev runs Radial's developer mode: a Kubernetes API server, the control plane and the controller on
// one machine. They listen on loopback and store all state in one directory.
//
// The supervisor is the process that holds the directory's lock. Its children inherit the lock and exit when
// the supervisor does, so a directory is unlocked exactly when none of its processes is running.
package dev

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/platform/atomicfile"
	"github.com/radial-project/radial/internal/platform/process"
)

// Dir is the path of a state directory. It contains:
//
//	kubeconfig              for kubectl and Helm (cluster administrator)
//	server.url              the control plane's base URL while it runs
//	lock                    held by flock by the supervisor and its children; contains the supervisor's pid
//	status.json             the running installation, written when everything is ready (see Status)
//	port                    the control plane's port, saved so that the URL is stable
//	radial.db  key          the control plane's store and the key that seals it
//	mock-aks.crt            the certificate of the mock of AKS, if the last start had it
//	recipes/                templates of the local recipes; rewritten at every start
//	offered.json            local recipes that were registered before and are not registered again
//	identities/             kubeconfig and token of each program's ServiceAccount
//	services/               exists once services have run; account.json is the simulated cloud account
//	cluster/                the development cluster's own state
//	logs/                   one file per process, and NAME.log.old from the previous run
type Dir string

// Open creates the directory if it is missing and returns its absolute path. It rejects a directory that
// another user controls.
func Open(path string) (Dir, error) {
	abs, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(abs, 0o700); err != nil {
		return "", unwritableError(abs, err)
	}
	if err := makePrivate(abs, trustedUsers()); err != nil {
		return "", fmt.Errorf("cannot store state in %s: %w: choose a directory that you own with --dir DIR (or RADIAL_DIR)", abs, err)
	}
	d := Dir(abs)
	for _, p := range []string{d.Identity(""), d.Logs(), d.Recipes()} {
		if err := os.MkdirAll(p, 0o700); err != nil {
			return "", unwritableError(abs, err)
		}
	}
	probe, err := os.CreateTemp(abs, ".probe-*")
	if err != nil {
		return "", unwritableError(abs, err)
	}
	return d, errors.Join(probe.Close(), os.Remove(probe.Name()))
}

func unwritableError(dir string, err error) error {
	var path *fs.PathError
	if errors.As(err, &path) {
		err = fmt.Errorf("%s: %w", path.Path, path.Err)
	}
	return fmt.Errorf("cannot store state in %s: %w: choose a writable directory with --dir DIR (or RADIAL_DIR)", dir, err)
}

func (d Dir) join(parts ...string) string {
	return filepath.Join(append([]string{string(d)}, parts...)...)
}

// Kubeconfig returns the path of the administrator's kubeconfig.
func (d Dir) Kubeconfig() string { return d.join("kubeconfig") }

// URLFile returns the path of the file that contains the control plane's base URL.
func (d Dir) URLFile() string { return d.join("server.url") }

// Recipes returns the directory of the local recipes' templates.
func (d Dir) Recipes() string { return d.join("recipes") }

// Logs returns the directory of the process logs.
func (d Dir) Logs() string { return d.join("logs") }

// Identity returns the path of a file that belongs to one of Radial's ServiceAccounts.
func (d Dir) Identity(file string) string { return d.join("identities", file) }

// URL returns the control plane's recorded base URL, or "" if there is none. It is stale if the supervisor was
// killed.
func (d Dir) URL() (string, error) {
	b, err := os.ReadFile(d.URLFile())
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return strings.TrimSpace(string(b)), err
}

// Status describes a running installation. It is stored in status.json.
type Status struct {
	// PID is the process id of the supervisor.
	PID        int       `json:"pid"`
	Version    string    `json:"version"`
	Node       string    `json:"node"`
	ServerURL  string    `json:"serverURL"`
	Kubeconfig string    `json:"kubeconfig"`
	Ready      time.Time `json:"ready"`
	// Services is true if the operator and the scripted provider run.
	Services bool `json:"services,omitempty"`
}

// Status reads status.json, which exists from the end of startup until shutdown. A killed supervisor leaves it
// behind, so use Running to find out whether it is current.
func (d Dir) Status() (Status, error) {
	var s Status
	b, err := os.ReadFile(d.join("status.json"))
	if err != nil {
		return s, err
	}
	return s, json.Unmarshal(b, &s)
}

func (d Dir) writeStatus(s Status) error { return writeJSON(d.join("status.json"), s) }

func (d Dir) removeStatus() error {
	return errors.Join(removeIfExists(d.join("status.json")), removeIfExists(d.URLFile()))
}

// readOffered returns the set of local recipes that have ever been registered, keyed by TYPE/NAME.
func (d Dir) readOffered() (map[string]bool, error) {
	set := map[string]bool{}
	b, err := os.ReadFile(d.join("offered.json"))
	if errors.Is(err, fs.ErrNotExist) {
		return set, nil
	}
	if err != nil {
		return nil, err
	}
	return set, json.Unmarshal(b, &set)
}

func (d Dir) writeOffered(set map[string]bool) error { return writeJSON(d.join("offered.json"), set) }

// port chooses and saves the control plane's port. See [process.StablePort].
func (d Dir) port(requested int) (int, error) {
	if requested < 0 || requested > 65535 {
		return 0, fmt.Errorf("--port %d is not a port: choose one between 1 and 65535", requested)
	}
	port, err := process.StablePort(d.join("port"), requested)
	if _, taken := errors.AsType[*process.PortTakenError](err); !taken {
		return port, err
	}
	if requested == 0 {
		return 0, fmt.Errorf("%w: stop that program or move the control plane with --port N", err)
	}
	return 0, fmt.Errorf("%w: stop that program or choose another --port", err)
}

func writeJSON(path string, v any) error {
	b, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.Write(path, append(b, '\n'), 0o600)
}

// removeIfExists removes a file. A missing file is not an error.
func removeIfExists(path string) error {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
