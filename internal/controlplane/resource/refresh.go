package resource

import (
	"cmp"
	"context"
	"maps"
	"time"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/manifest"
	"github.com/radial-project/radial/internal/controlplane/tenant"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
)

// Refresh is what an idle resource remembers of the operations that the server has started since the last request of a client. The
// history of operations cannot serve for that, because it is pruned.
type Refresh struct {
	// ETag is the resource's entity tag before the refresh. Any later write or deletion outdates the record.
	ETag string `json:"etag"`
	// Depth is the length of the chain of refreshes that ends with this one.
	Depth   int       `json:"depth"`
	Retries int       `json:"retries,omitempty"`
	Started time.Time `json:"started"`
	// Revokes means that the refresh was started to delete roles that the environment no longer allows.
	Revokes bool `json:"revokes,omitempty"`
	// AfterFailure means that the last request of a client had failed. Refreshes then do nothing but revoke roles.
	AfterFailure bool `json:"afterFailure,omitempty"`
}

const (
	// maxRefreshDepth ends a chain of refreshes, which is endless if recipes in a cycle always return new values.
	maxRefreshDepth   = 10
	maxRefreshRetries = 10
	// interruptTimeout is how long a write waits for a canceled refresh to stop.
	interruptTimeout = 20 * time.Second
)

var refreshBackoff = core.Backoff{Initial: 2 * time.Second, Max: 15 * time.Minute}

// lastRefresh returns the record of an idle resource, or nil if a client has written or deleted the resource since.
func lastRefresh(r core.Resource) *Refresh {
	status, err := ReadStatus(r)
	if err != nil || status.Refresh == nil || !store.SameWrite(status.Refresh.ETag, r.ETag) {
		return nil
	}
	return status.Refresh
}

// requestFailed reports whether the last write or deletion by a client has failed, for a resource that is idle.
func requestFailed(r core.Resource) bool {
	if last := lastRefresh(r); last != nil {
		return last.AfterFailure
	}
	return r.State != core.StateSucceeded
}

// Recheck says when [Controller.Refresh] must be called again, other than after a change of the resource itself.
type Recheck struct {
	// Dependencies are the resources whose changes may require a refresh.
	Dependencies []core.ID
	// After is the delay before a failed refresh may be retried, or zero.
	After time.Duration
}

// candidate is a provisioned resource that may need a refresh.
type candidate struct {
	core.Resource
	tv     *manifest.TypeVersion
	props  map[string]any
	status Status
	edges  []core.Edge
}

// Refresh starts an operation that provisions a resource again if its inputs have changed. If several processes call
// it, one starts the operation. The Recheck is valid even with an error, which says why a refresh is not possible.
func (c *Controller) Refresh(ctx context.Context, id core.ID) (recheck Recheck, err error) {
	if _, ok := c.recipes.(settingsReader); !ok {
		return recheck, nil
	}
	ctx, secrets := redact.With(ctx)
	err = store.Retry(ctx, "", id, func() error {
		stored, err := c.loadIdle(ctx, id)
		if stored == nil || err != nil {
			return err
		}
		if revoking, err := c.refreshRoles(ctx, *stored, &recheck); revoking || err != nil {
			return err
		}
		r, err := c.candidateOf(ctx, *stored)
		if r == nil || err != nil {
			return err
		}
		recheck.Dependencies = []core.ID{r.Environment, r.Application}
		for _, e := range r.edges {
			recheck.Dependencies = append(recheck.Dependencies, e.To)
		}
		recheck.After, err = c.refresh(ctx, r)
		return err
	})
	return recheck, secrets.Error(err)
}

// loadCandidate returns nil unless the resource is idle, has a recipe, and its last write succeeded.
func (c *Controller) loadCandidate(ctx context.Context, id core.ID) (*candidate, error) {
	stored, err := c.loadIdle(ctx, id)
	if stored == nil || err != nil {
		return nil, err
	}
	return c.candidateOf(ctx, *stored)
}

// loadIdle returns nil if the resource is missing or has a live operation.
func (c *Controller) loadIdle(ctx context.Context, id core.ID) (*core.Resource, error) {
	stored, live, err := c.provider.opts.Store.Get(ctx, id)
	if core.IsCode(err, core.CodeNotFound) || live != nil {
		return nil, nil
	}
	return &stored, err
}

// candidateOf is [Controller.loadCandidate] for an idle resource that has been read.
func (c *Controller) candidateOf(ctx context.Context, stored core.Resource) (*candidate, error) {
	if stored.State != core.StateSucceeded && requestFailed(stored) {
		return nil, nil
	}
	if stored.Tags[radapp.TagRetained] != "" { // A retained resource stays as its owner left it.
		return nil, nil
	}
	return c.openCandidate(ctx, stored)
}

// openCandidate opens the properties of a resource. It returns nil if the resource has no recipe, or has skipped it.
func (c *Controller) openCandidate(ctx context.Context, stored core.Resource) (_ *candidate, err error) {
	p, r := c.provider, &candidate{Resource: stored}
	if r.tv, err = p.opts.Types.Lookup(r.ID.Type(), r.APIVersion); err != nil {
		return nil, err
	}
	if r.props, err = p.plaintext(stored, r.tv); err != nil || !runsRecipe(r.tv, r.props) {
		return nil, err
	}
	if _, err := openParameters(ctx, r.ID, r.props, p.opts.Sealer.Open); err != nil {
		return nil, err
	}
	c.registerSecrets(ctx, stored, r.tv)
	if r.status, err = ReadStatus(stored); err != nil || r.status.Existing || skippedRecipe(stored, r.props, r.status) {
		return nil, err
	}
	r.edges, err = p.edges(r.ID, r.tv, r.props)
	return r, err
}

// refresh compares the inputs of r with the recorded ones and acts on the result.
func (c *Controller) refresh(ctx context.Context, r *candidate) (retryAfter time.Duration, err error) {
	p, recorded := c.provider, r.status.Inputs
	inputs, dependencies, err := c.currentInputs(ctx, r)
	if err == nil {
		err = p.checkAzureScope(ctx, r.ID, r.status, inputs)
	}
	if err != nil {
		return 0, err
	}
	r.status.Inputs = inputs
	if recorded == nil {
		return 0, p.recordFirstInputs(ctx, r)
	}
	if err := recorded.checkLocation(inputs); err != nil || !p.settled(dependencies) {
		return 0, err
	}
	next := &Refresh{ETag: r.ETag, Started: p.opts.Now()}
	switch last := r.status.Refresh; {
	case !maps.Equal(recorded.Hashes, inputs.Hashes):
		if next.Depth, err = p.nextDepth(ctx, recorded, inputs, dependencies); err != nil {
			return 0, err
		}
		return 0, p.startRefresh(ctx, r, core.KindRefresh, next, changedInputs(recorded, inputs, dependencies, r.Environment))
	case r.State == core.StateFailed && r.Owner.IsZero() && last.Retries < maxRefreshRetries: // Owners retry by themselves.
		if wait := refreshBackoff.Delay(last.Retries) - next.Started.Sub(last.Started); wait > 0 {
			return wait, nil
		}
		next.Depth, next.Retries = last.Depth, last.Retries+1
		return 0, p.startRefresh(ctx, r, core.KindRetry, next, nil)
	}
	return 0, nil
}

// changedInputs returns the dependencies whose hashes differ, and the environment for any other hash that does.
func changedInputs(recorded, current *Inputs, dependencies map[string]core.Resource, environment core.ID) (ids []core.ID) {
	for key, hash := range current.Hashes {
		if dependency, ok := dependencies[key]; ok && hash != recorded.Hashes[key] {
			ids = append(ids, dependency.ID)
		} else if hash != recorded.Hashes[key] {
			ids = append(ids, environment)
		}
	}
	return ids
}

// currentInputs returns the inputs and the dependencies that a run of r would have now.
func (c *Controller) currentInputs(ctx context.Context, r *candidate) (*Inputs, map[string]core.Resource, error) {
	inputs, req, err := c.inputsWith(ctx, r, c.provider.Catalogs().openFor(r.ID))
	return inputs, dependenciesOf(req), err
}

// inputsWith returns the inputs and the request of a run that reads its environment and recipe packs through open.
func (c *Controller) inputsWith(
	ctx context.Context, r *candidate, open func(context.Context, core.Resource) (core.Resource, error),
) (_ *Inputs, req recipe.Request, err error) {
	p, kind := c.provider, c.provider.kind(r.tv)
	if r.status.Inputs == nil {
		if err := p.sealHashKey(&r.Resource); err != nil {
			return nil, req, err
		}
	}
	req = recipe.Request{Resource: r.Resource, Properties: normalizeNumbers(r.props).(map[string]any), OpenParameters: open}
	if req.HashKey, err = p.openRandom(r.Resource, hashKeySecret); err != nil {
		return nil, req, err
	}
	if err := c.addParents(ctx, &req, false); err != nil {
		return nil, req, err
	}
	if err := c.addDependencies(ctx, kind, r.props, &req); err != nil {
		return nil, req, err
	}
	inputs, err := c.hashInputs(ctx, kind, req)
	return inputs, req, err
}

// settled reports whether the data of all dependencies is final. That of a rendered resource is final once it is written.
func (p *Provider) settled(dependencies map[string]core.Resource) bool {
	for _, r := range dependencies {
		if r.State != core.StateSucceeded && !p.renders(r.ID) {
			return false
		}
	}
	return true
}

// nextDepth returns the depth of a refresh, which continues the shortest chain among its changed inputs.
func (p *Provider) nextDepth(ctx context.Context, recorded, current *Inputs, dependencies map[string]core.Resource) (int, error) {
	shortest := maxRefreshDepth
	for key, hash := range current.Hashes {
		if hash == recorded.Hashes[key] {
			continue
		}
		depth, err := p.depthOf(ctx, dependencies[key]) // The settings have no resource, and depth 0.
		if err != nil {
			return 0, err
		}
		shortest = min(shortest, depth)
	}
	if shortest == maxRefreshDepth {
		return 0, core.Errorf(core.CodeRecipeInvalid, "one change has caused %d refreshes in a row: "+
			"check for recipes that connect to each other and return new values in every run", shortest)
	}
	return shortest + 1, nil
}

// depthOf returns the depth of the refresh that last changed r, directly or through the recipes that wrote r. It
// returns 0 if a client caused the change.
func (p *Provider) depthOf(ctx context.Context, r core.Resource) (int, error) {
	for range maxRecipeDepth + 1 {
		if last := lastRefresh(r); last != nil && !p.renders(r.ID) {
			return last.Depth, nil
		}
		writer, err := core.ParseID(r.SystemData.LastModifiedBy)
		if err != nil {
			break
		}
		if r, _, err = p.opts.Store.Get(ctx, writer); err != nil && !core.IsCode(err, core.CodeNotFound) {
			return 0, err
		}
	}
	return 0, nil
}

// startRefresh queues the operation if the environment still admits r. The authorship and the system data are not
// changed, so the run has the permissions of the last write.
func (p *Provider) startRefresh(ctx context.Context, r *candidate, kind core.OperationKind, refresh *Refresh, causes []core.ID) error {
	if err := p.admit(ctx, &Subject{ID: r.ID, Type: r.tv, Properties: r.props, Owner: r.Owner}, nil); err != nil {
		return err
	}
	return p.queueRefresh(ctx, r, kind, refresh, causes)
}

// queueRefresh stores the refresh and its operation.
func (p *Provider) queueRefresh(ctx context.Context, r *candidate, kind core.OperationKind, refresh *Refresh, causes []core.ID) error {
	if err := p.prepareRun(&r.Resource, false); err != nil {
		return err
	}
	if r.State != core.StateSucceeded {
		r.status.LastRun = nil
	}
	if r.status.Drift != nil {
		r.status.Drift.ETag = "" // More than a report changes the resource now.
	}
	r.State, r.status.Refresh = core.StateAccepted, refresh
	payer := cmp.Or(r.Tenant, tenant.Of(ctx, r.Owner.ClusterNamespace()))
	op := p.newOperation(r.ID, core.VerbPut, kind, Request{APIVersion: r.APIVersion}, payer, refresh.Started)
	op.Causes = causes
	return p.commitStatus(ctx, r, op)
}

// commitStatus stores the status of r, with an operation if op is not nil. No storage quota refuses the write.
func (p *Provider) commitStatus(ctx context.Context, r *candidate, op *core.Operation) (err error) {
	if r.Status, err = r.status.encode(); err != nil {
		return err
	}
	p.opts.Sealer.Stamp(&r.Resource)
	w := store.Write{Resource: r.Resource, Operation: op, Edges: r.edges, Expect: r.ETag, StatusOnly: true, Now: p.opts.Now()}
	if op == nil {
		_, err = p.opts.Store.Accept(withoutQuota(ctx), w)
	} else {
		_, err = p.commit(ctx, Pending{Kind: op.Kind, Stored: r.Resource, Write: &w})
	}
	return err
}

// withoutQuota returns the context for a write that the server makes by itself.
func withoutQuota(ctx context.Context) context.Context {
	return tenant.WithOperation(ctx, core.Operation{Tenant: tenant.Anonymous})
}

// interrupt ends the operation that a change has conflicted with if that yields, and reports whether the change can be repeated.
// Only the resource's owner may interrupt it.
func (p *Provider) interrupt(ctx context.Context, c Pending) bool {
	var ownerUID string
	if c.Delete != nil {
		ownerUID = c.Delete.OwnerUID
	} else {
		ownerUID = c.Write.Resource.Owner.UID
	}
	if c.Live == nil || !c.Live.Kind.Yields() || ownerUID != "" && ownerUID != c.Stored.Owner.UID {
		return false
	}
	await := func(d time.Duration) bool {
		ctx, cancel := context.WithTimeout(ctx, d)
		defer cancel()
		return d > 0 && p.awaitWithChildren(ctx, c.Live.ID) == nil
	}
	if await(c.Live.Kind.Grace()) {
		return true
	}
	reason := core.Errorf(core.CodeCanceled, "the refresh was replaced by a newer request for %s", c.Stored.ID)
	_, err := p.opts.Store.Cancel(ctx, store.Cancel{Operation: c.Live.ID, Error: reason, Now: p.opts.Now()})
	return (err == nil || core.IsCode(err, core.CodeConflict)) && await(interruptTimeout)
}

// awaitWithChildren waits until an operation and its descendants have finished.
func (p *Provider) awaitWithChildren(ctx context.Context, operation string) error {
	if _, err := p.API(APIOptions{WatchOperation: p.opts.WatchOperation}).Await(ctx, operation); err != nil {
		return err
	}
	children, err := p.opts.Store.Operations(ctx, store.OperationQuery{Parent: operation, Live: true})
	for _, child := range children.Operations {
		if err := p.awaitWithChildren(ctx, child.ID); err != nil {
			return err
		}
	}
	return err
}
