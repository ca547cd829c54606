package clustertest

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/radial-project/radial/internal/platform/process"
)

// A new cluster spends half of its startup time writing Kubernetes' built-in roles, API groups and priorities.
// To avoid that, the first use of a devcluster binary saves a template: the state directory of a cluster that
// was shut down cleanly as soon as it was ready. Each package's cluster starts from a copy. Ports and
// certificates are new on every start, but the CAs and token signing keys come from the template, which is why
// [Second] has a template of its own.

// templateID names one of a program's templates, which share no keys or objects.
type templateID string

const (
	noTemplate     templateID = ""
	firstTemplate  templateID = "first"
	secondTemplate templateID = "second"
)

// copyTemplate copies a template of the program to dir, creating the template if necessary. If there is no usable
// cache directory, it leaves dir empty and the cluster starts from scratch.
func copyTemplate(program string, id templateID, dir string) error {
	caches, err := os.UserCacheDir()
	if err != nil {
		return nil
	}
	name, err := templateName(program)
	if err != nil {
		return err
	}
	// Each program path has a directory for each template, in which a new build's template replaces the old one.
	home := filepath.Join(caches, "radial-clustertest", name.program+"-"+string(id))
	if err := os.MkdirAll(home, 0o700); err != nil {
		return nil
	}
	template := filepath.Join(home, name.build)
	lock, err := process.WaitLock(filepath.Join(home, "lock"), 10*time.Minute)
	if err != nil {
		return fmt.Errorf("lock the cluster's template: %w", err)
	}
	defer lock.Close()
	if _, err := os.Stat(template); errors.Is(err, fs.ErrNotExist) {
		if err := createTemplate(program, home, template); err != nil {
			return fmt.Errorf("create the cluster's template: %w", err)
		}
	} else if err != nil {
		return err
	}
	if err := copyTree(dir, template); err != nil {
		return fmt.Errorf("copy the cluster's template: %w", err)
	}
	return nil
}

// templateName returns cache keys for the program's path and for its current build.
func templateName(program string) (name struct{ program, build string }, err error) {
	program, err = filepath.Abs(program)
	if err != nil {
		return name, err
	}
	info, err := os.Stat(program)
	if err != nil {
		return name, err
	}
	name.program = fmt.Sprintf("%.8x", sha256.Sum256([]byte(program)))
	name.build = fmt.Sprintf("%x-%x", info.Size(), info.ModTime().UnixNano())
	return name, nil
}

// createTemplate replaces all templates in home with a new one. The caller must hold the lock.
func createTemplate(program, home, template string) error {
	old, err := os.ReadDir(home)
	if err != nil {
		return err
	}
	for _, e := range old {
		if e.IsDir() {
			if err := os.RemoveAll(filepath.Join(home, e.Name())); err != nil {
				return err
			}
		}
	}
	dir, err := os.MkdirTemp(home, "new")
	if err != nil {
		return err
	}
	c, err := launch(program, dir)
	if err != nil {
		return err
	}
	if !c.process.Stop(syscall.SIGTERM, stopTimeout) {
		return fmt.Errorf("devcluster up did not stop within %s and was killed", stopTimeout)
	}
	for _, name := range []string{"lock", "port", "logs", upLog} { // These files belong to a single run.
		if err := os.RemoveAll(filepath.Join(c.Dir, name)); err != nil {
			return err
		}
	}
	return os.Rename(c.Dir, template)
}

// copyTree copies a tree of regular files. The copies are sparse, because etcd preallocates 64 MB for a log of
// a few hundred KiB.
func copyTree(to, from string) error {
	return filepath.WalkDir(from, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(from, path)
		if err != nil {
			return err
		}
		switch target := filepath.Join(to, rel); {
		case e.IsDir():
			return os.MkdirAll(target, 0o700)
		case e.Type().IsRegular():
			return copyFile(target, path)
		}
		return nil // Skip sockets.
	})
}

func copyFile(to, from string) (err error) {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	info, err := in.Stat()
	if err != nil {
		return err
	}
	out, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, info.Mode().Perm())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, out.Close()) }()
	block, empty := make([]byte, 64<<10), make([]byte, 64<<10)
	for offset := int64(0); ; {
		n, err := io.ReadFull(in, block)
		if n > 0 && !bytes.Equal(block[:n], empty[:n]) {
			if _, err := out.WriteAt(block[:n], offset); err != nil {
				return err
			}
		}
		offset += int64(n)
		switch {
		case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
			return out.Truncate(info.Size())
		case err != nil:
			return err
		}
	}
}
