package arm

import (
	"context"

	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// Preview implements [recipe.Driver].
func (d *Driver) Preview(ctx context.Context, run recipe.Run) (recipe.Preview, error) {
	def := run.Definition
	request, err := d.request(ctx, run, newValueGuard(run))
	if err != nil {
		return recipe.Preview{}, err
	}

	request.Batch = run.Batch()
	deployed, err := d.engine(run).Estimate(ctx, request)
	if deployed == nil {
		return recipe.Preview{}, deploymentError(nil, err, def)
	}
	preview, complete, err := recipe.PreviewOf(run, &deployed.Result, err)
	if err != nil {
		return recipe.Preview{}, deploymentError(deployed, err, def)
	}
	if complete == nil {
		if len(def.Outputs) > 0 {
			preview.Names = new(def.MappedNames())
		} else if names, err := d.ResultNames(ctx, def); err == nil {
			preview.Names = &names
		}
		return preview, nil
	}
	outputs := outputValues(deployed)
	if at := imageOutput(run, outputs); at >= 0 {
		image := change.Unpredictable(change.NoPreview, "only the run builds the image")
		image.Address = outputs[at].Name
		preview.Changes = append(preview.Changes, image)
		return preview, nil
	}
	result, err := recipe.ResultFromOutputs(outputs, def)
	preview.Result = &result
	return preview, err
}

// PreviewDelete implements [recipe.Driver].
func (d *Driver) PreviewDelete(ctx context.Context, q recipe.Deletion) ([]change.Change, error) {
	return q.Preview(ctx, d.o.Resolver)
}
