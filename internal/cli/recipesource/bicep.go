package recipesource

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/templatefile"
	"github.com/radial-project/radial/internal/engine/bicep/workspace"
	"github.com/radial-project/radial/internal/engine/recipe/helm"
	"github.com/radial-project/radial/internal/engine/recipe/terraform"
)

// localBicepFile returns the .bicep or .bicepparam file that a template path names directly or by a file:// URL.
func localBicepFile(templatePath string) (string, bool) {
	if u, err := url.Parse(templatePath); err == nil && u.Scheme == "file" && u.Host == "" {
		return u.Path, workspace.IsSource(u.Path)
	}
	return templatePath, workspace.IsSource(templatePath) && !strings.Contains(templatePath, ":")
}

// ResolveBicep checks a recipe whose path names a local Bicep file, and sets the path from which the server reads
// it. A .bicepparam file is replaced by the template that it uses, and adds its values to t.Parameters.
func ResolveBicep(ctx context.Context, f *cmdutil.Factory, t *setup.Template) error {
	_, local := localBicepFile(t.Path)
	err := CompileBicep(ctx, f, t)
	if err == nil && local && strings.HasPrefix(t.Path, "file:") {
		fmt.Fprintln(f.Term.Err, "Note: only developer mode reads recipes from files. For another server, use radial recipe publish.")
	}
	return err
}

// CompileBicep is [ResolveBicep] without its note.
func CompileBicep(ctx context.Context, f *cmdutil.Factory, t *setup.Template) error {
	file, ok := localBicepFile(t.Path)
	if !ok {
		return nil
	}
	if strings.EqualFold(t.Kind, terraform.Kind) {
		return exit.Usagef("%s is not a Terraform module: use --template-kind bicep", file)
	}
	if strings.EqualFold(t.Kind, helm.Kind) {
		return exit.Usagef("%s is not a Helm chart: use --template-kind bicep", file)
	}
	o := templatefile.BicepOptions(ctx, f)
	o.WorkDir = "" // The server finds the project's root without it.
	compiled, err := templatefile.CompileBicepWith(ctx, f, file, o)
	if err != nil {
		return err
	}
	if compiled.Template == nil {
		return templatefile.NoTemplateError(file)
	}
	t.Path = strings.TrimPrefix(compiled.PinnedTemplatePath(), "br:")
	if filepath.IsAbs(t.Path) {
		t.Path = (&url.URL{Scheme: "file", Path: t.Path}).String()
	}
	if compiled.Parameters == nil {
		return nil
	}
	inputs := templatefile.NewInputs()
	err = inputs.AddParametersFile(f, file, compiled.Parameters)
	maps.Copy(t.Parameters, inputs.Parameters)
	return err
}
