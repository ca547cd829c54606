package resource

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/controlplane/grant"
	"github.com/radial-project/radial/internal/controlplane/manifest"
	"github.com/radial-project/radial/internal/controlplane/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// This file gives the runs of rendered resources the facts about their grants, and revokes the roles that an environment no
// longer allows. Package grant decides and creates.

// iamKind returns the kind in a connection's iam, or "" if it has none.
func iamKind(connection any) string {
	fields, _ := connection.(map[string]any)
	kind, _ := stringField(fields["iam"], "kind")
	return kind
}

// addGrantSource adds a connection to the request if it asks for roles or its source states some. r is zero if the source is
// not a control plane resource.
func (c *Controller) addGrantSource(ctx context.Context, req *recipe.Request, name string, connection any, r connectedResource) error {
	status, err := ReadStatus(r.Resource)
	kind := iamKind(connection)
	if err != nil || kind == identity.None || kind == "" && (len(status.Grants) == 0 || !r.sharesSecrets) {
		return err
	}
	var source recipe.GrantSource
	if !r.ID.IsZero() {
		source = recipe.GrantSource{
			Stated: status.Grants, Shared: r.sharesSecrets, SameEnvironment: r.Environment.Equal(req.Resource.Environment),
			Since: r.SystemData.CreatedAt.UTC(), Listed: listedInAzure(r.Resource),
		}
		if source.Created, err = c.createdInAzure(ctx, r.ID, status); err != nil {
			return err
		}
	}
	if req.GrantSources == nil {
		req.GrantSources = map[string]recipe.GrantSource{}
		environment := req.Resource.Environment
		req.AzureResources = sync.OnceValues(func() (map[string][]string, error) { return c.azureResourcesOf(ctx, environment) })
	}
	req.GrantSources[name] = source
	return nil
}

// ungranted returns the warning for a container that a recipe runs, if it connects to resources that state roles. Such a container
// has no identity that could get them.
func ungranted(kind Kind, req recipe.Request) string {
	if kind.WithoutGrants == "" {
		return ""
	}
	for _, name := range slices.Sorted(maps.Keys(req.Connections)) {
		if status, err := ReadStatus(req.Connections[name]); err == nil && len(status.Grants) > 0 {
			return fmt.Sprintf("connection %s needs the cloud role %q, which this type of container does not get: %s",
				name, status.Grants[0].Role, kind.WithoutGrants)
		}
	}
	return ""
}

// listedInAzure returns the Azure resources in properties.resources.
func listedInAzure(r core.Resource) (ids []string) {
	props, _ := decode(r.Properties) // The caller has decoded them before.
	list, _ := props["resources"].([]any)
	for _, entry := range list {
		id, _ := stringField(entry, "id")
		ids = append(ids, id)
	}
	return recipe.Outermost(ids)
}

// createdInAzure returns the Azure resources that the runs of a resource have created, not those that they found.
func (c *Controller) createdInAzure(ctx context.Context, id core.ID, status Status) ([]string, error) {
	outputs, err := c.provider.opts.Store.Outputs(ctx, id)
	ids := slices.Clone(status.AzureResources)
	for _, o := range outputs {
		if armID, ok := extension.ARMID(o.ID); ok && o.Managed && o.State == core.OutputCreated {
			ids = append(ids, armID)
		}
	}
	return recipe.Outermost(ids), err
}

// azureResourcesOf implements [recipe.Request].AzureResources.
func (c *Controller) azureResourcesOf(ctx context.Context, environment core.ID) (map[string][]string, error) {
	graph, err := c.provider.opts.Store.Graph(ctx, environment)
	if err != nil {
		return nil, err
	}
	all := map[string][]string{}
	for _, node := range graph.Nodes {
		if !slices.ContainsFunc(node.Outputs, func(id string) bool {
			return strings.HasPrefix(id, "/planes/azure/") || strings.HasPrefix(id, "/planes/terraform/")
		}) {
			continue
		}
		id, err := core.ParseID(node.ID)
		if err != nil {
			return nil, err
		}
		r, err := c.load(ctx, id, true)
		if err != nil {
			return nil, err
		} else if r == nil {
			continue
		}
		status, _ := ReadStatus(*r) // The inventory counts even if the status cannot be read.
		if all[id.Key()], err = c.createdInAzure(ctx, id, status); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// grantInputs returns what the grants of a rendered resource depend on, or nil if it asks for none.
func grantInputs(req recipe.Request) any {
	if !grant.Asked(req) {
		return nil
	}
	return []any{grant.PolicyOf(req.Environment), req.GrantSources}
}

// withdrawn returns the role assignments that a resource may no longer have. If its environment would not admit it any
// more, those are all of them, and refusal says why.
func (c *Controller) withdrawn(
	ctx context.Context, r core.Resource, tv *manifest.TypeVersion, props map[string]any, outputs []core.Output,
) (roles []core.Output, refusal, err error) {
	if roles = grant.Assignments(outputs); len(roles) == 0 || r.Environment.IsZero() {
		return nil, nil, nil
	}
	environment, err := c.load(ctx, r.Environment, false)
	if err != nil {
		return nil, nil, err
	}
	refusal = c.provider.admit(ctx, &Subject{ID: r.ID, Type: tv, Properties: props, Owner: r.Owner}, nil)
	if core.IsCode(refusal, core.CodeForbidden) {
		return roles, refusal, nil
	}
	return grant.PolicyOf(*environment).Withdrawn(roles), nil, nil
}

// revoke deletes the withdrawn role assignments of a job's resource, and drops them from job.Outputs. It precedes everything
// else in a run, so that neither a failure nor a rollout that never ends can preserve a role.
func (c *Controller) revoke(ctx context.Context, job *worker.Job, tv *manifest.TypeVersion, props map[string]any) error {
	roles, refusal, err := c.withdrawn(ctx, job.Resource, tv, props, job.Outputs)
	if refusal == nil && job.Operation.Kind == core.KindRevokeOnly { // It must not undo a deletion, for example.
		refusal = core.Errorf(core.CodeConflict, "the withdrawn roles of %s are deleted. Its last write or deletion had failed before: "+
			"repeat that request", job.Resource.ID)
	}
	if len(roles) == 0 || err != nil {
		return cmp.Or(err, refusal)
	}
	req, err := c.baseRequest(ctx, job, props, Status{}, true)
	if err != nil {
		return err
	}
	inventory := worker.NewInventory(job)
	req.RunID, req.Seed, req.Cause, req.Previous, req.Record = "", nil, deletion.Withdrawn, roles, inventory.Record
	err = c.recipes.Delete(ctx, req)
	job.Outputs = inventory.Outputs()
	return cmp.Or(err, refusal)
}

// grantFailure returns the outcome of a rendered resource's failed run, after which its status lists only the roles that it has.
func grantFailure(ctx context.Context, job *worker.Job, result recipe.Result, inventory []core.Output, err error) (worker.Outcome, error) {
	if ctx.Err() != nil || core.IsCode(err, core.CodeFenced) {
		return worker.Outcome{}, err
	}
	outcome := worker.Outcome{Failure: core.AsError(err)}
	status, err := ReadStatus(job.Resource)
	if err != nil || status.Identity == nil && result.Identity == nil {
		return outcome, nil
	}
	r := job.Resource
	status.Identity, outcome.Resource = grant.Remaining(cmp.Or(result.Identity, status.Identity), inventory), &r
	r.Status, err = status.encode()
	return outcome, err
}

// refreshRoles starts an operation for an idle resource that has withdrawn roles, even if its last write has failed. It
// reports whether the resource has such roles.
func (c *Controller) refreshRoles(ctx context.Context, stored core.Resource, recheck *Recheck) (bool, error) {
	p, r := c.provider, &candidate{Resource: stored}
	if !p.renders(r.ID) {
		return false, nil
	}
	var err error
	if r.status, err = ReadStatus(stored); err != nil ||
		r.State == core.StateSucceeded && r.status.Identity == nil && len(r.status.ReplacedOutputs) == 0 {
		return false, err
	}
	outputs, err := p.opts.Store.Outputs(ctx, r.ID)
	if err != nil || len(grant.Assignments(outputs)) == 0 {
		return false, err
	}
	recheck.Dependencies = []core.ID{r.Environment}
	if r.tv, err = p.opts.Types.Lookup(r.ID.Type(), r.APIVersion); err != nil {
		return false, err
	}
	if r.props, err = p.plaintext(stored, r.tv); err != nil {
		return false, err
	}
	if roles, _, err := c.withdrawn(ctx, stored, r.tv, r.props, outputs); len(roles) == 0 || err != nil {
		return false, err
	}
	next := &Refresh{ETag: r.ETag, Started: p.opts.Now(), Depth: 1, Revokes: true, AfterFailure: requestFailed(stored)}
	if last := lastRefresh(stored); last != nil && last.Revokes {
		if recheck.After = max(refreshBackoff.Delay(last.Retries)-next.Started.Sub(last.Started), 0); recheck.After > 0 {
			return true, nil
		}
		next.Retries = last.Retries + 1
	}
	if r.edges, err = p.edges(r.ID, r.tv, r.props); err != nil {
		return true, err
	}
	kind := core.KindRevoke
	if next.AfterFailure {
		kind = core.KindRevokeOnly
	}
	return true, p.queueRefresh(ctx, r, kind, next, []core.ID{r.Environment})
}

// retireGrants deletes those identities and roles of a workload without grants that its controller has confirmed as unused.
func (c *Controller) retireGrants(ctx context.Context, job *worker.Job, props map[string]any, stale stalePolicy, next *Status) error {
	stale.record(job, next, job.Outputs, nil)
	req, err := c.baseRequest(ctx, job, props, Status{}, true)
	if err != nil {
		return err
	}
	req.RunID, req.Seed, req.Cause = "", nil, deletion.Removed
	req.Previous = slices.DeleteFunc(slices.Clone(job.Outputs), func(o core.Output) bool { return !o.Managed || stale.preserves(o) })
	return c.recipes.Delete(ctx, req)
}
