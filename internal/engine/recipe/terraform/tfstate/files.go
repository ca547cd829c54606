package tfstate

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
)

// maxPacked limits the size of a configuration's files before compression.
const maxPacked = 128 << 20

// Pack archives the files below the given paths in dir, for [Session.SetConfiguration]. It skips missing paths and git
// metadata, and never reads outside dir.
func Pack(dir string, paths ...string) ([]byte, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	var packed bytes.Buffer
	zipped := gzip.NewWriter(&packed)
	p := packer{root: root, archive: tar.NewWriter(zipped)}
	for _, name := range paths {
		if err := fs.WalkDir(root.FS(), name, p.add); err != nil {
			return nil, fmt.Errorf("cannot store the module for its deletion: %w", err)
		}
	}
	err = cmp.Or(p.archive.Close(), zipped.Close())
	return packed.Bytes(), err
}

type packer struct {
	root    *os.Root
	archive *tar.Writer
	size    int64
}

func (p *packer) add(name string, entry fs.DirEntry, err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case entry.IsDir() && entry.Name() == ".git":
		return fs.SkipDir
	case entry.Type() == fs.ModeSymlink:
		target, err := p.root.Readlink(name)
		if err != nil {
			return err
		}
		return p.archive.WriteHeader(&tar.Header{Typeflag: tar.TypeSymlink, Name: name, Linkname: target})
	case !entry.Type().IsRegular():
		return nil
	}
	info, err := entry.Info()
	if err != nil {
		return err
	}
	if p.size += info.Size(); p.size > maxPacked {
		return fmt.Errorf("its files are larger than %d MiB", maxPacked>>20)
	}
	file, err := p.root.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := p.archive.WriteHeader(&tar.Header{Name: name, Size: info.Size(), Mode: int64(info.Mode().Perm())}); err != nil {
		return err
	}
	_, err = io.Copy(p.archive, file)
	return err
}

// Unpack writes the files that [Pack] archived to dir.
func Unpack(dir string, packed []byte) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	zipped, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return err
	}
	archive := tar.NewReader(zipped)
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = unpackFile(root, header, archive)
		}
		if err != nil {
			return fmt.Errorf("cannot restore the stored module: %w", err)
		}
	}
}

// PackedFile returns one of the files that [Pack] archived, or nil if it cannot be read.
func PackedFile(packed []byte, name string) []byte {
	zipped, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil
	}
	for archive := tar.NewReader(zipped); ; {
		header, err := archive.Next()
		if err != nil {
			return nil
		}
		if header.Name == name {
			data, _ := io.ReadAll(archive)
			return data
		}
	}
}

func unpackFile(root *os.Root, header *tar.Header, content io.Reader) error {
	if err := root.MkdirAll(path.Dir(header.Name), 0o755); err != nil {
		return err
	}
	if header.Typeflag == tar.TypeSymlink {
		return root.Symlink(header.Linkname, header.Name)
	}
	file, err := root.OpenFile(header.Name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, header.FileInfo().Mode())
	if err != nil {
		return err
	}
	_, err = io.Copy(file, content)
	return cmp.Or(err, file.Close())
}
