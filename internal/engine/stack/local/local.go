// Package local runs stacks without a control plane. The deployment engine runs in this process against the
// cluster of a kubeconfig and the clusters that templates name by scope. Records are stored in that cluster or
// in a file.
package local

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"strings"
	"time"

	"github.com/google/uuid"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/extension/registry"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/engine/scope/azure"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// Options configures Stacks. Config and Records are required.
type Options struct {
	// Config and Namespace select the cluster and namespace for resources whose import has no scope.
	Config    *rest.Config
	Namespace string
	Records   stack.Records
	// Link fetches linked templates. If it is nil, links are rejected.
	Link func(ctx context.Context, l template.Link) ([]byte, error)
	// Resolver overrides the default scope resolver.
	Resolver extension.Resolver
	// Extensions has the extensions that templates may import in addition to Kubernetes. It may be nil.
	Extensions *registry.Registry
}

// Stacks manages the stacks in one record store.
type Stacks struct {
	records stack.Records
	manager *stack.Manager
	base    extension.Scope
}

// New returns a Stacks that uses o.
func New(o Options) *Stacks {
	if o.Resolver == nil {
		r := scope.NewResolver(map[string]scope.Connect{core.LocalCluster: func(context.Context) (*kubernetes.Cluster, error) {
			return kubernetes.New(core.LocalCluster, o.Config, kubernetes.Options{})
		}})
		// Azure scopes use the account that is signed in on this machine.
		r.Type(template.ScopeAzure, azure.New(azure.Options{}))
		o.Resolver = r
	}
	if o.Extensions != nil {
		o.Resolver = o.Extensions.WithBase(o.Resolver)
	}
	return &Stacks{
		records: o.Records,
		manager: stack.New(stack.Options{Engine: deploy.New(execution.Local, deploy.EngineOptions{Resolver: o.Resolver, Link: o.Link})}),
		base:    extension.Scope{Extension: scope.Kubernetes, Cluster: core.LocalCluster, Namespace: o.Namespace},
	}
}

// ID returns the id of a local stack. It identifies the stack as the owner of its resources.
func ID(group, name string) core.ID {
	id := core.ID{Plane: core.Segment{Type: "radius", Name: "cli"}, Scopes: []core.Segment{{Type: "resourceGroups", Name: group}}}
	return id.Resource(stack.Type, name)
}

// Input describes an update or the removal of a stack.
type Input struct {
	Template         []byte
	Parameters       map[string]any
	ExtensionConfigs map[string]map[string]any
	Unmanage         stack.Action
	Deny             stack.DenySettings
	Description      string
	// Move allows an update to change the stack's [stack.Placement].
	Move bool
	// ForceConflicts takes the fields that other clients have changed.
	ForceConflicts bool
	// Credentials are for clusters whose scopes the template does not name. They are keyed by fingerprint, or
	// by "" for any cluster.
	Credentials map[string]extension.Secrets
	Progress    func(applier.Event)
	Phase       func(stack.Phase)
}

// placement returns the placement of a stack after an update, or an error if the update would move it unasked.
func (in Input) placement(record stack.Record) (stack.Placement, error) {
	t, err := template.Parse(in.Template)
	if err != nil {
		return record.Placement, nil // The deployment reports the error.
	}
	public := map[string]arm.TypedValue{}
	for _, p := range t.Parameters() {
		for name, value := range in.Parameters {
			if !p.Secure && strings.EqualFold(name, p.Name) {
				public[name] = arm.TypedValue{Value: value}
			}
		}
	}
	placement := stack.PlacementOf(public)
	if in.Move {
		return placement, nil
	}
	return placement, record.CheckMove(placement)
}

func (l *Stacks) request(id core.ID, in Input) deploy.Request {
	seed := make([]byte, 32)
	rand.Read(seed)
	return deploy.Request{
		Name: id.Name(), Template: in.Template, Parameters: in.Parameters, ExtensionConfigs: in.ExtensionConfigs,
		Scope: id.Scope(), Location: "global", Started: time.Now().UTC(),
		Settings: applier.Settings{
			Conflicts: extension.Conflicts{Force: in.ForceConflicts}, Base: l.base, Run: uuid.NewString(), Seed: seed,
			Secrets: in.Credentials, Progress: in.Progress,
		},
	}
}

// withLock calls do with the stack locked, and cancels it if the lock is lost. It redacts secrets from the
// outcome and the error.
func (l *Stacks) withLock(
	ctx context.Context, id core.ID, do func(ctx context.Context, s stack.Session) (stack.Outcome, error),
) (o stack.Outcome, err error) {
	ctx, secrets := redact.With(ctx)
	s, err := l.records.Open(ctx, id)
	if err != nil {
		return o, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	lockCtx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(s.Context(), func() { cancel(context.Cause(s.Context())) })()
	o, err = do(lockCtx, redactingSession{s, secrets})
	if err != nil {
		return o, secrets.Error(err)
	}
	o.Record = o.Record.WithRedactedErrors(secrets)
	if o.Failure != nil {
		o.Failure = core.AsError(secrets.Error(o.Failure))
	}
	return o, nil
}

// redactingSession redacts records before saving them, because errors from targets may quote their input.
type redactingSession struct {
	stack.Session
	secrets *redact.Values
}

func (g redactingSession) Save(ctx context.Context, r stack.Record) error {
	return g.Session.Save(ctx, r.WithRedactedErrors(g.secrets))
}

// Apply creates or updates a stack from a template. A failed update returns both the resulting record and an
// error.
func (l *Stacks) Apply(ctx context.Context, id core.ID, in Input) (stack.Record, error) {
	q := l.request(id, in)
	o, err := l.withLock(ctx, id, func(ctx context.Context, s stack.Session) (stack.Outcome, error) {
		placement, err := in.placement(s.Record())
		if err != nil {
			return stack.Outcome{}, err
		}
		return l.manager.Update(ctx, s,
			stack.Update{Request: q, Unmanage: in.Unmanage, Deny: in.Deny, Description: in.Description, Placement: placement, Phase: in.Phase})
	})
	return o.Record, outcomeError(o, err)
}

func outcomeError(o stack.Outcome, err error) error {
	if err == nil && o.Failure != nil {
		return o.Failure
	}
	return err
}

// Remove deletes a stack. If in.Unmanage is empty, it uses the stack's own setting.
func (l *Stacks) Remove(ctx context.Context, id core.ID, in Input) (stack.Record, error) {
	q := l.request(id, in)
	o, err := l.withLock(ctx, id, func(ctx context.Context, s stack.Session) (stack.Outcome, error) {
		if len(s.Journal()) == 0 && s.Record().State == "" {
			return stack.Outcome{}, stack.NotFoundError(id, "no record found")
		}
		action := cmp.Or(in.Unmanage, s.Record().Unmanage, stack.Delete)
		return l.manager.Remove(ctx, s, stack.Removal{Request: q, Unmanage: action, Phase: in.Phase})
	})
	return o.Record, outcomeError(o, err)
}

// Preview returns the changes that an update would make.
func (l *Stacks) Preview(ctx context.Context, id core.ID, in Input) (changes []change.Change, err error) {
	ctx, secrets := redact.With(ctx)
	q := l.request(id, in)
	record, err := l.records.Read(ctx, id)
	if core.IsCode(err, core.CodeNotFound) {
		record, err = stack.Record{ID: id}, nil
	}
	if err == nil {
		_, err = in.placement(record)
	}
	if err != nil {
		return nil, err
	}
	changes, err = l.manager.Preview(ctx, record, nil, stack.Update{Request: q, Unmanage: in.Unmanage, Deny: in.Deny})
	return changes, secrets.Error(err)
}

// Show returns the record of a stack.
func (l *Stacks) Show(ctx context.Context, id core.ID) (stack.Record, error) {
	return l.records.Read(ctx, id)
}

// List returns all records.
func (l *Stacks) List(ctx context.Context) ([]stack.Record, error) { return l.records.List(ctx) }
