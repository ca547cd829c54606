package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Edit changes the content of a file that belongs to the user, or creates it. Unlike [Write], it follows symbolic
// links, keeps the file's mode and owner, and refuses a file that is read-only.
// Where a new file cannot take the place of the old one, as with hard links, another owner, a read-only
// directory or a device, it writes into the old one, which is not atomic.
func Edit(path string, content []byte) error {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !info.Mode().IsRegular() {
		return os.WriteFile(path, content, 0o666)
	}
	if path, err = filepath.EvalSymlinks(path); err != nil {
		return err
	}
	old, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer old.Close()
	if !hasHardLinks(info) {
		err := Replace(path, info.Mode().Perm(), func(f *os.File) error {
			_, err := f.Write(content)
			return errors.Join(err, copyOwner(f, info), f.Chmod(info.Mode()))
		})
		if !errors.Is(err, fs.ErrPermission) {
			return err
		}
	}
	if _, err := old.Write(content); err != nil {
		return err
	}
	return errors.Join(old.Truncate(int64(len(content))), old.Sync())
}
