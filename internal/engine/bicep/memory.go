package bicep

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep/typeindex"
)

// MemoryHost is a Host whose files are in memory.
type MemoryHost struct {
	// Files holds the content of files by relative, slash-separated path, and ARM templates by registry reference.
	Files map[string]string
	// Extensions holds extensions by name or reference.
	Extensions map[string]*typeindex.Extension
	Env        map[string]string
	// Settings applies to all files.
	Settings Config
}

// Resolve joins a relative path to the directory of from, and refuses one that leaves the root.
func (h *MemoryHost) Resolve(from, reference string) (string, error) {
	if strings.Contains(reference, ":") {
		return reference, nil
	}
	resolved := path.Join(path.Dir(from), reference)
	if !fs.ValidPath(resolved) {
		return "", fmt.Errorf("%q is outside the project's root", reference)
	}
	return resolved, nil
}

// ReadFile returns an entry of Files.
func (h *MemoryHost) ReadFile(name string) ([]byte, error) {
	content, ok := h.Files[name]
	if !ok {
		return nil, fmt.Errorf("cannot read %q: %w", name, fs.ErrNotExist)
	}
	return []byte(content), nil
}

// ReadDir returns the names of the entries of Files that are directly in a directory.
func (h *MemoryHost) ReadDir(dir string) ([]string, error) {
	var names []string
	for name := range h.Files {
		if path.Dir(name) == dir {
			names = append(names, path.Base(name))
		}
	}
	if names == nil {
		return nil, fmt.Errorf("cannot read the directory %q: %w", dir, fs.ErrNotExist)
	}
	slices.Sort(names)
	return names, nil
}

// Config returns Settings.
func (h *MemoryHost) Config(string) (*Config, error) { return &h.Settings, nil }

// Extension returns an entry of Extensions.
func (h *MemoryHost) Extension(_, spec string) (*typeindex.Extension, error) {
	return h.Extensions[spec], nil
}

// LookupEnv returns an entry of Env.
func (h *MemoryHost) LookupEnv(name string) (string, bool) {
	value, ok := h.Env[name]
	return value, ok
}
