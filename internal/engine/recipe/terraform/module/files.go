package module

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/radial-project/radial/internal/platform/unpack"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// stateFile matches the names of local states, their backups and their lock.
var stateFile = lazyregexp.New(`\.tfstate((\.\d+)?\.backup|\.lock\.info)?$`)

// readFS reads a directory without the working files of git and Terraform. In a checkout, an empty directory is a
// submodule, because git stores no other.
func readFS(root fs.FS, checkout bool) (*tree, error) {
	t, dirs := newTree(), 0
	err := fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() {
			dirs++
		}
		switch {
		case err != nil:
			return err
		case dirs > maxDirectories || len(t.notes) > maxFiles:
			return errTooLarge
		case d.IsDir() && (d.Name() == ".git" || d.Name() == ".terraform"):
			return fs.SkipDir
		case d.IsDir() && checkout:
			if entries, err := fs.ReadDir(root, name); err != nil || len(entries) > 0 {
				return err
			}
			return t.omit(name, submodule)
		case d.IsDir():
			return nil
		case stateFile().MatchString(name):
			t.notes = append(t.notes, fmt.Sprintf("%q is left out: the resources in a local state are not imported", name))
			return nil
		}
		return t.addEntry(root, name, d)
	})
	if err == nil {
		err = t.resolveLinks(false)
	}
	for name, f := range t.files {
		f.recent = strings.Contains(path.Base(name), ".tfstate")
		t.files[name] = f
	}
	return t, err
}

func (t *tree) addEntry(root fs.FS, name string, d fs.DirEntry) error {
	if d.Type() == fs.ModeSymlink {
		target, err := fs.ReadLink(root, name)
		if err != nil {
			return err
		}
		return t.link(name, target)
	}
	info, err := d.Info()
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return t.omit(name, specialFile)
	}
	f, err := root.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	return t.add(name, info.Mode(), f)
}

// archiveLimits leave room for headers and directories. The tree has the stricter limits on files.
var archiveLimits = unpack.Limits{Total: 2 * maxBytes, File: 2 * maxBytes, Entries: 100 * maxFiles}

// readArchive reads a zip or tar archive.
func readArchive(data []byte) (*tree, error) {
	t := newTree()
	for e, err := range unpack.Any(data, archiveLimits) {
		if err == nil {
			err = t.addArchived(e)
		}
		if _, exceeded := errors.AsType[*unpack.LimitError](err); exceeded {
			return nil, fmt.Errorf("%w: publish the module separately", err)
		} else if err != nil {
			return nil, err
		}
	}
	return t, t.resolveLinks(true)
}

func (t *tree) addArchived(e *unpack.Entry) error {
	switch e.Type {
	case unpack.Outside:
		return outsideError(e.RawName)
	case unpack.File:
		return t.add(e.Path, e.Mode, e)
	case unpack.Symlink:
		return t.link(e.Path, e.Target)
	case unpack.HardLink:
		original := path.Clean(e.Target)
		if f, isFile := t.files[original]; isFile {
			f.recent = f.recent || original != e.Path // tar links a file that it packs twice to itself.
			return t.put(e.Path, f)
		}
		return t.link(e.Path, t.links[original])
	}
	return t.omit(e.Path, specialFile)
}
