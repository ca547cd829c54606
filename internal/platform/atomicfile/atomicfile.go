// Package atomicfile writes files that other processes may be reading.
package atomicfile

import (
	"io/fs"
	"os"
	"path/filepath"

	"github.com/google/renameio/v2"
)

// Write replaces a file atomically: a reader sees either the old content or the new, also after a power failure.
func Write(path string, content []byte, mode fs.FileMode) error {
	return Replace(path, mode, func(f *os.File) error {
		_, err := f.Write(content)
		return err
	})
}

// Replace is like [Write] for a file that a function writes.
func Replace(path string, mode fs.FileMode, write func(*os.File) error) error {
	// In the system's folder for temporary files, the new file would get that folder's group and access list.
	f, err := renameio.NewPendingFile(path, renameio.WithTempDir(filepath.Dir(path)), renameio.WithStaticPermissions(mode))
	if err != nil {
		return err
	}
	defer f.Cleanup()
	if err := write(f.File); err != nil {
		return err
	}
	return f.CloseAtomicallyReplace()
}
