// Package state holds what a development cluster keeps between two runs: one directory with its lock, its
// port, its certificates, its data and its logs.
package state

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/radial-project/radial/internal/platform/process"
)

// Dir is a state directory that this process holds alone. The shape:
//
//	lock               held by flock for as long as a component runs; contains the supervisor's pid
//	port               the API server's port, kept so that kubeconfigs stay good
//	admin.kubeconfig   for people and tests (system:masters)
//	identities/        one kubeconfig per component
//	pki/               authorities, serving certificate, service account keys
//	etcd/              data
//	logs/              one file per component, and NAME.log.old from the run before
type Dir struct {
	path string
	lock *os.File
}

// Open makes the directory if it is missing and locks it. It fails if another process holds the lock.
func Open(path string) (*Dir, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	d := &Dir{path: path}
	for _, p := range []string{path, d.PKI(""), d.Identity(""), d.Logs()} {
		if err := os.MkdirAll(p, 0o700); err != nil {
			return nil, fmt.Errorf("state directory: %w", err)
		}
	}
	d.lock, err = process.Lock(d.lockPath())
	if locked, ok := errors.AsType[*process.LockedError](err); ok && locked.Alive {
		return nil, fmt.Errorf("state directory %[1]s is in use by pid %[2]d: "+
			"stop that cluster (devcluster stop --state %[1]s) or choose another --state", path, locked.PID)
	}
	if err != nil {
		return nil, err
	}
	return d, nil
}

// Close gives the directory back. Components that still run and were handed the lock keep it until they end.
func (d *Dir) Close() error { return d.lock.Close() }

// LockFile is the lock to hand to a component: the directory counts as taken until every holder has ended,
// so that nobody starts a second etcd on data that a dying one still writes.
func (d *Dir) LockFile() *os.File { return d.lock }

// Path is the directory itself, absolute.
func (d *Dir) Path() string { return d.path }

// PKI is the path of a file with certificates or keys.
func (d *Dir) PKI(name string) string { return filepath.Join(d.path, "pki", name) }

// Identity is the path of a component's kubeconfig; the empty name gives their directory.
func (d *Dir) Identity(name string) string {
	if name == "" {
		return filepath.Join(d.path, "identities")
	}
	return filepath.Join(d.path, "identities", name+".kubeconfig")
}

// Logs is the directory of the components' log files.
func (d *Dir) Logs() string { return filepath.Join(d.path, "logs") }

// AdminKubeconfig is the path of the kubeconfig that is meant for use.
func (d *Dir) AdminKubeconfig() string { return filepath.Join(d.path, "admin.kubeconfig") }

func (d *Dir) lockPath() string { return filepath.Join(d.path, "lock") }
func (d *Dir) portPath() string { return filepath.Join(d.path, "port") }

// Port chooses and saves the API server's port. See [process.StablePort].
func (d *Dir) Port(requested int) (int, error) {
	port, err := process.StablePort(d.portPath(), requested)
	if _, taken := errors.AsType[*process.PortTakenError](err); !taken {
		return port, err
	}
	if requested == 0 {
		return 0, fmt.Errorf("%w: stop it, or move this cluster with --port N; "+
			"kubeconfigs from before name the old port and then need to be read anew", err)
	}
	return 0, fmt.Errorf("%w: stop it, or choose another --port (0 picks a free one)", err)
}

// ErrNotRunning is returned by Stop when no cluster uses the directory.
var ErrNotRunning = errors.New("no cluster is running on this state directory")

// Stop stops the cluster that uses the directory at path, and waits up to limit for its last component to exit.
func Stop(path string, limit time.Duration) error {
	d := &Dir{path: path}
	err := process.CheckLock(d.lockPath())
	if locked, ok := errors.AsType[*process.LockedError](err); ok {
		return process.StopOwner(locked.Path, locked.PID, limit)
	}
	return cmp.Or(err, ErrNotRunning)
}
