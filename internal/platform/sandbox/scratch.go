package sandbox

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

const scratchPrefix = "run-"

// scratch is a temporary directory. It is locked until it is removed, so that other processes can tell it from a leftover.
type scratch struct {
	parent, root *os.Root
	name         string
	lock         *os.File
}

// openParent creates a directory that the users of runs can pass through but not list, and repairs its mode. It refuses one that
// another user has prepared.
func openParent(dir string) (*os.Root, error) {
	dir = absolute(dir)
	if err := os.MkdirAll(dir, 0o711); err != nil {
		return nil, err
	}
	info, err := os.Lstat(dir)
	if err != nil {
		return nil, err
	}
	if uid := int(info.Sys().(*syscall.Stat_t).Uid); uid != os.Geteuid() && uid != 0 {
		return nil, fmt.Errorf("%s belongs to another user", dir)
	}
	_ = os.Chmod(dir, 0o711) // A mounted volume belongs to root and has the mode that it needs.
	return os.OpenRoot(dir)
}

// newScratch creates a directory in parent, and removes the leftovers there.
func newScratch(parent string) (*scratch, error) {
	root, err := openParent(parent)
	if err != nil {
		return nil, err
	}
	// A command cannot list the parent, so it cannot name the directory of another run, even if both have the same user.
	s := &scratch{parent: root, name: scratchPrefix + rand.Text()[:12]}
	leftovers, err := s.create()
	for name, lock := range leftovers {
		_, _ = removeAll(root, name), lock.Close() // The next run tries again.
	}
	if err != nil {
		s.remove()
		return nil, err
	}
	return s, nil
}

// create makes and locks the directory. It also returns the locks of the others that were not locked.
func (s *scratch) create() (leftovers map[string]*os.File, err error) {
	parent, err := lockDir(s.parent, ".", 0) // No process may find the new directory before it is locked.
	if err != nil {
		return nil, err
	}
	defer parent.Close()
	names, _ := parent.Readdirnames(-1)
	leftovers = map[string]*os.File{}
	for _, name := range names {
		if strings.HasPrefix(name, scratchPrefix) && openUp(s.parent, name) {
			if lock, err := lockDir(s.parent, name, syscall.LOCK_NB); err == nil {
				leftovers[name] = lock
			}
		}
	}
	if err = s.parent.Mkdir(s.name, 0o700); err != nil {
		return leftovers, err
	}
	if s.lock, err = lockDir(s.parent, s.name, syscall.LOCK_NB); err != nil {
		return leftovers, err
	}
	s.root, err = os.OpenRoot(filepath.Join(s.parent.Name(), s.name))
	return leftovers, err
}

func (s *scratch) remove() {
	_ = removeAll(s.parent, s.name) // The next run tries again.
	if s.root != nil {
		_ = s.root.Close()
	}
	_, _ = s.lock.Close(), s.parent.Close()
}

func openDir(root *os.Root, name string) (*os.File, error) {
	return root.OpenFile(name, os.O_RDONLY|syscall.O_DIRECTORY, 0)
}

func lockDir(root *os.Root, name string, flags int) (*os.File, error) {
	dir, err := openDir(root, name)
	if err != nil {
		return nil, err
	}
	return lock(dir, flags)
}

// lock locks a file, or closes it.
func lock(file *os.File, flags int) (_ *os.File, err error) {
	for err = syscall.EINTR; errors.Is(err, syscall.EINTR); {
		err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX|flags)
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// openUp reports whether an entry is a directory, and then restores its owner's permissions.
func openUp(root *os.Root, name string) bool {
	info, err := root.Lstat(name)
	if err != nil || !info.IsDir() {
		return false
	}
	if info.Mode().Perm()&0o700 != 0o700 {
		_ = root.Chmod(name, 0o700) // The use of the directory reports a failure.
	}
	return true
}

// removeAll removes an entry with its contents. Unlike [os.Root.RemoveAll], it also removes directories without permissions, and
// does not need a file descriptor for each level of a tree whose depth a command chose.
func removeAll(parent *os.Root, name string) error {
	if err := parent.Remove(name); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err == nil || !openUp(parent, name) {
		return err
	}
	top, err := parent.OpenRoot(name)
	if err != nil {
		return err
	}
	defer top.Close()
	for {
		names, err := someNames(top, ".")
		if err != nil || len(names) == 0 {
			return cmp.Or(err, parent.Remove(name))
		}
		for _, entry := range names {
			if err := dissolve(top, entry); err != nil {
				return err
			}
		}
	}
}

// dissolve removes an entry of top, or else some of its entries. Those that are not empty are moved to top.
func dissolve(top *os.Root, name string) error {
	refused := top.Remove(name)
	if refused == nil || !openUp(top, name) {
		return refused
	}
	children, err := someNames(top, name)
	if len(children) == 0 {
		return cmp.Or(err, refused)
	}
	for _, child := range children {
		child = name + "/" + child
		if err = top.Remove(child); err != nil && openUp(top, child) {
			err = top.Rename(child, rand.Text())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func someNames(root *os.Root, name string) ([]string, error) {
	dir, err := openDir(root, name)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	names, err := dir.Readdirnames(1024)
	if err == io.EOF {
		return nil, nil
	}
	return names, err
}
