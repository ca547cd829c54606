package source

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"

	"github.com/radial-project/radial/internal/platform/unpack"
	"github.com/radial-project/radial/internal/text/document"
)

const (
	metadataFile = "Chart.yaml"
	maxMetadata  = 256 << 10
	// These limit the folder of a chart. The depth also ends a cycle of links.
	maxFolderBytes = 64 << 20
	maxFiles       = 10000
	maxDepth       = 32
)

var errTooLarge = fmt.Errorf("it has more than %d bytes", MaxArchive)

// Read returns the archive of the chart in a folder or a file.
func Read(name string) ([]byte, error) {
	info, err := os.Stat(name)
	switch {
	case err != nil:
		return nil, err
	case info.IsDir():
		return Pack(os.DirFS(name))
	case !info.Mode().IsRegular():
		return nil, errors.New("it is neither a folder nor an archive")
	}
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return readArchive(file)
}

func readArchive(r io.Reader) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, MaxArchive+1))
	if len(data) > MaxArchive {
		return nil, errTooLarge
	}
	return data, err
}

// Pack returns the folder of a chart as an archive, without the files that its .helmignore lists. It follows links, as Helm does, and
// records no times, so the same files give the same archive.
func Pack(folder fs.FS) ([]byte, error) {
	text, err := fs.ReadFile(folder, metadataFile)
	if err != nil {
		return nil, fmt.Errorf("it has no %s", metadataFile)
	}
	var metadata struct {
		Name string `json:"name"`
	}
	if new(document.KubernetesYAML).Unmarshal(text, &metadata) != nil || !fs.ValidPath(metadata.Name) || strings.Contains(metadata.Name, "/") {
		metadata.Name = "chart" // Helm reports the error.
	}
	ignore, _ := fs.ReadFile(folder, ".helmignore") // Most charts have none.
	var archive bytes.Buffer
	compressed, _ := gzip.NewWriterLevel(&archive, gzip.BestSpeed) // The level is valid.
	p := packer{folder: folder, name: metadata.Name, out: tar.NewWriter(compressed)}
	if p.ignored, err = parseIgnore(string(ignore)); err != nil {
		return nil, err
	}
	if err := cmp.Or(p.addFolder("."), p.out.Close(), compressed.Close()); err != nil {
		return nil, err
	}
	return readArchive(&archive)
}

type packer struct {
	folder  fs.FS
	name    string
	ignored ignoreRules
	out     *tar.Writer
	files   int
	bytes   int64
}

func (p *packer) addFolder(dir string) error {
	entries, err := fs.ReadDir(p.folder, dir)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		name := path.Join(dir, entry.Name())
		info, err := fs.Stat(p.folder, name)
		if entry.Name() == ".git" || p.ignored.match(name, err == nil && info.IsDir()) {
			continue
		}
		if err != nil {
			return err
		}
		if p.files++; !info.IsDir() {
			p.bytes += info.Size()
		}
		switch {
		case p.files > maxFiles || p.bytes > maxFolderBytes || strings.Count(name, "/") > maxDepth:
			err = fmt.Errorf("it has more than %d files, %d bytes or %d levels of folders", maxFiles, maxFolderBytes, maxDepth)
		case info.IsDir():
			err = p.addFolder(name)
		case info.Mode().IsRegular():
			err = p.addFile(name)
		default:
			err = fmt.Errorf("%s is a special file: remove it, or list it in .helmignore", name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (p *packer) addFile(name string) error {
	data, err := fs.ReadFile(p.folder, name)
	if err == nil {
		err = p.out.WriteHeader(&tar.Header{Name: p.name + "/" + name, Mode: 0o644, Size: int64(len(data))})
	}
	if err == nil {
		_, err = p.out.Write(data)
	}
	return err
}

// Metadata returns the Chart.yaml of an archive as JSON.
func Metadata(archive []byte) (json.RawMessage, error) {
	limits := unpack.UpTo(2 * maxFolderBytes)
	limits.File = maxMetadata
	for e, err := range unpack.TarGz(bytes.NewReader(archive), limits) {
		if err != nil {
			return nil, err
		}
		if _, name, _ := strings.Cut(e.RawName, "/"); name == metadataFile { // Helm drops the first name, even if it is a dot.
			text, err := e.ReadAll()
			if err != nil {
				return nil, err
			}
			return new(document.KubernetesYAML).ToJSON(text)
		}
	}
	return nil, fmt.Errorf("it has no %s", metadataFile)
}
