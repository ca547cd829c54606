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
	if kind := localKind(t.Path); kind != "" && (toPublish || namesFolder(*t)) {
		t.Kind = cmp.Or(t.Kind, kind)
		if !recipesource.IsLocalPath(t.Path) {
			t.Path = "./" + t.Path
		}
	}
	t.Kind = cmp.Or(t.Kind, bundledKind(t.Path))
	resolve := recipesource.ResolveBicep
	if t.Kind = cmp.Or(t.Kind, "template"); toPublish {
		resolve = recipesource.CompileBicep
	}
	if err = resolve(ctx, f, t); err == nil {
		t.Path, err = recipesource.RegisteredPath(t.Kind, t.Path)
	}
	return err
}

// bundledKind returns the kind of a bundled module, or "" for any other path.
func bundledKind(path string) string {
	if recipes.IsModule(path) {
		return terraform.Kind
	}
	return ""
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
