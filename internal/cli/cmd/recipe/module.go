package recipe

import (
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/engine/recipe/terraform"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/module"
)

// RegisteredPath returns the template path to register. It checks the address of a Terraform module, and converts a
// directory to a file:// URL.
func RegisteredPath(kind, path string) (string, error) {
	if !strings.EqualFold(kind, terraform.Kind) {
		return path, nil
	}
	if !isLocalPath(path) {
		if err := module.CheckAddress(path); err != nil {
			return "", exit.Usagef("cannot use the Terraform module: %v", err)
		}
		return path, nil
	}
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return "", exit.Usagef("%s is not a directory: name the directory that contains the module's .tf files", path)
	}
	dir, err := filepath.Abs(path)
	return (&url.URL{Scheme: "file", Path: dir}).String(), err
}

func isLocalPath(path string) bool { return strings.HasPrefix(path, ".") || filepath.IsAbs(path) }
