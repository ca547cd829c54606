// Package unpack reads the entries of tar and zip archives within limits. It writes nothing and follows no link, and an entry
// whose name leads outside the archive has no path.
package unpack

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"math"
	"path"
	"strings"
)

var (
	errNotGzip  = errors.New("it is not a gzipped archive")
	errFormat   = errors.New("it is neither a zip nor a tar.gz archive")
	errChecksum = errors.New("the archive is damaged: its checksum is wrong")
)

const (
	// blockSize is the least that an entry takes in a tar archive, and magicOffset is where such an archive names its format.
	blockSize, magicOffset = 512, 257
	// maxZippedLink limits the target of a link in a zip archive, which stores it as content.
	maxZippedLink = 4096
)

// Limits bound what one archive may cost. The zero value allows nothing.
type Limits struct {
	// Total limits the bytes of a tar archive after decompression, with its headers and the files that are skipped. It also
	// limits the sum of the files that are read, which is larger for sparse files and is all that a zip archive decompresses.
	Total int64
	// File limits the bytes of each file that is read. A larger one can be skipped.
	File int64
	// Entries limits the number of entries, including directories.
	Entries int
}

// UpTo returns limits that allow whatever fits into a tar archive of a total size.
func UpTo(total int64) Limits {
	return Limits{Total: total, File: total, Entries: int(total / blockSize)}
}

// LimitError names the limit that an archive exceeds.
type LimitError struct{ text string }

func (e *LimitError) Error() string { return e.text }

func tooLarge(what string, limit int64) error {
	size := fmt.Sprintf("%d bytes", limit)
	if limit%(1<<20) == 0 {
		size = fmt.Sprintf("%d MiB", limit>>20)
	}
	return &LimitError{what + " more than " + size}
}

// Type is the type of an entry. Directories are not reported.
type Type int

const (
	// Outside is an entry of any type whose name is absolute, leads above the archive or is the archive's own directory.
	Outside Type = iota
	// File is a regular file.
	File
	// Symlink is a symbolic link, whose target may lead anywhere.
	Symlink
	// HardLink is another name for an earlier entry.
	HardLink
	// Special is a device, a pipe or an entry of an unknown type.
	Special
)

// Entry is an entry of an archive. Its content can be read only until the next entry is requested.
type Entry struct {
	Type Type
	// Path is a clean, slash-separated path inside the archive. It is empty for the type [Outside].
	Path string
	// RawName is the name as the archive has it, which must not be used as a path.
	RawName string
	// Target is the unchecked target of a link. It is empty if the link has none, or an overlong one in a zip archive.
	Target string
	// Mode has only the permission bits.
	Mode fs.FileMode
	Size int64

	content io.Reader
	archive *reader
}

// Read implements [io.Reader]. It returns a [LimitError] for a file that exceeds a limit, before any of its content.
func (e *Entry) Read(p []byte) (int, error) {
	if err := e.charge(); err != nil {
		return 0, err
	}
	return e.content.Read(p)
}

// ReadAll returns the content, in place of any call of [Entry.Read].
func (e *Entry) ReadAll() ([]byte, error) {
	if err := e.charge(); err != nil {
		return nil, err
	}
	data := make([]byte, e.Size)
	_, err := io.ReadFull(e.content, data)
	if err == nil {
		_, err = io.Copy(io.Discard, e.content) // A zip archive compares the checksum at the end of a file.
	}
	return data, err
}

// charge counts the size of a file once. Neither format returns more content than that.
func (e *Entry) charge() error {
	switch r := e.archive; {
	case r == nil:
	case e.Size > r.File:
		return tooLarge(fmt.Sprintf("its file %.200q has", e.RawName), r.File)
	case e.Size > r.Total-r.read:
		return tooLarge("it unpacks to", r.Total)
	default:
		r.read, e.archive = r.read+e.Size, nil
	}
	return nil
}

// TarGz returns the entries of a tar archive that is compressed with gzip. An error is the last element. It reads nothing after
// the last entry, not even the checksum, so its caller must trust the source or know the digest.
func TarGz(tgz io.Reader, l Limits) iter.Seq2[*Entry, error] {
	return entries(l, func(r *reader) error {
		decompressed, err := gzip.NewReader(tgz)
		if err == gzip.ErrHeader || err == io.EOF || err == io.ErrUnexpectedEOF {
			return errNotGzip
		} else if err != nil {
			return err
		}
		return r.readTar(decompressed)
	})
}

// Any returns the entries of a zip archive, or of a tar archive that is plain or compressed with gzip or bzip2. An error is the
// last element, and a wrong checksum of gzip is reported after all entries.
func Any(data []byte, l Limits) iter.Seq2[*Entry, error] {
	return entries(l, func(r *reader) error {
		decompressed, err := gzip.NewReader(bytes.NewReader(data))
		switch {
		case err == nil:
			if err := r.readTar(decompressed); err != nil {
				return err
			}
			if _, err := io.CopyN(io.Discard, decompressed, l.Total); errors.Is(err, gzip.ErrChecksum) {
				return errChecksum
			}
			return nil
		case bytes.HasPrefix(data, []byte("BZh")):
			return r.readTar(bzip2.NewReader(bytes.NewReader(data)))
		case bytes.HasPrefix(data[min(len(data), magicOffset):], []byte("ustar")) && !bytes.HasPrefix(data, []byte("PK\x03")):
			return r.readTar(bytes.NewReader(data))
		}
		return r.readZip(data)
	})
}

// errStopped means that the caller has left its loop.
var errStopped = errors.New("no more entries are wanted")

func entries(l Limits, read func(*reader) error) iter.Seq2[*Entry, error] {
	return func(yield func(*Entry, error) bool) {
		if err := read(&reader{Limits: l, yield: yield}); err != nil && err != errStopped {
			yield(nil, err)
		}
	}
}

// reader is the state of one pass over an archive.
type reader struct {
	Limits
	yield func(*Entry, error) bool
	// read is the size of the files that have been read.
	read int64
}

func (r *reader) tooMany() error {
	return &LimitError{fmt.Sprintf("it has more than %d entries", r.Entries)}
}

// report checks the name of an entry, and passes the entry to the caller.
func (r *reader) report(e *Entry) error {
	if e.Path = path.Clean(e.RawName); e.Path == "." || path.IsAbs(e.Path) || strings.HasPrefix(e.Path+"/", "../") {
		e.Type, e.Path = Outside, ""
	}
	if e.archive = r; !r.yield(e, nil) {
		return errStopped
	}
	return nil
}

func (r *reader) readTar(decompressed io.Reader) error {
	archive := tar.NewReader(&cappedReader{decompressed, r.Total, tooLarge("it unpacks to", r.Total)})
	for n := 0; ; n++ {
		h, err := archive.Next()
		switch {
		case err == io.EOF:
			return nil
		case err != nil && !errors.Is(err, tar.ErrInsecurePath):
			return err
		case n >= r.Entries:
			return r.tooMany()
		}
		e := &Entry{Type: Special, RawName: h.Name, Mode: fs.FileMode(h.Mode).Perm(), Size: max(h.Size, 0), content: archive}
		switch h.Typeflag {
		case tar.TypeDir, tar.TypeXGlobalHeader:
			continue
		case tar.TypeReg, tar.TypeGNUSparse, tar.TypeCont:
			e.Type = File
		case tar.TypeSymlink:
			e.Type, e.Target, e.Size = Symlink, h.Linkname, 0
		case tar.TypeLink:
			e.Type, e.Target, e.Size = HardLink, h.Linkname, 0
		}
		if err := r.report(e); err != nil {
			return err
		}
	}
}

func (r *reader) readZip(data []byte) error {
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	switch {
	case err != nil && !errors.Is(err, zip.ErrInsecurePath):
		return errFormat
	case len(archive.File) > r.Entries:
		return r.tooMany()
	}
	for _, f := range archive.File {
		if err := r.readZipped(f); err != nil {
			return err
		}
	}
	return nil
}

func (r *reader) readZipped(f *zip.File) error {
	mode := f.Mode()
	e := &Entry{Type: Special, RawName: f.Name, Mode: mode.Perm(), content: strings.NewReader("")}
	switch {
	case mode.IsDir():
		return nil
	case !mode.IsRegular() && mode.Type() != fs.ModeSymlink:
		return r.report(e)
	}
	content, err := f.Open()
	if err != nil {
		return err
	}
	defer content.Close()
	if mode.IsRegular() {
		e.Type, e.Size, e.content = File, int64(min(f.UncompressedSize64, math.MaxInt64)), content
		return r.report(e)
	}
	target, err := io.ReadAll(io.LimitReader(content, maxZippedLink+1))
	if err != nil {
		return err
	}
	if e.Type = Symlink; len(target) <= maxZippedLink {
		e.Target = string(target)
	}
	return r.report(e)
}

// cappedReader fails with err when more than left bytes have been read. The end of [io.LimitReader] would look like the end of
// the archive if it fell between two entries.
type cappedReader struct {
	r    io.Reader
	left int64
	err  error
}

func (c *cappedReader) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	if c.left -= int64(n); c.left < 0 {
		return 0, c.err
	}
	return n, err
}
