package server

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/core"
)

// nameLayout is the name of a backup in a directory, as a layout of its time. Such names sort by age.
const nameLayout = "radial-20060102T150405.000Z.backup"

func isDirectory(path string) bool {
	info, err := os.Stat(path)
	return path != "-" && err == nil && info.IsDir()
}

// backupsAt returns the backups in a directory, oldest first and at least one. Any other path is returned unchanged.
func backupsAt(path string) (files []string, _ error) {
	if !isDirectory(path) {
		return []string{path}, nil
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, err
	}

	for _, entry := range entries {
		if _, err := time.Parse(nameLayout, entry.Name()); err == nil {
			files = append(files, filepath.Join(path, entry.Name()))
		}
	}
	if len(files) == 0 {
		return nil, core.Errorf(core.CodeNotFound, "there is no backup named radial-TIME.backup in %s: name a file", path)
	}
	return files, nil
}

// prune deletes the backups before newest in its directory, until keep are left. It also deletes what killed backups have left there.
func prune(newest string, keep int) error {
	dir := filepath.Dir(newest)
	files, err := backupsAt(dir)
	for ; len(files) > keep && files[0] != newest; files = files[1:] {
		err = errors.Join(err, os.Remove(files[0]))
	}

	partial, _ := fs.Glob(os.DirFS(dir), ".radial-*Z.backup.*") // The pattern is valid.
	for _, name := range partial {
		path := filepath.Join(dir, name)
		if info, statErr := os.Stat(path); statErr == nil && time.Since(info.ModTime()) > 24*time.Hour {
			err = errors.Join(err, os.Remove(path))
		}
	}
	return err
}

// writeNewFile atomically creates a file that only its owner can read, and syncs it to disk. It fails if the
// file exists.
func writeNewFile(path string, write func(io.Writer) error) (err error) {
	if _, err := os.Lstat(path); err == nil {
		return core.Errorf(core.CodeConflict, "%s already exists: choose another name or remove it", path)
	}
	f, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*")
	if err != nil {
		return fmt.Errorf("cannot write the backup: %w", err)
	}
	defer func() {
		if err != nil {
			_ = f.Close()
			_ = os.Remove(f.Name())
		}
	}()
	if err := write(f); err != nil {
		return err
	}
	if err := errors.Join(f.Sync(), f.Close()); err != nil {
		return fmt.Errorf("cannot write the backup: %w", err)
	}
	if err := publish(f.Name(), path); err != nil {
		return fmt.Errorf("cannot write the backup: %w", err)
	}
	return nil
}

// publish renames a file. It replaces none that was created in the meantime, unless the file system lacks hard links, as buckets do.
func publish(temporary, path string) error {
	switch err := os.Link(temporary, path); {
	case err == nil:
		return os.Remove(temporary)
	case errors.Is(err, fs.ErrExist):
		return err
	}
	return os.Rename(temporary, path)
}

// openBackup opens a backup file, or standard input for "-".
func openBackup(path string, in io.Reader) (io.ReadCloser, error) {
	if path == "-" {
		return io.NopCloser(in), nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, exit.Usagef("cannot read the backup: %w", err)
	}
	return file, nil
}
