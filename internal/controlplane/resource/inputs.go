package resource

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"maps"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// Inputs identifies the data that a run takes from other resources.
type Inputs struct {
	// Location is the cluster and namespace of a recipe's outputs. It is empty for a rendered resource, which
	// holds no data and can therefore move.
	Location string `json:"location,omitempty"`
	// Azure is the environment's scope in Azure. A write that asks for a move clears it.
	Azure string `json:"azure,omitempty"`
	// Hashes has one entry for the settings and one for each dependency. They are keyed hashes, because the data
	// contains secrets.
	Hashes map[string]string `json:"hashes"`
}

// These are the keys and key prefixes of [Inputs].Hashes.
const (
	inputSettings   = "settings"
	inputConnection = "connection:"
	inputUse        = "use:"
	inputGrants     = "grants"
)

// settingsReader is implemented by [recipe.Engine]. With other [Recipes], resources are not refreshed.
type settingsReader interface {
	Settings(ctx context.Context, r recipe.Request) (recipe.Settings, error)
}

// dependenciesOf returns the resources that a run reads, by their key in [Inputs].Hashes.
func dependenciesOf(req recipe.Request) map[string]core.Resource {
	all := map[string]core.Resource{}
	for name, r := range req.Connections {
		all[inputConnection+name] = r
	}
	for key, r := range req.Uses {
		all[inputUse+key] = r
	}
	return all
}

// hashInputs returns the inputs of a request.
func (c *Controller) hashInputs(ctx context.Context, kind Kind, req recipe.Request) (*Inputs, error) {
	reader, ok := c.recipes.(settingsReader)
	if !ok || len(req.HashKey) == 0 {
		return nil, core.Errorf(core.CodeInternal, "cannot compare the inputs of %s: write it again", req.Resource.ID)
	}
	settings, err := reader.Settings(ctx, req)
	if cause := errors.Unwrap(err); core.IsCode(cause, core.CodeUnavailable) {
		return nil, cause // A recipe pack that cannot be read now is not missing.
	}
	if err != nil {
		return nil, err
	}
	data := map[string]any{inputSettings: settings.Values}
	for key, r := range dependenciesOf(req) {
		data[key] = r.Properties
	}
	inputs := &Inputs{Location: settings.Location, Azure: recipe.AzureScope(req.Environment), Hashes: map[string]string{}}
	if kind.Renders {
		inputs.Location, inputs.Azure = "", ""
		for name := range req.Connections {
			data[inputConnection+name] = req.ConnectionValues[name]
		}
		if grants := grantInputs(req); grants != nil {
			data[inputGrants] = grants
		}
	}
	for key, v := range data {
		h := hmac.New(sha256.New, req.HashKey)
		if err := json.NewEncoder(h).Encode(v); err != nil {
			return nil, core.Errorf(core.CodeInternal, "cannot encode the inputs of %s", req.Resource.ID)
		}
		inputs.Hashes[key] = hex.EncodeToString(h.Sum(nil)[:16])
	}
	return inputs, nil
}

// checkLocation refuses to move a recipe's outputs, because the data in them would be lost.
func (i *Inputs) checkLocation(next *Inputs) error {
	if i.Location == next.Location {
		return nil
	}
	return core.Errorf(core.CodeConflict, "the recipe's outputs are in %s and would be recreated in %s: write the resource to move them",
		i.Location, next.Location)
}

// recordInputs stores the inputs of a run in status. It fails a refresh that has become unsafe while it was queued, and any run
// that would move resources in Azure unasked.
func (c *Controller) recordInputs(ctx context.Context, job *worker.Job, kind Kind, req *recipe.Request, status *Status) error {
	inputs, err := c.hashInputs(ctx, kind, *req)
	if err == nil {
		if err := c.provider.checkAzureScope(ctx, job.Resource.ID, *status, inputs); err != nil {
			return err
		}
	}
	if job.Operation.Kind == core.KindWrite || status.Inputs == nil {
		if last := status.Inputs; err != nil && last != nil { // The outputs stay where they are, and the checks of moves need to know where.
			inputs = &Inputs{Location: last.Location, Azure: last.Azure}
		}
		status.Inputs, status.Refresh = inputs, nil
		return nil // The run reports invalid settings itself.
	}
	if err == nil {
		err = status.Inputs.checkLocation(inputs)
	}
	if err != nil {
		return err
	}
	changed := !maps.Equal(inputs.Hashes, status.Inputs.Hashes)
	if changed && job.Operation.Kind == core.KindRepair {
		return recipe.ErrOutdated
	}
	if changed && job.Resumed() {
		// An earlier attempt used other inputs. The old hashes cause another refresh, which must not be skipped.
		req.Inputs = nil
		return nil
	}
	status.Inputs = inputs
	return nil
}

// recordFirstInputs stores the inputs of a resource that an earlier release provisioned, so that only later changes
// refresh it. Its namespace may have changed since then, so the outputs decide the location.
func (p *Provider) recordFirstInputs(ctx context.Context, r *candidate) error {
	outputs, err := p.opts.Store.Outputs(ctx, r.ID)
	if err != nil {
		return err
	}
	inputs := r.status.Inputs
	if configured := inputs.Location; configured != "" && r.Owner.IsZero() {
		for _, o := range outputs {
			if !o.Managed || !strings.EqualFold(o.ID.Plane.Type, "kubernetes") || len(o.ID.Scopes) == 0 {
				continue
			}
			if inputs.Location = o.ID.Plane.Name + "/" + o.ID.Scopes[0].Name; inputs.Location == configured {
				break
			}
		}
	}
	return p.commitStatus(ctx, r, nil)
}
