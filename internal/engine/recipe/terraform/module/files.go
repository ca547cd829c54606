package module

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"

	"github.com/radial-project/radial/internal/core/lazyregexp"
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

// readArchive reads a zip or tar.gz archive.
func readArchive(data []byte) (*tree, error) {
	t := newTree()
	compressed, err := gzip.NewReader(bytes.NewReader(data))
	if err == nil {
		err = t.readTar(compressed)
	} else {
		err = t.readZip(data)
	}
	if err != nil {
		return nil, err
	}
	return t, t.resolveLinks(true)
}

func (t *tree) readZip(data []byte) error {
	z, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return errors.New("it is neither a zip nor a tar.gz archive")
	}
	for _, f := range z.File {
		if err := t.addZipped(f); err != nil {
			return err
		}
	}
	return nil
}

func (t *tree) addZipped(f *zip.File) error {
	mode := f.Mode()
	if mode.IsDir() {
		return nil
	}
	if !mode.IsRegular() && mode.Type() != fs.ModeSymlink {
		return t.omit(f.Name, specialFile)
	}
	r, err := f.Open()
	if err != nil {
		return err
	}
	defer r.Close()
	if mode.IsRegular() {
		return t.add(f.Name, mode, r)
	}
	target, err := io.ReadAll(io.LimitReader(r, maxPathBytes+1))
	if err != nil {
		return err
	}
	return t.link(f.Name, string(target))
}

func (t *tree) readTar(decompressed io.Reader) error {
	limited := &io.LimitedReader{R: decompressed, N: 2 * maxBytes}
	r := tar.NewReader(limited)
	for {
		header, err := r.Next()
		switch {
		case limited.N == 0: // The limit looks like the end of the archive if it falls between two entries.
			return errTooLarge
		case err == io.EOF:
			if _, err := io.Copy(io.Discard, limited); errors.Is(err, gzip.ErrChecksum) {
				return errors.New("the archive is damaged: its checksum is wrong")
			}
			return nil
		case err == nil:
			err = t.addTarred(header, r)
		}
		if err != nil {
			return err
		}
	}
}

func (t *tree) addTarred(header *tar.Header, content io.Reader) error {
	switch header.Typeflag {
	case tar.TypeDir, tar.TypeXGlobalHeader:
		return nil
	case tar.TypeReg, tar.TypeGNUSparse, tar.TypeCont:
		return t.add(header.Name, header.FileInfo().Mode(), content)
	case tar.TypeSymlink:
		return t.link(header.Name, header.Linkname)
	case tar.TypeLink: // A hard link names an earlier entry.
		original := path.Clean(header.Linkname)
		if f, isFile := t.files[original]; isFile {
			f.recent = f.recent || original != path.Clean(header.Name) // tar links a file that it packs twice to itself.
			return t.put(header.Name, f)
		}
		return t.link(header.Name, t.links[original])
	}
	return t.omit(header.Name, specialFile)
}
