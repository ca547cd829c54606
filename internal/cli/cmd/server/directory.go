package server

import (
	"context"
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

// directory is a [folder] in the file system.
type directory string

func isDirectory(path string) bool {
	info, err := os.Stat(path)
	return path != "-" && err == nil && info.IsDir()
}

func (d directory) locate(name string) string { return filepath.Join(string(d), name) }

func (d directory) list(context.Context) (names []string, _ error) {
	entries, err := os.ReadDir(string(d))
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	return names, err
}

func (d directory) open(_ context.Context, name string) (io.ReadCloser, error) {
	file, err := os.Open(d.locate(name))
	if err != nil {
		return nil, exit.Usagef("cannot read the backup: %w", err)
	}
	return file, nil
}

func (d directory) remove(_ context.Context, name string) error { return os.Remove(d.locate(name)) }

// removePartial deletes what killed backups have left.
func (d directory) removePartial() (err error) {
	partial, _ := fs.Glob(os.DirFS(string(d)), ".radial-*Z.backup.*") // The pattern is valid.
	for _, name := range partial {
		path := d.locate(name)
		if info, statErr := os.Stat(path); statErr == nil && time.Since(info.ModTime()) > 24*time.Hour {
			err = errors.Join(err, os.Remove(path))
		}
	}
	return err
}

// create writes a file that only its owner can read, and syncs it to disk.
func (d directory) create(_ context.Context, name string, write func(io.Writer) error) (err error) {
	path := d.locate(name)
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
