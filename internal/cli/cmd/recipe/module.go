package recipe

import (
	"cmp"
	"context"
	"os"
	"strings"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/recipesource"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/engine/recipe/helm"
	"github.com/radial-project/radial/internal/engine/recipe/helm/source"
	"github.com/radial-project/radial/internal/engine/recipe/terraform"
	"github.com/radial-project/radial/recipes"
)

// locateRecipe checks the template that a command line names, and sets its kind and the path from which a server reads it.
func locateRecipe(ctx context.Context, f *cmdutil.Factory, t *setup.Template, toPublish bool) (err error) {
	kind := localKind(t.Path)
	isFolder := kind != "" && (toPublish || namesFolder(*t))
	if isFolder {
		t.Kind = cmp.Or(t.Kind, kind)
	}
	expandShorthand(t, isFolder)

	resolve := recipesource.ResolveBicep
	if t.Kind = cmp.Or(t.Kind, "template"); toPublish {
		resolve = recipesource.CompileBicep
	}
	if err = resolve(ctx, f, t); err == nil {
		t.Path, err = recipesource.RegisteredPath(t.Kind, t.Path)
	}
	return err
}

// expandShorthand adds what a command line may omit: the "./" before a local chart or module, and the kind of a bundled module.
func expandShorthand(t *setup.Template, isFolder bool) {
	if isFolder && !recipesource.IsLocalPath(t.Path) {
		t.Path = "./" + t.Path
	}
	if recipes.IsModule(t.Path) {
		t.Kind = cmp.Or(t.Kind, terraform.Kind)
	}
}

// namesFolder reports whether the path of a template means a local chart or module. With the kind terraform, a path such as
// acme/redis/kubernetes is the address in a registry even if such a folder exists.
func namesFolder(t setup.Template) bool {
	kind := localKind(t.Path)
	if t.Path == "" || kind == "" {
		return false
	}
	return t.Kind == "" || (kind == helm.Kind && strings.EqualFold(t.Kind, kind))
}

// localKind returns the kind of the chart or module at a local path, or "" if there is neither.
func localKind(path string) string {
	if source.IsChart(path) {
		return helm.Kind
	}
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return terraform.Kind
	}
	return ""
}
