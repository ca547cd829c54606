package preview

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/registration"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/provisioning/provision"
	"github.com/radial-project/radial/internal/controlplane/provisioning/refresh"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/core/plancheck"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// Outcome is the predicted end of one operation in a [Draft].
type Outcome struct {
	// Row is the resource as the operation leaves it.
	Row Row
	// Refused is as in the forecast.
	Refused bool
	RefreshPreview
}

// Refresh starts the refresh that the draft's changes cause for a resource, and reports whether there is or may be one.
func (d *Draft) Refresh(ctx context.Context, id core.ID) (bool, error) {
	row, err := d.load(ctx, id)
	if err != nil || row.Deleted || row.Unknown {
		return false, err
	}
	refreshes := refresh.New(d.controller)
	r, err := refreshes.LoadCandidate(ctx, id)
	if state := row.Resource.State; !state.Terminal() && state != core.StateDeleting { // It is refreshed after its operation.
		r, err = d.Provider().Open(ctx, row.Resource)
	}
	if r == nil || err != nil {
		return false, nil // A resource that cannot be opened is not refreshed.
	}

	_, written := d.rows.row(id)
	doubtful := d.doubtAbout(ctx, row) != ""
	affected := func() bool { return written || d.changesInputsOf(ctx, r) }
	if doubtful || (!r.State.Terminal() && affected()) {
		row.Pending, row.Kind, row.Unknown = core.VerbPut, core.KindRefresh, true
		d.rows.put(row)
		return true, nil
	}
	if _, err := refreshes.Refresh(ctx, id); core.IsCode(err, core.CodeUnavailable) || ctx.Err() != nil {
		return false, cmp.Or(err, ctx.Err()) // Any other error says why the resource is not refreshed.
	}

	// A refresh that is due without the draft has a plan of its own. A revocation follows from no input.
	row, _ = d.rows.row(id)
	revokes := row.Kind == core.KindRevoke || row.Kind == core.KindRevokeOnly
	return row.Pending != "" && (revokes || affected()), nil
}

// changesInputsOf reports whether the recipe of a resource has other inputs in the draft than in the store, or may have.
func (d *Draft) changesInputsOf(ctx context.Context, r *resource.Opened) bool {
	inputsIn := func(c *provision.Controller) *resource.Inputs {
		inputs, _, _ := c.InputsWith(ctx, r, registration.New(c.Provider()).OpenFor(r.ID)) // They are nil if the recipe cannot run.
		return inputs
	}
	stored := d.controller.ForDraft(&draftStore{reader: d.rows.reader, rows: map[string]Row{}})
	return !reflect.DeepEqual(inputsIn(stored), inputsIn(d.controller)) || ctx.Err() != nil
}

// Run predicts the pending operation of a resource, and then those of the resources that its recipe writes or deletes. The
// secrets of the resources are added to the redaction set of ctx, with which the caller must redact the outcomes.
func (d *Draft) Run(ctx context.Context, id core.ID) ([]Outcome, error) {
	return d.run(ctx, d.Provider().CanonicalID(id), 0)
}

func (d *Draft) run(ctx context.Context, id core.ID, depth int) ([]Outcome, error) {
	row, _ := d.rows.row(id)
	if row.Pending == "" {
		return nil, nil
	}
	v, err := d.predictRow(ctx, row, depth)
	if err != nil {
		return nil, err
	}
	d.rows.put(v.out.Row)
	children, err := d.runChildren(ctx, &v.job, &v.children, v.out.Changes, depth)
	if err == nil && !row.Deleted && !v.out.Row.Unknown {
		err = v.followChildren(ctx, row, children, depth)
		d.rows.put(v.out.Row)
	}
	return append([]Outcome{v.out}, children...), err
}

// predictRow predicts the pending operation of a row, without those of its children. It changes nothing in the draft.
func (d *Draft) predictRow(ctx context.Context, row Row, depth int) (*draftRun, error) {
	v := &draftRun{Draft: d, job: worker.Job{PlanCheck: plancheck.None}, out: Outcome{Row: row}}
	v.job.Resource, v.job.Operation = row.Resource, core.Operation{Verb: row.Pending, Kind: row.Kind, Created: d.Provider().Now()}
	err := v.predict(ctx, depth)
	if core.IsCode(err, core.CodeUnavailable) || ctx.Err() != nil {
		return nil, cmp.Or(err, ctx.Err())
	}
	out := &v.out
	if err != nil {
		out.Row.Unknown, out.Changes = true, nil
		if !errors.Is(err, errNoPreviews) {
			out.Changes = []change.Change{change.Unpredictable(change.NoPreview, err.Error())}
		}
	}
	out.Row.Pending, out.Row.Resource.State = "", core.StateSucceeded

	data, err := abandonment.Of(row.Resource)
	if err != nil {
		return nil, err
	}
	if len(data.Switches()) > 0 {
		stored, _, _ := d.rows.reader.Get(ctx, row.Resource.ID) // A new resource has none, and the caller watches for outages.
		out.Abandons = append(out.Abandons, data.MadeBy(stored, row.Resource)...)
	}
	return v, nil
}

// errNoPreviews is the error for [provision.Recipes] other than a [recipe.Engine], whose outputs nothing can predict.
var errNoPreviews = errors.New("recipes cannot be previewed")

// draftRun is the prediction of one operation.
type draftRun struct {
	*Draft
	job      worker.Job
	out      Outcome
	children childWrites
}

// predict predicts the outcome of the operation. Its steps mirror those of [provision.Controller.Run].
func (v *draftRun) predict(ctx context.Context, depth int) (err error) {
	c, row := v.controller, v.out.Row
	engine, ok := c.Recipes().(previewer)
	if v.job.Outputs, err = v.rows.Outputs(ctx, row.Resource.ID); err != nil {
		return err
	}
	var r *resource.Opened
	var stale provision.StalePolicy
	if !row.Deleted {
		if r, err = c.Provider().Open(ctx, row.Resource); err != nil {
			return err
		}
		if stale, err = c.StalePolicyOf(ctx, &v.job); err != nil {
			return err
		}
	}
	switch {
	case r == nil && !slices.ContainsFunc(v.job.Outputs, resource.IsManaged):
		return v.clearResults(ctx)
	case !ok:
		return errNoPreviews
	case r == nil:
		return v.predictDeletion(ctx, engine, stale)
	case depth >= resource.MaxRecipeDepth:
		return fmt.Errorf("recipes are nested more than %d levels deep", resource.MaxRecipeDepth)
	}
	doubt := v.doubtAbout(ctx, row)
	if row.Unknown || doubt != "" && !c.Provider().DriverOf(r.ID).ConnectionData {
		return errors.New(cmp.Or(doubt, "an operation on it is in progress"))
	}
	if err := v.predictRecipe(ctx, engine, r, stale); err != nil {
		if provision.SkipReason(&v.job, r.Plaintext, err) != "" {
			return v.clearResults(ctx)
		}
		v.out.Conflict = doubt == "" && core.AsError(err).HasInfo(extension.InfoFieldConflict)
		v.out.Refused = doubt == "" && isRefusal(*core.AsError(err))
		return errors.New(cmp.Or(doubt, "its recipe cannot be previewed: "+err.Error()))
	}
	if c.Provider().DriverOf(r.ID).ConnectionData {
		v.qualifyConnectionSecret(ctx, doubt)
	}
	return nil
}

// isRefusal reports whether a preview has failed because of what was requested, so that the run would fail too.
func isRefusal(e core.Error) bool {
	refusals := []core.Code{core.CodeInvalidTemplate, core.CodeRecipeInvalid, core.CodeForbidden}
	return slices.Contains(refusals, e.Code) || slices.ContainsFunc(e.Details, isRefusal)
}

// qualifyConnectionSecret corrects the changes of a driver that gets connection data. Its objects are known, except for the Secret
// with that data, whose name is a keyed hash of it.
func (v *draftRun) qualifyConnectionSecret(ctx context.Context, doubt string) {
	stored, _, _ := v.rows.reader.Get(ctx, v.job.Resource.ID) // A new resource gets another key when it is written.
	unnamed := doubt != "" || stored.Secrets[resource.HashKeySecret] == nil ||
		slices.ContainsFunc(v.out.Row.Uses, func(id core.ID) bool { used, _ := v.Row(id); return used.Estimated })
	for i := range v.out.Changes {
		switch c := &v.out.Changes[i]; {
		case !strings.EqualFold(c.ID.Type(), "core/Secret"):
		case c.Action == change.Create && unnamed:
			c.ID, c.Reason, c.Detail = core.ID{}, change.UnknownValue, "a Secret whose name may depend on generated values"
		case c.Action == change.Delete && doubt != "":
			c.Set(change.Unknown, change.UnknownValue, c.Detail)
		}
	}
	if doubt != "" {
		v.out.Changes = append(v.out.Changes, change.Unpredictable(change.UnknownValue, doubt))
	}
}

// doubtAbout says which input of a resource's recipe is not known in the draft, or returns "".
func (d *Draft) doubtAbout(ctx context.Context, row Row) string {
	r := row.Resource
	for _, id := range append([]core.ID{r.Environment, r.Application}, row.Uses...) {
		if used, _ := d.Row(id); used.Unknown {
			return fmt.Sprintf("it depends on values of %s that are only known during deployment", id.Name())
		}
	}
	if r.Environment.IsZero() {
		return ""
	}
	environment, _ := d.load(ctx, r.Environment) // The run reports an unreadable environment.
	for _, id := range environment.Uses {
		// Drivers read the settings of an environment from the store, not from the draft.
		if used, _ := d.Row(id); used.Unknown || !recipe.IsPack(id.Type()) && d.Differs(ctx, id) {
			return "the deployment changes the recipes or the settings of its environment in a way that cannot be previewed"
		}
	}
	return ""
}

// predictRecipe previews the run of a resource's recipe, and stores the predicted result in the outcome's row.
func (v *draftRun) predictRecipe(ctx context.Context, engine previewer, r *resource.Opened, stale provision.StalePolicy) error {
	c, status, row := v.controller, r.Decoded, &v.out.Row
	req, err := c.BuildRequest(ctx, &v.job, r.Type, r.Plaintext, &status)
	if err != nil {
		return err
	}
	req.Retention = stale.Reason
	preview, err := provision.RunUnlessIntact(ctx, c, &v.job, v.readOnly(req), &status,
		func(req recipe.Request) (recipe.Preview, error) { return engine.Preview(ctx, req) })
	if v.out.Unchanged = errors.Is(err, recipe.ErrUnchanged); v.out.Unchanged {
		row.Resource.Status, err = status.Encode()
		return err
	}
	if v.out.Digest = preview.Digest; err != nil {
		return err
	}
	v.out.RefreshPreview = summarize(c.Provider(), r, preview)
	if v.out.Withdrawn, err = v.withdrawnByRun(ctx, r.Resource, preview); err != nil {
		return err
	}
	v.out.noteReturn(ctx, c, r)

	if created := abandonment.Created(preview.Changes); len(created) > 0 { // A later write to the draft may connect to them.
		status.Data = abandonment.Next(status.Data, abandonment.RunPreviewed{Stores: created})
		if row.Resource.Status, err = status.Encode(); err != nil {
			return err
		}
	}

	row.Estimated = slices.ContainsFunc(preview.Changes, func(c change.Change) bool { return c.Action == change.Create })
	if row.Unknown = preview.Result == nil; row.Unknown {
		return nil
	}
	result := *preview.Result
	if status.Recipe != nil {
		result.Definition = *status.Recipe
	}
	result.AzureResources, result.Scopes = status.AzureResources, status.Scopes // A plan does not list them.
	return c.StoreResult(ctx, &row.Resource, r.Type, &status, result)
}

// predictDeletion predicts what happens to the outputs of a resource that is deleted, or no longer has a recipe.
func (v *draftRun) predictDeletion(ctx context.Context, engine previewer, stale provision.StalePolicy) error {
	c, r := v.controller, v.job.Resource
	status, err := resource.ReadStatus(r)
	if err != nil {
		return err
	}
	props, err := jsonvalue.Decode(r.Properties)
	if err != nil {
		return err
	}
	hidden, _ := c.Provider().TakeStrings(r.ID, props) // A deletion goes on without the values that cannot be opened.
	redact.From(ctx).Track(hidden)
	hidden.Reveal(props)

	req, err := c.BaseRequest(ctx, &v.job, props, status, true)
	if err == nil && !v.out.Row.Deleted {
		req.Retention, req.Cause = stale.Reason, deletion.Removed
		_, req.Keep, err = c.ListedOutputs(props)
	}
	if err != nil {
		return err
	}
	changes, err := engine.PreviewDelete(ctx, v.readOnly(req))
	if err != nil {
		return fmt.Errorf("the deletion of its objects cannot be previewed: %w", err)
	}
	v.out.Changes = slices.DeleteFunc(changes, func(c change.Change) bool {
		return stale.Reason != "" && slices.Contains(status.RetainedOutputs, c.ID.String())
	})
	return v.clearResults(ctx)
}

// clearResults removes what an earlier recipe has returned from a resource that now has none, and notes what workloads lose.
func (v *draftRun) clearResults(ctx context.Context) error {
	r := &v.out.Row.Resource
	status, err := resource.ReadStatus(*r)
	if err != nil || v.out.Row.Deleted {
		return err
	}

	if !status.Existing {
		r.Secrets = nil
		if r.Status, err = (resource.Status{Authorship: status.Authorship, Data: status.Data}).Encode(); err != nil {
			return err
		}
	}

	v.out.Withdrawn, err = v.withdrawn(ctx, *r, resultNamesOf(*r))
	return err
}

// readOnly returns a request without the means to write that a job has.
func (v *draftRun) readOnly(req recipe.Request) recipe.Request {
	req.Record, req.Progress, req.State = nil, nil, v.controller.StateOf(req.Resource.ID, nil)
	return v.children.record(req)
}
