package flux

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"maps"
	"slices"
	"testing/fstest"

	"github.com/radial-project/radial/internal/platform/unpack"
)

// limits bound what one artifact may cost.
type limits struct {
	// download and unpacked are the sizes of the archive before and after decompression.
	download, unpacked int64
	// held is the memory for all names and contents. A file that is larger than file is skipped.
	held, file int64
	entries    int
}

var defaultLimits = limits{download: 100 << 20, unpacked: 500 << 20, held: 32 << 20, file: 4 << 20, entries: 50_000}

// LimitError reports an artifact that is too large. Downloading it again cannot help.
type LimitError struct{ what string }

func (e *LimitError) Error() string {
	return e.what + ": leave out the files that the template does not need, with spec.ignore of the source or a .sourceignore file"
}

func tooLarge(what string, limit int64) error {
	return &LimitError{fmt.Sprintf("%s more than %d MiB", what, limit>>20)}
}

// Files holds the files of an artifact in memory. It is read-only, and implements [fs.FS].
type Files struct {
	// listed has an empty file for each skipped one, because a template that loops over a folder must not take it for removed.
	listed fstest.MapFS
	// skipped says why an entry of the archive cannot be read.
	skipped map[string]error
	size    int64
}

// Open implements [fs.FS].
func (f *Files) Open(name string) (fs.File, error) {
	if err := f.skipped[name]; err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: err}
	}
	return f.listed.Open(name)
}

// All yields the name and the content of each regular file, in the order of their names. The content must not be changed.
func (f *Files) All() iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		for _, name := range slices.Sorted(maps.Keys(f.listed)) {
			if f.skipped[name] == nil && !yield(name, f.listed[name].Data) {
				return
			}
		}
	}
}

var errNotRegular = errors.New("it is a link or a special file, and only regular files are read from a source")

// readFiles reads a .tar.gz. It leaves out entries whose names lead outside the archive.
func readFiles(archive io.Reader, l limits) (*Files, error) {
	f := &Files{listed: fstest.MapFS{}, skipped: map[string]error{}}
	for e, err := range unpack.TarGz(archive, unpack.Limits{Total: l.unpacked, File: l.file, Entries: l.entries}) {
		if err == nil && fs.ValidPath(e.Path) {
			err = f.add(e, l)
		}
		if _, exceeded := errors.AsType[*unpack.LimitError](err); exceeded {
			return nil, &LimitError{err.Error()}
		} else if err != nil {
			return nil, err
		}
	}
	return f, nil
}

func (f *Files) add(e *unpack.Entry, l limits) error {
	delete(f.skipped, e.Path) // A later entry replaces an earlier one.
	switch f.size += int64(len(e.Path)); {
	case e.Type != unpack.File:
		f.skipped[e.Path] = errNotRegular
	case e.Size > l.file:
		f.skipped[e.Path] = fmt.Errorf("it is larger than %d MiB", l.file>>20)
	default:
		f.size += e.Size
	}
	if f.size > l.held {
		return tooLarge("its files have", l.held)
	}
	if f.skipped[e.Path] != nil {
		f.listed[e.Path] = &fstest.MapFile{}
		return nil
	}
	data, err := e.ReadAll()
	f.listed[e.Path] = &fstest.MapFile{Data: data, Mode: 0o444}
	return err
}
