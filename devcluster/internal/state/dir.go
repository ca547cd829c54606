// Package state manages the directory in which a development cluster stores its lock, port, certificates, data
// and logs between runs.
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

// Dir is a state directory that this process has locked. It contains:
//
//	lock               held by flock for as long as a component runs; contains the supervisor's pid
//	port               the API server's port, saved so that kubeconfigs remain valid
//	admin.kubeconfig   for users and tests (system:masters)
//	identities/        one kubeconfig per component
//	pki/               CAs, serving certificate, service account keys
//	etcd/              data, and the files of [Dir.Defaults] and [Dir.Release]
//	real-node/         the real node's data, and in volumes/ a directory per volume with either kind of node
//	logs/              one file per component, and NAME.log.old from the previous run
type Dir struct {
	path string
	lock *os.File
}

// Open creates the directory if necessary and locks it. It fails if another process holds the lock.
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

// Close unlocks the directory. Components that inherited the lock hold it until they exit.
func (d *Dir) Close() error { return d.lock.Close() }

// LockFile returns the lock for components to inherit. The directory stays locked until all of them have
// exited, so a second etcd cannot start while the first is still writing.
func (d *Dir) LockFile() *os.File { return d.lock }

// Path returns the directory's absolute path.
func (d *Dir) Path() string { return d.path }

// PKI returns the path of a certificate or key file.
func (d *Dir) PKI(name string) string { return filepath.Join(d.path, "pki", name) }

// Identity returns the path of a component's kubeconfig, or their directory if name is empty.
func (d *Dir) Identity(name string) string {
	if name == "" {
		return filepath.Join(d.path, "identities")
	}
	return filepath.Join(d.path, "identities", name+".kubeconfig")
}

// Logs returns the directory of the components' log files.
func (d *Dir) Logs() string { return filepath.Join(d.path, "logs") }

// AdminKubeconfig returns the path of the administrator's kubeconfig.
func (d *Dir) AdminKubeconfig() string { return filepath.Join(d.path, "admin.kubeconfig") }

// Data returns the directory of etcd's data.
func (d *Dir) Data() string { return filepath.Join(d.path, "etcd") }

// Release returns the path of the file that names the Kubernetes release which last ran on the data.
func (d *Dir) Release() string { return filepath.Join(d.Data(), "release") }

// Defaults returns the path of the file that names the API server whose default objects are stored. It is beside the
// data, so that it is deleted with them.
func (d *Dir) Defaults() string { return filepath.Join(d.Data(), "defaults") }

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
			"existing kubeconfigs contain the old port and must then be reloaded", err)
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
