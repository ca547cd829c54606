package deployment

import (
	"context"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/driftpolicy"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/plancheck"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/text/document"
)

// Actor describes on whose behalf, and for which operation, resources are read and written.
type Actor struct {
	// Caller is nil in developer mode.
	Caller *auth.Identity
	// PlanCheck is what the plan of the run allows.
	PlanCheck plancheck.Checker
	// Operation is the parent operation of all writes. It is empty in a dry run.
	Operation string
	// Group is the resource group of the deployment or stack.
	Group core.ID
	// Stack is the id of the running stack. It is zero for a deployment.
	Stack core.ID
	// Scope is the group in which the Radius import creates resources. It defaults to Group.
	Scope      core.ID
	SystemData core.SystemData
	// Move allows writes to move resources.
	Move bool
	// Drift is what writes add to the policies of resources.
	Drift driftpolicy.Write
	// denySettings lifts the confinement in clusters, for the admission policies that the server writes itself.
	denySettings bool
}

// Resources returns an API for control-plane resources that enforces the caller's permissions.
func (s *Service) Resources(actor Actor) extension.ResourceAPI {
	return s.resourcesIn(s.o.Provider, actor)
}

func (s *Service) resourcesIn(provider *resource.Provider, actor Actor) *claimingAPI {
	return &claimingAPI{ResourceAPI: s.resourceAPI(provider, actor), s: s, stack: actor.Stack}
}

func (s *Service) resourceAPI(provider *resource.Provider, actor Actor) *resource.API {
	verbs := map[resource.Access]auth.Verb{
		resource.AccessRead: auth.Read, resource.AccessSecrets: auth.Secrets, resource.AccessWrite: auth.Write,
		resource.AccessDelete: auth.Delete,
	}
	c := &claimingAPI{s: s, stack: actor.Stack}
	namespace, _ := actor.Caller.Namespace() // It is zero for any other caller.
	return provider.API(resource.APIOptions{
		Requester: resource.Requester{Namespace: namespace, Inventory: actor.Stack},
		Operation: actor.Operation, SystemData: actor.SystemData, WatchOperation: s.o.Feed.Operation, Intercept: s.readDeployment,
		Authorship: s.authorship(actor), Move: actor.Move, Drift: actor.Drift,
		Allow: func(ctx context.Context, a resource.Access, id core.ID, properties map[string]any) error {
			if (IsDeployment(id) || IsStack(id)) && (a == resource.AccessWrite || a == resource.AccessDelete) {
				return core.Errorf(core.CodeBadRequest, "%s is a deployment or a stack and cannot be written or deleted as an ordinary "+
					"resource: use its own routes or a nested deployment", id).WithTarget(id.String())
			}
			err := s.allow(ctx, actor, auth.Act{Verb: verbs[a], ID: id, Properties: properties, Operation: actor.Operation})
			if err == nil && a == resource.AccessWrite {
				err = c.checkOwner(ctx, id)
			}
			return err
		},
	})
}

// authorship records the writes of a deployment as its caller's.
func (s *Service) authorship(actor Actor) resource.AuthorshipFunc {
	if s.o.Confine == nil {
		return nil
	}
	return func(ctx context.Context, c resource.Change) (resource.Authorship, error) {
		return s.o.Confine.RecordAs(ctx, actor.Caller, c)
	}
}

// engine returns a deployment engine that acts with the caller's permissions.
func (s *Service) engine(ctx context.Context, actor Actor) *deploy.Engine {
	return deploy.New(execution.New(ctx, s.authority(actor), actor.PlanCheck), deploy.EngineOptions{
		Resolver: s.targets(actor), Resources: s.Resources(actor), Link: s.o.Link, Parallel: s.o.Parallel, Now: s.o.Now,
	})
}

// Resolver returns a resolver that enforces the caller's permissions.
func (s *Service) Resolver(actor Actor) extension.Resolver {
	return s.authority(actor).Resolver(s.targets(actor))
}

// targets adds the control plane to the server's resolver.
func (s *Service) targets(actor Actor) extension.Resolver {
	at := actor.Scope
	if at.IsZero() {
		at = actor.Group
	}
	return extension.WithControlPlane(s.o.Resolver, extension.ControlPlane{API: s.Resources(actor), Group: at})
}

// authority returns the caller's rights. Using credentials that the server has or obtains requires permission to govern the caller's
// group, as registering a recipe does, or the resource that the scope names. In a cluster, the caller is also confined to the
// granted namespaces. Callers who supply their own credentials (UserOwned) need no such permission.
func (s *Service) authority(actor Actor) authority.Authority {
	return authority.ForCaller(func(ctx context.Context, scope extension.Scope) (extension.Scope, error) {
		at := actor.Group
		switch {
		case actor.isOwnCluster(scope) && !actor.denySettings:
			guard, err := s.namespaceGuard(ctx, actor)
			return scope.WithGuard(guard), err
		case strings.EqualFold(scope.Type, template.ScopeUserOwned):
			return scope.WithGuard(extension.Unrestricted), nil
		case s.o.Clouds != nil:
			scope = cloudauth.Attach(scope, s.o.Clouds(actor.Caller))
		}
		switch {
		case azureid.IsScope(scope): // The source of the identity checks the caller's right to it.
			return scope, nil
		case strings.EqualFold(scope.Type, template.ScopeRadial):
			id, err := core.ParseID(scope.ID)
			if err != nil {
				return scope, err
			}
			at = id
		}
		if err := s.allow(ctx, actor, auth.Act{Verb: auth.Govern, ID: at, Operation: actor.Operation}); err != nil {
			return scope, core.Errorf(core.CodeOf(err), "deploying %s resources would use the server's own credentials: %w", scope.Extension, err).
				WithTarget(at.String())
		}
		guard, err := s.guard(ctx, actor, at)
		return scope.WithGuard(guard), err
	})
}

// guard returns the guard of a caller who governs at.
func (s *Service) guard(ctx context.Context, actor Actor, at core.ID) (extension.Guard, error) {
	switch {
	case actor.denySettings, s.o.DeveloperMode:
		return extension.Unrestricted, nil
	case s.o.Confine == nil:
		return nil, nil
	}
	return s.o.Confine.ForCaller(ctx, *actor.Caller, at)
}

func (s *Service) allow(ctx context.Context, actor Actor, act auth.Act) error {
	if s.o.DeveloperMode {
		return nil
	}
	if actor.Caller == nil {
		return core.Errorf(core.CodeForbidden, "the operation was started in developer mode and has no caller: repeat the request").
			WithTarget(act.ID.String())
	}
	return s.o.Authorize(ctx, *actor.Caller, act)
}

// readDeployment serves a template's reads of other deployments. It reports false for other resource types.
func (s *Service) readDeployment(ctx context.Context, id core.ID, _, action string, _ map[string]any) (any, bool, error) {
	if !IsDeployment(id) {
		return nil, false, nil
	}
	r, _, err := s.deploymentHandler().load(ctx, id)
	if err != nil {
		return nil, true, err
	}
	switch {
	case action == "":
		out, err := s.deploymentResponse(ctx, r)
		if err != nil {
			return nil, true, err
		}
		object, err := document.ToObject(out)
		return object, true, err
	case strings.EqualFold(action, actionSecureOutputs):
		out, err := s.secureOutputs(r)
		return out, true, err
	}
	return nil, true, core.Errorf(core.CodeNotFound, "%s has no action %q: only %s is supported", id, action, actionSecureOutputs).
		WithTarget(id.String())
}

func caller(ctx context.Context) *auth.Identity {
	if identity, ok := ctx.Value(actorKey{}).(*auth.Identity); ok {
		return identity
	}
	if c := auth.From(ctx); c != nil {
		return &c.Identity
	}
	return nil
}

// byLastModifier returns system data that attributes a write to the last modifier of a deployment.
func byLastModifier(d core.SystemData) core.SystemData {
	return core.SystemData{
		CreatedBy: d.LastModifiedBy, CreatedByType: d.LastModifiedByType, LastModifiedBy: d.LastModifiedBy,
		LastModifiedByType: d.LastModifiedByType,
	}
}
