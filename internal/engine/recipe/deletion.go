package recipe

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
)

// deletion returns the request to a driver to delete some of a resource's outputs.
func (e *Engine) deletion(outputs []core.Output, r Request) Deletion {
	x := r.Execution
	x.Authority = authority.None
	return Deletion{
		Execution: x,
		Outputs:   outputs, Record: r.Record, Resources: r.Resources, Owner: r.Resource.ID, Progress: r.Progress, State: r.State, Request: &r,
		RunID: r.RunID,
		Reissue: func(ctx context.Context, stored authority.Record) (authority.Authority, error) {
			return e.reissue(ctx, r, stored)
		},
		NextRun: func(ctx context.Context) (Run, error) {
			env, err := e.environment(ctx, r)
			if err != nil {
				return Run{}, err
			}
			_, run, err := e.prepare(ctx, env, r)
			return run, err
		},
	}
}

// AuthorityOf returns the authority for code that was stored with a record.
func (d Deletion) AuthorityOf(ctx context.Context, stored authority.Record) (authority.Authority, error) {
	if d.Reissue == nil {
		return authority.Authority{}, nil
	}
	return d.Reissue(ctx, stored)
}

// Apply deletes the outputs that the deployment engine has recorded, and returns [ErrWaiting] if it must be called again.
func (d Deletion) Apply(ctx context.Context, r extension.Resolver) error {
	waiting, err := d.engine(r).Remove(ctx, d.request())
	if err == nil && waiting {
		return ErrWaiting
	}
	return err
}

// Preview predicts what [Deletion.Apply] would do.
func (d Deletion) Preview(ctx context.Context, r extension.Resolver) ([]change.Change, error) {
	return d.engine(r).PreviewRemove(ctx, d.request())
}

func (d Deletion) request() applier.RemoveRequest {
	return applier.RemoveRequest{
		Outputs: d.Outputs, Record: d.Record, Cause: d.Cause, Keep: d.Keep, Log: d.Progress, Resources: d.Resources, Park: d.Resources != nil,
		Run: d.RunID,
	}
}

// engine returns an engine that reaches every recorded output. No driver gets it, because it could reach any other object too.
func (d Deletion) engine(r extension.Resolver) *applier.Applier {
	x := d.Execution
	x.Authority = authority.ForCaller(d.admit)
	return applier.New(x, applier.Options{Resolver: r})
}

// admit implements [authority.Admit] for the scopes of recorded outputs. One in a cloud gets the identity of the environment that
// created it, if that environment may still use it.
func (d Deletion) admit(ctx context.Context, s extension.Scope) (extension.Scope, error) {
	s = s.WithGuard(InventoryGuard)
	environment, err := core.ParseID(s.Environment)
	if err != nil {
		return s, nil
	}
	record := authority.Record{Environment: environment, Assumed: true}
	if stored := (authority.Record{}); azureid.IsScope(s) && json.Unmarshal([]byte(s.Config), &stored) == nil {
		record = stored
	}
	a, err := d.AuthorityOf(ctx, record)
	if err == nil && a.Clouds() == nil && azureid.IsScope(s) {
		_, err = cloudauth.AzureOf(ctx, nil, environment)
		err = core.Errorf(core.CodeForbidden, "it was created with the identity of environment %s, which must still exist: %w", environment, err)
	}
	return cloudauth.Attach(s, a.Clouds()), err
}

// Attempt returns what the control plane has stored about the run, for the deletions that are a part of it.
func (r Run) Attempt() *applier.Attempt {
	a := &applier.Attempt{Kind: strings.ToLower(r.Definition.Kind), Run: r.RunID, Previous: r.Previous}
	if r.Request != nil {
		a.Retention = r.Request.Retention
	}
	return a
}

// InventoryGuard is the guard with which the server itself examines and deletes the objects in an inventory. They were authorized
// when they were created, and must remain deletable after a grant is revoked. No recipe's code may run with it.
var InventoryGuard = extension.Unrestricted

// Guard returns the guard of the run's authority.
func (r Run) Guard() extension.Guard { return r.Execution.Authority.Guard() }

// GuardWithOutputs returns the run's guard, extended for drivers that read and delete their previous outputs during a run.
func (r Run) GuardWithOutputs() extension.Guard {
	if r.Guard() == extension.Unrestricted {
		return extension.Unrestricted
	}
	return &outputGuard{r.Owner, r.Previous, r.Guard()}
}

// outputGuard allows reading and deleting outputs even if the environment no longer grants their namespace. It leaves
// every other access to the guard of a run.
type outputGuard struct {
	owner    core.ID
	outputs  []core.Output
	runGuard extension.Guard
}

func (g *outputGuard) Check(ctx context.Context, a extension.Access) error {
	id := core.KubernetesID(a.Cluster, a.Namespace, a.Group, a.Kind, a.Name)
	created := slices.ContainsFunc(g.outputs, func(o core.Output) bool { return o.Managed && o.ID.Equal(id) })
	metadata, _ := a.Object["metadata"].(map[string]any)
	annotations, _ := metadata["annotations"].(map[string]any)
	owner, _ := annotations[radapp.AnnotationOwner].(string)
	if created && (a.Object == nil || !a.Write && strings.EqualFold(owner, g.owner.String())) {
		return nil
	}
	return extension.Check(ctx, g.runGuard, a)
}

// keepListed keeps the previous outputs that the recipe no longer creates but lists in result.resources.
func (r *Result) keepListed(previous []core.Output) {
	for _, text := range r.Resources {
		id, err := azureid.ParsePublicID(text)
		isListed := func(o core.Output) bool { return o.Managed && o.ID.Equal(id) }
		if err != nil || !slices.ContainsFunc(previous, isListed) || slices.ContainsFunc(r.Outputs, isListed) {
			continue
		}
		if r.Keep == nil {
			r.Keep = map[string]deletion.Keep{}
		}
		r.Keep[id.Key()] = cmp.Or(r.Keep[id.Key()], deletion.Listed)
	}
}
