package arm

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	lang "github.com/radial-project/radial/internal/engine/template"
)

// loaded is the outcome of fetching a template. A batch also shares a failure, to spare the registry.
type loaded struct {
	template *lang.Template
	digest   string
	err      error
}

// Preview implements [recipe.Previewer].
func (d *Driver) Preview(ctx context.Context, run recipe.Run) (recipe.Preview, error) {
	def := run.Definition
	key := [...]string{run.Context.Environment.ID, def.Path, def.Version} // The credentials depend on the environment.
	source, err := extension.Once(ctx, run.Batch(), key, func() (l loaded, _ error) {
		l.template, l.digest, l.err = d.load(ctx, def)
		return l, nil
	})
	if err != nil || source.err != nil {
		return recipe.Preview{}, cmp.Or(err, source.err)
	}
	request, err := d.request(ctx, source.template, run)
	if err != nil {
		return recipe.Preview{}, err
	}
	options := deploy.EngineOptions{Resolver: RunResolver(d.o.Resolver, run), Parallel: d.o.Parallel, NewGUID: d.o.NewGUID}
	preview, deployed, err := Simulate(ctx, run, options, request)
	if err != nil {
		return recipe.Preview{}, deploymentError(deployed, err, def)
	}
	if preview.Digest = source.digest; deployed == nil {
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

// PreviewDelete implements [recipe.DeletionPreviewer].
func (d *Driver) PreviewDelete(ctx context.Context, q recipe.Deletion) ([]change.Change, error) {
	return PreviewDelete(ctx, d.deletionEngine(q), q)
}

// PreviewDelete predicts the deletion of outputs that the deployment engine has recorded.
func PreviewDelete(ctx context.Context, engine *deploy.Engine, q recipe.Deletion) (changes []change.Change, err error) {
	fates, err := engine.PreviewDelete(ctx, deploy.DeleteRequest{Outputs: q.Outputs, Cause: q.Cause, Keep: q.Keep, Resources: q.Resources})
	for i, fate := range fates {
		c := change.OfVerdict(fate.Verdict)
		if c.ID, c.Address = q.Outputs[i].ID, q.Outputs[i].LocalID; fate.Err != nil {
			c.Set(change.Unknown, change.Refused, fate.Err.Error())
		} else if c.Action == change.None || fate.Keep == deletion.Declared {
			continue
		}
		changes = append(changes, c)
	}
	return changes, err
}

// Simulate predicts the changes of the deployment with which a driver executes a run. Without an error, the result is nil if
// only the run can evaluate the whole template.
func Simulate(ctx context.Context, run recipe.Run, o deploy.EngineOptions, q deploy.Request) (recipe.Preview, *deploy.Result, error) {
	simulation := &deploy.Simulation{Batch: run.Batch()}
	deployed, err := simulation.Deploy(ctx, o, q)
	switch {
	case err == nil:
		return recipe.Preview{Changes: changes(deployed.Journal, simulation.Writes(), change.None), Keep: deployed.Kept}, deployed, nil
	case deployed == nil || !simulation.Inconclusive():
		return recipe.Preview{}, deployed, err
	}
	outputs := deployed.Journal
	if !deploy.IsOutputsError(err) { // The part that was not simulated may still produce the previous outputs.
		outputs = slices.Concat(outputs, run.Previous)
	}
	rest := change.Unpredictable(change.UnknownValue, "only the run can evaluate the whole template: "+err.Error())
	return recipe.Preview{Changes: append(changes(outputs, simulation.Writes(), change.Unknown), rest), Keep: deployed.Kept}, nil, nil
}

// changes returns a change for each output and each deletion. Outputs that were not written get the action unwritten.
func changes(outputs []core.Output, writes map[string]deploy.Write, unwritten change.Action) (all []change.Change) {
	seen := map[string]bool{}
	for _, o := range outputs {
		if !o.Managed || seen[o.ID.Key()] {
			continue
		}
		seen[o.ID.Key()] = true
		c := change.Change{ID: o.ID, Address: o.LocalID, Action: change.None}
		w, written := writes[o.ID.Key()]
		switch {
		case !written:
			c.Set(unwritten, 0, "")
		case w.Unknown:
			c.Set(change.Unknown, change.NoPreview, "some values cannot be compared before the run")
		case w.Before == nil:
			c.Action = change.Create
		case len(w.Paths) > 0:
			c.Action, c.Paths, c.Detail = change.Update, w.Paths, restartWarning(w)
		}
		all = append(all, c.WithConsequences(o.ID, w.Before, w.After)...)
	}
	for _, key := range slices.Sorted(maps.Keys(writes)) {
		if w := writes[key]; w.Before != nil && w.After == nil {
			all = append(all, change.Change{ID: w.ID, Action: change.Delete})
		}
	}
	return all
}

// restartWarning describes what an update does to the pods of a workload.
func restartWarning(w deploy.Write) string {
	field, _, _ := unstructured.NestedFieldNoCopy(w.Before, "spec", "template", "spec")
	pod, _ := field.(map[string]any)
	if pod["containers"] == nil || !slices.ContainsFunc(w.Paths, func(p string) bool { return strings.HasPrefix(p, "spec.template.") }) {
		return ""
	}
	volumes, _ := pod["volumes"].([]any)
	for _, v := range volumes {
		if volume, _ := v.(map[string]any); volume["emptyDir"] != nil {
			return "its pods restart and lose the contents of their emptyDir volumes"
		}
	}
	return "its pods restart"
}
