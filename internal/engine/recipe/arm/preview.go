package arm

import (
	"context"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// Preview implements [recipe.Driver].
func (d *Driver) Preview(ctx context.Context, run recipe.Run) (recipe.Preview, error) {
	def := run.Definition
	request, err := d.request(ctx, run)
	if err != nil {
		return recipe.Preview{}, err
	}

	request.Batch = run.Batch()
	deployed, err := d.engine(run).Estimate(ctx, request)
	if deployed == nil {
		return recipe.Preview{}, deploymentError(nil, err, def)
	}
	preview, complete, err := previewOf(run, &deployed.Result, err)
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

// Simulate predicts the changes of the request with which a driver executes a run. Without an error, the result is nil if
// only the run can tell all of it.
func Simulate(ctx context.Context, run recipe.Run, a *applier.Applier, q applier.Request) (recipe.Preview, *applier.Result, error) {
	q.Batch = run.Batch()
	estimate, err := a.Preview(ctx, q)
	return previewOf(run, estimate, err)
}

// previewOf turns the outcome of an estimate into that of [Simulate].
func previewOf(run recipe.Run, deployed *applier.Result, err error) (recipe.Preview, *applier.Result, error) {
	switch {
	case err == nil:
		return recipe.Preview{Changes: changesOf(deployed.Journal, deployed.Changes, change.None), Keep: deployed.Kept}, deployed, nil
	case deployed == nil || !deployed.Inconclusive:
		return recipe.Preview{}, deployed, err
	}
	outputs := deployed.Journal
	if !applier.IsOutputsError(err) { // The part that was not simulated may still produce the previous outputs.
		outputs = slices.Concat(outputs, run.Previous)
	}
	rest := change.Unpredictable(change.UnknownValue, "only the run can evaluate the whole template: "+err.Error())
	return recipe.Preview{Changes: append(changesOf(outputs, deployed.Changes, change.Unknown), rest), Keep: deployed.Kept}, nil, nil
}

// changesOf returns a change for each managed output, and then the deletions of other objects. An output for which the engine has
// found none gets the action unwritten.
func changesOf(outputs []core.Output, found []change.Change, unwritten change.Action) (all []change.Change) {
	written, seen := map[string]change.Change{}, map[string]bool{}
	var others []change.Change
	for _, c := range found {
		switch {
		case c.Action == change.Ignore, c.Removal && c.Action != change.Delete:
		case c.Address == "":
			others = append(others, c)
		default:
			written[c.ID.Key()] = c
		}
	}
	for _, o := range outputs {
		c, ok := written[o.ID.Key()]
		if !ok {
			c.Set(unwritten, 0, "")
		}
		if c.ID, c.Address = o.ID, o.LocalID; o.Managed && !seen[o.ID.Key()] {
			all, seen[o.ID.Key()] = append(all, c), true
		}
	}
	return append(all, others...)
}
