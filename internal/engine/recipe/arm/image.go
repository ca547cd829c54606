package arm

import (
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/imagebuild"
	lang "github.com/radial-project/radial/internal/engine/template"
)

// scriptVariable is the variable that holds the build script of an image recipe.
const scriptVariable = "radiusContainerImagesBuildScript"

// result converts a template's outputs to a result, and builds the image that they ask for, if any.
func (d *Driver) result(ctx context.Context, t *lang.Template, run recipe.Run, outputs []recipe.OutputValue) (recipe.Result, error) {
	def := run.Definition
	at := imageOutput(run, outputs)
	if at < 0 {
		return recipe.ResultFromOutputs(outputs, def)
	}
	res, err := recipe.ResultFromOutputs(slices.Concat(outputs[:at], outputs[at+1:]), def)
	if err != nil {
		return res, err
	}
	script := t.ConstantString(scriptVariable)
	if strings.TrimSpace(script) == "" {
		return res, core.Errorf(core.CodeRecipeInvalid,
			"recipe %q (%s) returns %s but has no build script: set the variable %s to a constant string, not an expression",
			def.Name, def.Path, imagebuild.Output, scriptVariable).WithTarget("variables." + scriptVariable)
	}
	reference, err := d.o.Images.Build(ctx, run, script, outputs[at].Value)
	switch {
	case ctx.Err() != nil:
		return res, ctx.Err()
	case err != nil:
		return res, core.Errorf(core.CodeOf(err), "%w (%s)", err, def.Origin())
	}
	res.Values[imagebuild.ReferenceField] = reference
	return res, nil
}

// imageOutput returns the index of the output that asks for an image, or -1.
func imageOutput(run recipe.Run, outputs []recipe.OutputValue) int {
	at := slices.IndexFunc(outputs, func(o recipe.OutputValue) bool { return strings.EqualFold(o.Name, imagebuild.Output) })
	if at < 0 || outputs[at].Value == nil || !recipe.BuildsImage(run.Owner.Type()) {
		return -1
	}
	return at
}
