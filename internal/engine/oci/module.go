package oci

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// These limit the files of a module to what the Terraform driver unpacks.
const (
	maxModuleBytes = 32 << 20
	maxModuleFiles = 10000
)

var errModuleSize = fmt.Errorf("it has more than %d files or %d bytes", maxModuleFiles, maxModuleBytes)

// unpublished matches the names that are left out of a published module. They are working files, or commonly
// hold secrets.
var unpublished = []string{
	".git", ".terraform", ".terraformrc", ".tofurc", ".env", ".env.*", ".envrc", ".DS_Store", "cosign.key", "crash.log",
	"*.tfstate", "*.tfstate.*", "*.tfvars", "*.tfvars.json", "*tfplan",
}

func matchesAny(name string, patterns ...string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matched, _ := path.Match(pattern, name)
		return matched
	})
}

func isConfiguration(name string) bool {
	return !strings.HasPrefix(name, ".") && matchesAny(name, "*.tf", "*.tf.json", "*.tofu", "*.tofu.json")
}

// isUnpublished reports whether an entry is left out. A configuration file never is, whatever else its name contains.
func isUnpublished(entry fs.DirEntry) bool {
	return matchesAny(entry.Name(), unpublished...) && (entry.IsDir() || !isConfiguration(entry.Name()))
}

// Unpublished returns the paths in a module's folder that [Publisher.PublishModule] leaves out, other than the working
// folders of git and Terraform.
func Unpublished(module fs.FS) (names []string) {
	_ = fs.WalkDir(module, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." || !isUnpublished(entry) {
			return nil
		}
		if !matchesAny(entry.Name(), ".git", ".terraform", ".DS_Store") {
			names = append(names, name)
		}
		if entry.IsDir() {
			return fs.SkipDir
		}
		return nil
	})
	return names
}

// fileMode returns the mode with which a file is packed. It preserves only whether it is executable.
func fileMode(m fs.FileMode) fs.FileMode {
	if m&0o111 != 0 {
		return 0o755
	}
	return 0o644
}

// pack returns a module as a zip archive. It records no times, so the same files give the same archive.
func pack(module fs.FS) ([]byte, error) {
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	files, size, isModule := 0, int64(0), false
	err := fs.WalkDir(module, ".", func(name string, entry fs.DirEntry, err error) error {
		skip := err == nil && name != "." && isUnpublished(entry)
		switch {
		case err != nil:
			return err
		case skip && entry.IsDir():
			return fs.SkipDir
		case skip || entry.IsDir():
			return nil
		case !entry.Type().IsRegular():
			return fmt.Errorf("%s is a link or a special file: replace it with a copy", name)
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		if files, size = files+1, size+info.Size(); files > maxModuleFiles || size > maxModuleBytes {
			return errModuleSize
		}
		isModule = isModule || isConfiguration(entry.Name())
		return packFile(w, module, name, info.Mode())
	})
	if err == nil && !isModule {
		err = errors.New("it has no .tf or .tofu file")
	}
	if err == nil {
		err = w.Close()
	}
	return archive.Bytes(), err
}

func packFile(w *zip.Writer, module fs.FS, name string, mode fs.FileMode) error {
	data, err := fs.ReadFile(module, name)
	if err != nil {
		return err
	}
	header := &zip.FileHeader{Name: name, Method: zip.Deflate}
	header.SetMode(fileMode(mode))
	file, err := w.CreateHeader(header)
	if err == nil {
		_, err = file.Write(data)
	}
	return err
}
