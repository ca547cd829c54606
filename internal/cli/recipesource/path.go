// Package recipesource turns local and bundled templates into the paths from which the server reads them.
package recipesource

import (
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/engine/recipe/helm"
	"github.com/radial-project/radial/internal/engine/recipe/helm/source"
	"github.com/radial-project/radial/internal/engine/recipe/terraform"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/module"
)

// RegisteredPath returns the template path to register. It checks the address of a Terraform module, and converts the
// local path of a module or a chart to a file:// URL.
func RegisteredPath(kind, path string) (string, error) {
	if strings.EqualFold(kind, helm.Kind) && IsLocalPath(path) {
		if !source.IsChart(path) {
			return "", exit.Usagef("%s is not a Helm chart: name a .tgz file, or the directory that contains Chart.yaml", path)
		}
		return fileURL(path)
	}
	if !strings.EqualFold(kind, terraform.Kind) {
		return path, nil
	}
	if !IsLocalPath(path) {
		if err := module.CheckAddress(path); err != nil {
			return "", exit.Usagef("cannot use the Terraform module: %v", err)
		}
		return path, nil
	}
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return "", exit.Usagef("%s is not a directory: name the directory that contains the module's .tf files", path)
	}
	return fileURL(path)
}

func fileURL(path string) (string, error) {
	path, err := filepath.Abs(path)
	return (&url.URL{Scheme: "file", Path: path}).String(), err
}

func IsLocalPath(path string) bool { return strings.HasPrefix(path, ".") || filepath.IsAbs(path) }
