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
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"
)

// These limits apply to a package after decompression.
const (
	maxBytes = 32 << 20
	maxFiles = 10_000
)

var errTooLarge = fmt.Errorf("it has more than %d files or %d MiB: publish the module by itself", maxFiles, maxBytes>>20)

type file struct {
	data []byte
	mode fs.FileMode
}

// tree holds the regular files of a package by slash-separated path.
type tree struct {
	files map[string]file
	size  int64
}

func newTree() *tree { return &tree{files: map[string]file{}} }

func (t *tree) add(name string, mode fs.FileMode, r io.Reader) error {
	if name = path.Clean(name); !fs.ValidPath(name) || name == "." {
		return fmt.Errorf("its file %.200q is outside the package", name)
	}
	data, err := io.ReadAll(io.LimitReader(r, maxBytes-t.size+1))
	if t.size += int64(len(data)); t.size > maxBytes || len(t.files) == maxFiles {
		return errTooLarge
	}
	t.files[name] = file{data, 0o644 | mode&0o100}
	return err
}

// digest identifies the names, contents and execute permissions of the files.
func (t *tree) digest() string {
	d := digest.SHA256.Digester()
	for _, name := range slices.Sorted(maps.Keys(t.files)) {
		fmt.Fprintf(d.Hash(), "%q %o %s\n", name, t.files[name].mode, digest.FromBytes(t.files[name].data))
	}
	return d.Digest().String()
}

// Write copies the module's package into a new directory.
func (m *Module) Write(dir string) error {
	for name, f := range m.tree.files {
		name = filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, f.data, f.mode)); err != nil {
			return err
		}
	}
	return nil
}

// readDir reads a directory without the working files of git and Terraform. It follows links to files in the directory.
func readDir(dir string) (*tree, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	t := newTree()
	return t, fs.WalkDir(root.FS(), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && (d.Name() == ".git" || d.Name() == ".terraform") {
			return fs.SkipDir
		}
		info, err := root.Stat(name)
		if err != nil || !info.Mode().IsRegular() || strings.Contains(d.Name(), ".tfstate") {
			return nil
		}
		f, err := root.Open(name)
		if err != nil {
			return err
		}
		defer f.Close()
		return t.add(name, info.Mode(), f)
	})
}

// readArchive reads the regular files of a zip or tar.gz archive.
func readArchive(data []byte) (*tree, error) {
	if compressed, err := gzip.NewReader(bytes.NewReader(data)); err == nil {
		return readTar(tar.NewReader(io.LimitReader(compressed, 2*maxBytes)))
	}
	z, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, errors.New("it is neither a zip nor a tar.gz archive")
	}
	t := newTree()
	for _, f := range z.File {
		if !f.Mode().IsRegular() {
			continue
		}
		r, err := f.Open()
		if err != nil {
			return nil, err
		}
		if err := errors.Join(t.add(f.Name, f.Mode(), r), r.Close()); err != nil {
			return nil, err
		}
	}
	return t, nil
}

func readTar(r *tar.Reader) (*tree, error) {
	t := newTree()
	for {
		header, err := r.Next()
		if err == io.EOF {
			return t, nil
		}
		if err == nil && header.Typeflag == tar.TypeReg {
			err = t.add(header.Name, header.FileInfo().Mode(), r)
		}
		if err != nil {
			return nil, err
		}
	}
}
