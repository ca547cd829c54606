package terraform

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/radial-project/radial/internal/core"
)

// tempDir creates a working directory, which is locked until it is removed. It first removes those that a killed
// process left behind, because they contain secrets.
func (d *Driver) tempDir() (dir string, remove func(), err error) {
	if err := ownDir(d.o.Dir); err != nil {
		return "", nil, err
	}
	parent, err := lockDir(d.o.Dir, 0) // No process may find the new directory before it is locked.
	if err != nil {
		return "", nil, err
	}
	defer parent.Close()
	others, _ := filepath.Glob(filepath.Join(d.o.Dir, "run-*"))
	for _, other := range others {
		if lock, err := lockDir(other, syscall.LOCK_NB); err == nil {
			_, _ = os.RemoveAll(other), lock.Close()
		}
	}
	if dir, err = os.MkdirTemp(d.o.Dir, "run-"); err != nil {
		return "", nil, err
	}
	lock, err := lockDir(dir, syscall.LOCK_NB)
	return dir, func() { _, _ = os.RemoveAll(dir), lock.Close() }, err
}

// ownDir creates a directory that the sandbox's user can pass through. It refuses one that another user has prepared.
func ownDir(dir string) error {
	if err := os.MkdirAll(dir, 0o711); err != nil {
		return err
	}
	info, err := os.Lstat(dir)
	if err != nil {
		return err
	}
	if uid := int(info.Sys().(*syscall.Stat_t).Uid); uid != os.Geteuid() && uid != 0 {
		return fmt.Errorf("%s belongs to another user", dir)
	}
	_ = os.Chmod(dir, 0o711) // A mounted volume belongs to root and has the mode that it needs.
	return nil
}

func lockDir(dir string, flags int) (*os.File, error) {
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	for err = syscall.EINTR; errors.Is(err, syscall.EINTR); {
		err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|flags)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// pluginCache returns the cache of an environment. Each has its own, because its settings decide what is downloaded
// under a provider's name.
func (d *Driver) pluginCache(environment, installation string) (string, error) {
	sum := sha256.Sum256([]byte(environment + "\n" + installation))
	dir := filepath.Join(d.o.Dir, fmt.Sprintf("plugins-%x", sum[:16]))
	return dir, os.MkdirAll(dir, 0o700)
}

func dirError(err error) error {
	return core.Errorf(core.CodeRecipeDeployment, "cannot prepare a working directory (see --terraform-dir): %w", err)
}
