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

	"github.com/radial-project/radial/internal/platform/sandbox"
)

const (
	// maxPacked limits the size of a configuration's files before compression.
	maxPacked = 128 << 20
	// entrySize is charged for each entry, which limits their number.
	entrySize = 128
)

var errTooLargeToPack = fmt.Errorf("its files are larger than %d MiB", maxPacked>>20)

// Pack archives the files below the given paths in dir, for [Session.SetConfiguration]. It skips missing paths and git
// metadata, and never reads outside dir.
func Pack(dir *sandbox.Dir, paths ...string) ([]byte, error) {
	var packed bytes.Buffer
	zipped := gzip.NewWriter(&packed)
	p := packer{root: dir, archive: tar.NewWriter(zipped)}
	for _, name := range paths {
		if err := fs.WalkDir(dir, name, p.add); err != nil {
			return nil, fmt.Errorf("cannot store the module for its deletion: %w", err)
		}
	}
	err := cmp.Or(p.archive.Close(), zipped.Close())
	return packed.Bytes(), err
}

type packer struct {
	root    *sandbox.Dir
	archive *tar.Writer
	size    int64
}

func (p *packer) add(name string, entry fs.DirEntry, err error) error {
	switch p.size += entrySize + int64(len(name)); {
	case p.size > maxPacked:
		return errTooLargeToPack
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case entry.IsDir() && entry.Name() == ".git":
		return fs.SkipDir
	case entry.Type() == fs.ModeSymlink:
		target, err := p.root.ReadLink(name)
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
	if info.Size() > maxPacked-p.size {
		return errTooLargeToPack
	}
	p.size += info.Size()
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
func Unpack(dir *sandbox.Dir, packed []byte) error {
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
			err = unpackFile(dir, header, archive)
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

func unpackFile(dir *sandbox.Dir, header *tar.Header, content io.Reader) error {
	if header.Typeflag == tar.TypeSymlink {
		return dir.Symlink(header.Linkname, header.Name)
	}
	return dir.Create(header.Name, content, header.FileInfo().Mode())
}
