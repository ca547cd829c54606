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
	"github.com/radial-project/radial/internal/platform/unpack"
)

const (
	// maxPacked limits the size of a configuration's files before compression.
	maxPacked = 128 << 20
	// entrySize is charged for each entry, which limits their number.
	entrySize = 128
)

var errTooLargeToPack = fmt.Errorf("its files are larger than %d MiB", maxPacked>>20)

// storedLimits allow whatever a release has packed, because a deletion depends on it. The header of a link can take 6 KiB, and
// earlier releases did not limit the number of entries.
var storedLimits = unpack.Limits{Total: 8 << 30, File: maxPacked, Entries: 8 << 20}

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

// Unpack writes the files that [Pack] archived to dir. No link leads a write out of dir.
func Unpack(dir *sandbox.Dir, packed []byte) error {
	for e, err := range unpack.TarGz(bytes.NewReader(packed), storedLimits) {
		switch {
		case err != nil:
		case e.Type == unpack.File:
			err = dir.Create(e.Path, e, e.Mode)
		case e.Type == unpack.Symlink:
			err = dir.Symlink(e.Target, e.Path)
		default:
			err = fmt.Errorf("%.200q is neither a file nor a link inside it", e.RawName)
		}
		if err != nil {
			return fmt.Errorf("cannot restore the stored module: %w", err)
		}
	}
	return nil
}

// PackedFile returns one of the files that [Pack] archived, or nil if it cannot be read.
func PackedFile(packed []byte, name string) []byte {
	for e, err := range unpack.TarGz(bytes.NewReader(packed), storedLimits) {
		if err == nil && e.Path == name {
			data, _ := e.ReadAll()
			return data
		}
	}
	return nil
}
