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
// local path of a template, a module or a chart to a file:// URL.
func RegisteredPath(kind, path string) (string, error) {
	switch {
	case strings.EqualFold(kind, helm.Kind):
		return chartPath(path)
	case strings.EqualFold(kind, terraform.Kind):
		return modulePath(path)
	}
	return armTemplatePath(path)
}

func armTemplatePath(path string) (string, error) {
	switch {
	case IsJSONFile(path):
		return fileURL(path)
	case !IsLocalPath(path):
		return path, nil
	case source.IsChart(path):
		return "", exit.Usagef("%s is a Helm chart: use --template-kind helm", path)
	}
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return "", exit.Usagef("%s is a directory: name a template's file, or use --template-kind terraform for a module", path)
	}
	return fileURL(path)
}

func chartPath(path string) (string, error) {
	if !IsLocalPath(path) {
		return path, nil
	}
	if !source.IsChart(path) {
		return "", exit.Usagef("%s is not a Helm chart: name a .tgz file, or the directory that contains Chart.yaml", path)
	}
	return fileURL(path)
}

func modulePath(path string) (string, error) {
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

// IsJSONFile reports whether a template path names a .json file that exists. Such a path needs no "./" before it.
func IsJSONFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && !info.IsDir() && strings.EqualFold(filepath.Ext(path), ".json")
}
