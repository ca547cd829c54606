package podtest

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing/fstest"
)

// This file writes the files of an image.

const (
	// condaRoots is the file with the root certificates in a conda prefix. Stand-ins have none, like the images of PostgreSQL and Redis.
	condaRoots = "ssl/cacert.pem"
	// englishLocale is the only locale that an image adds to those of its C library.
	englishLocale = "en_US.utf8"
	// firstOpenShiftID is the lowest user id that OpenShift assigns. Its runtime adds such a user to /etc/passwd, and containerd adds none.
	firstOpenShiftID = 1_000_000_000
)

// mounts returns the mounts of the image's prefixes.
func (i image) mounts() (all []mount) {
	for _, dir := range i.installed {
		all = append(all, mount{dir, dir, "ro"})
		roots := filepath.Join(dir, condaRoots)
		if _, err := os.Stat(roots); err == nil {
			all = append(all, mount{os.DevNull, roots, "ro"})
		}
	}
	return all
}

// accountOf returns the entry of a user in /etc/passwd. It has no name if there is none.
func (i image) accountOf(id int64) account {
	switch {
	case id == 0:
		return account{"root", 0, "/root"}
	case id == i.user.id:
		return i.user
	case id >= firstOpenShiftID:
		return account{fmt.Sprint(id), id, "/"}
	}
	return account{id: id, home: "/"}
}

// write fills the root directory of a container that has the prefixes below the folder parent. It writes no libraries.
func (i image) write(root, parent string) error {
	err := errors.Join(i.writeTools(root), i.writePrograms(root, parent), i.writeLocales(root))
	for name, content := range i.files {
		err = errors.Join(err, writeFile(filepath.Join(root, name), content, 0o644))
	}

	for name, target := range i.links {
		if !filepath.IsAbs(target) {
			target = parent + filepath.Join(i.installed[0], target)
		}
		link := filepath.Join(root, name)
		err = errors.Join(err, os.MkdirAll(filepath.Dir(link), 0o755), os.Symlink(target, link))
	}

	for _, name := range slices.Concat(i.writable, i.volumes) {
		dir := filepath.Join(root, name)
		err = errors.Join(err, os.MkdirAll(dir, 0o755), os.Chmod(dir, 0o777|fs.ModeSticky))
	}
	return err
}

// writeTools copies the machine's tools.
func (i image) writeTools(root string) error {
	sources := map[string]string{}
	for tool := range strings.FieldsSeq(i.tools) {
		name, source, _ := strings.Cut(tool, "=")
		sources[name] = cmp.Or(source, name)
	}

	dir := filepath.Join(root, "usr/bin")
	if !i.busyBox {
		var err error
		for name, source := range sources {
			err = errors.Join(err, copyTool(source, filepath.Join(dir, name)))
		}
		return err
	}

	err := copyTool("busybox", filepath.Join(dir, "busybox"))
	for name := range sources {
		err = errors.Join(err, os.Symlink("busybox", filepath.Join(dir, name)))
	}
	return err
}

func copyTool(name, target string) error {
	content, err := os.ReadFile("/usr/bin/" + name)
	if err != nil {
		return fmt.Errorf("%w: run `make databases`", err)
	}
	return writeFile(target, string(content), 0o755)
}

// writePrograms writes a script for each program of a prefix. A link would not do, because some programs find their files by the path with
// which they were started.
func (i image) writePrograms(root, parent string) (err error) {
	for dir, patterns := range i.programs {
		for _, prefix := range i.installed {
			for pattern := range strings.FieldsSeq(patterns) {
				files, globErr := filepath.Glob(filepath.Join(prefix, pattern))
				err = errors.Join(err, globErr)
				for _, file := range files {
					script := fmt.Sprintf("#!/bin/sh\n%s\nexec %q \"$@\"\n", i.prelude, parent+file)
					err = errors.Join(err, writeFile(filepath.Join(root, dir, filepath.Base(file)), script, 0o755))
				}
			}
		}
	}
	return err
}

func (i image) writeLocales(root string) error {
	const dir = "/usr/lib/locale/"
	if err := os.CopyFS(root+dir+"C.utf8", os.DirFS(dir+"C.utf8")); err != nil {
		return err
	}
	if i.env["LANG"] != englishLocale {
		return nil
	}

	english, err := compileEnglish()
	if err != nil {
		return err
	}
	return os.CopyFS(root+dir+englishLocale, english)
}

// compileEnglish returns the files of englishLocale, which take seconds to compile.
var compileEnglish = sync.OnceValues(func() (fs.FS, error) {
	dir, err := os.MkdirTemp("", "locale")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if out, err := exec.Command("localedef", "-i", "en_US", "-f", "UTF-8", dir).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("cannot compile the locale %s: run `make databases`: %w: %s", englishLocale, err, out)
	}

	compiled, files := os.DirFS(dir), fstest.MapFS{}
	return files, fs.WalkDir(compiled, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if !entry.IsDir() {
			files[name] = &fstest.MapFile{}
			files[name].Data, err = fs.ReadFile(compiled, name)
		}
		return err
	})
})

func writeFile(name, content string, mode fs.FileMode) error {
	return errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, []byte(content), mode))
}
