package sandbox

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"syscall"
)

// cacheMode is the mode of all files and directories in a cache.
const cacheMode = 0o755

// Cache is a directory of trees that runs share. Only the server writes to it; commands get its path in [Command].Read.
// Several processes may use it at once.
type Cache struct {
	parent string
	root   *os.Root
}

// OpenCache creates or opens the cache with a name in parent, and repairs its owner and mode. The caller must close it.
func OpenCache(parent, name string) (*Cache, error) {
	dir, err := openParent(parent)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	if err := dir.Mkdir(name, cacheMode); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	info, err := dir.Lstat(name)
	if err == nil && int(info.Sys().(*syscall.Stat_t).Uid) != os.Geteuid() { // Earlier versions gave it to the user of commands.
		err = dir.Lchown(name, os.Geteuid(), -1)
	}
	if err == nil {
		err = repairMode(dir, name, info)
	}
	if err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(filepath.Join(dir.Name(), name))
	if err != nil {
		return nil, err
	}
	return &Cache{parent: parent, root: root}, nil
}

func repairMode(root *os.Root, name string, info fs.FileInfo) error {
	if info.Mode().Perm() == cacheMode {
		return nil
	}
	return root.Chmod(name, cacheMode)
}

// Close releases the cache's handle.
func (c *Cache) Close() { _ = c.root.Close() }

// Path returns the absolute path under which commands find an entry.
func (c *Cache) Path(name string) string { return filepath.Join(c.root.Name(), name) }

// FS returns the files of the cache.
func (c *Cache) FS() fs.FS { return c.root.FS() }

// Repair restores the modes in an entry. A command can change them if it has the server's user.
func (c *Cache) Repair(entry string) error {
	return fs.WalkDir(c.FS(), entry, func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		return repairMode(c.root, name, info)
	})
}

// Remove removes an entry.
func (c *Cache) Remove(entry string) error { return removeAll(c.root, entry) }

// Add copies files into a new entry, which appears whole or not at all. The caller must have limited their sizes.
func (c *Cache) Add(entry string, from fs.FS, files []string) error {
	staged, err := newScratch(c.parent)
	if err != nil {
		return err
	}
	defer staged.remove()
	for _, name := range files {
		if err := copyFile(staged.root, path.Join(entry, name), from, name); err != nil {
			return err
		}
	}
	if err := staged.parent.Rename(path.Join(staged.name, entry), path.Join(filepath.Base(c.root.Name()), entry)); err != nil {
		return err
	}
	return c.Repair(entry) // The umask may have removed permissions.
}

func copyFile(to *os.Root, target string, from fs.FS, name string) error {
	source, err := from.Open(name)
	if err != nil {
		return err
	}
	defer source.Close()
	if err := to.MkdirAll(path.Dir(target), cacheMode); err != nil {
		return err
	}
	file, err := to.OpenFile(target, os.O_WRONLY|os.O_CREATE|os.O_EXCL, cacheMode)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, source)
	return cmp.Or(err, file.Close())
}
