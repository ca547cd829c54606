package typeindex

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/platform/unpack"
)

const (
	indexName   = "index.json"
	archiveName = "types.tgz"
	// maxUnpacked limits the files of an archive that are held in memory, and maxScanned all its content, which may
	// include the extension's programs.
	maxUnpacked = 128 << 20
	maxScanned  = 1 << 30
)

// OpenArchive reads the result of [Archive] or of [Package].
func OpenArchive(tgz []byte) (*Extension, error) {
	files, err := readFiles(tgz)
	if inner, ok := files[archiveName]; ok && err == nil {
		files, err = readFiles(inner)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the archive of types: %w", err)
	}
	return open(func(name string) ([]byte, error) {
		if text, ok := files[name]; ok {
			return text, nil
		}
		return nil, fmt.Errorf("the archive of types has no file %s", name)
	}, indexName)
}

// Archive checks an index and packs it with the files that it refers to. The result is the layer of types of an
// extension in a registry, and is the same for the same input.
func Archive(fsys fs.FS, name string) ([]byte, error) {
	x, err := readIndex(readerBeside(fsys, name), path.Base(name))
	if err != nil {
		return nil, err
	}
	for name, p := range x.Resources {
		if _, err := x.resource(name, p); err != nil {
			return nil, err
		}
	}
	for _, p := range append(x.NamespaceFunctions, x.Settings.Config, x.Fallback) {
		if p.Ref == "" {
			continue
		}
		if _, _, err := x.follow(p); err != nil {
			return nil, err
		}
	}
	files := map[string][]byte{}
	for name, file := range x.files {
		files[name] = file.text
	}
	if files[indexName], err = fs.ReadFile(fsys, name); err != nil {
		return nil, err
	}
	return Pack(files)
}

// Package wraps the result of [Archive] as the file of a local extension.
func Package(archive []byte) ([]byte, error) { return Pack(map[string][]byte{archiveName: archive}) }

// Pack returns a compressed tar archive of files, which is the same for the same input.
func Pack(files map[string][]byte) ([]byte, error) {
	var out bytes.Buffer
	compressor := gzip.NewWriter(&out)
	w := tar.NewWriter(compressor)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := w.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(files[name]))}); err != nil {
			return nil, err
		}
		if _, err := w.Write(files[name]); err != nil {
			return nil, err
		}
	}
	err := errors.Join(w.Close(), compressor.Close())
	return out.Bytes(), err
}

// readFiles returns the JSON files of an archive. It stops at an inner archive of types, which it returns too.
func readFiles(tgz []byte) (map[string][]byte, error) {
	files, left := map[string][]byte{}, int64(maxUnpacked)
	for e, err := range unpack.TarGz(bytes.NewReader(tgz), unpack.UpTo(maxScanned)) {
		if err != nil {
			return nil, err
		}
		if e.Type != unpack.File || e.Path != archiveName && !strings.HasSuffix(e.Path, ".json") {
			continue
		}
		if left -= int64(len(e.Path)); e.Size > left {
			return nil, fmt.Errorf("it unpacks to more than %d MiB", maxUnpacked>>20)
		}
		left -= e.Size
		if files[e.Path], err = e.ReadAll(); err != nil || e.Path == archiveName {
			return files, err
		}
	}
	return files, nil
}
