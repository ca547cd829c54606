package credential

import (
	"context"
	"fmt"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/engine/signin"
	"github.com/radial-project/radial/internal/runtime/redact"
)

var _ cloudauth.Broker = (*Service)(nil)

// Identity implements [cloudauth.Broker].
func (s *Service) Identity(ctx context.Context, environment core.Resource, cloud cloudauth.Cloud) (cloudauth.Identity, error) {
	c, session, err := s.session(ctx, environment, cloud)
	if err != nil {
		return cloudauth.Identity{}, err
	}
	return cloudauth.Identity{
		Credential: c, Subject: s.subject(accountOf(environment)), Scope: cloudauth.ProvidersOf(environment),
		AzureEnvironment: s.signIn.AzureEnvironment(), Tokens: session,
	}, nil
}

// session returns the credential that is granted to an environment, with its key, and a session of it.
func (s *Service) session(ctx context.Context, environment core.Resource, cloud cloudauth.Cloud) (
	c cloudauth.Credential, _ *signin.Session, _ error,
) {
	r, g, ok, err := s.granted(ctx, cloud, environment)
	if err == nil && !ok {
		err = s.notGranted(ctx, cloud, environment.ID)
	}
	if err == nil {
		r.Key, err = s.key(r)
	}
	if err != nil {
		return c, nil, err
	}
	redact.Add(ctx, r.Key)
	token := func(ctx context.Context, audience string) (string, error) {
		// A long run gets no further token after a revocation.
		if now, _, ok, err := s.granted(ctx, cloud, environment); err != nil {
			return "", core.AsError(err)
		} else if !ok || now.UID != r.UID {
			return "", core.Errorf(core.CodeForbidden, "the credential %q was revoked from environment %s during the run: an Owner of the "+
				"installation can grant it again with `%s`", r.Name, environment.ID, command("grant", cloud, r.Name, environment.ID))
		}
		return s.o.Issuer.Token(ctx, g.Account, environment.ID, audience)
	}
	subject := signin.Subject{Environment: environment.ID, Name: s.subject(g.Account), Token: token}
	return r.Credential, s.signIn.Session(r.Credential, subject), nil
}

// notGranted returns the error for an environment without a credential, with the commands that give it one.
func (s *Service) notGranted(ctx context.Context, cloud cloudauth.Cloud, environment core.ID) error {
	all, err := s.registrations(ctx, cloud)
	if err != nil {
		return err
	}
	var step string
	switch len(all) {
	case 0:
		step = fmt.Sprintf("register one with `radial credential register %s`, and grant it with `%s`",
			cloud, command("grant", cloud, "default", environment))
	case 1:
		step = fmt.Sprintf("grant it with `%s`", command("grant", cloud, all[0].Name, environment))
	default:
		step = fmt.Sprintf("choose one from `radial credential list`, and grant it with `%s`", command("grant", cloud, "NAME", environment))
	}
	return core.Errorf(core.CodeForbidden, "%w to environment %s for %s: an Owner of the installation can %s",
		cloudauth.ErrNotGranted, environment, cloud.Title(), step).WithTarget(environment.String())
}

func (s *Service) azure(ctx context.Context, environment core.Resource) (cloudauth.Azure, error) {
	_, session, err := s.session(ctx, environment, cloudauth.InAzure)
	if err != nil {
		return cloudauth.Azure{}, err
	}
	return session.Azure(cloudauth.ProvidersOf(environment)), nil
}

// ForRun implements [cloudauth.Broker].
func (s *Service) ForRun(r cloudauth.Run) cloudauth.Source { return &runSource{s, r.Environment} }

// runSource serves the run of a recipe.
type runSource struct {
	service     *Service
	environment core.Resource
}

// Azure implements [cloudauth.Source].
func (r *runSource) Azure(ctx context.Context, environment core.ID) (cloudauth.Azure, error) {
	if !environment.IsZero() && !environment.Equal(r.environment.ID) {
		return cloudauth.Azure{}, core.Errorf(core.CodeForbidden, "a recipe of environment %s may not use the identity of %s: "+
			"a recipe has only the identity of its own environment", r.environment.ID, environment)
	}
	return r.service.azure(ctx, r.environment)
}

// ForCaller returns the source of a caller's deployments and stacks. The caller is nil in developer mode.
func (s *Service) ForCaller(caller *auth.Identity) cloudauth.Source { return callerSource{s, caller} }

type callerSource struct {
	service *Service
	caller  *auth.Identity
}

// Azure implements [cloudauth.Source]. An Owner of an environment has its identity anyway, by registering a recipe. A
// Contributor gets it only if the grant says so.
func (c callerSource) Azure(ctx context.Context, id core.ID) (cloudauth.Azure, error) {
	s := c.service
	if id.IsZero() {
		return cloudauth.Azure{}, core.Errorf(core.CodeForbidden, "resources in Azure are deployed with the identity of an environment, "+
			"and the request names none: select one with --environment")
	}
	environment, readErr := s.environment(ctx, id)
	if err := c.authorize(ctx, id, environment); err != nil { // Only then may the caller learn whether the environment exists.
		return cloudauth.Azure{}, err
	}
	if core.IsCode(readErr, core.CodeNotFound) { // NotFound would say that the resource in Azure is gone.
		return cloudauth.Azure{}, core.Errorf(core.CodeForbidden, "the environment %s, whose identity in Azure is needed, does not exist: "+
			"create it, and have a credential granted to it", id).WithTarget(id.String())
	} else if readErr != nil {
		return cloudauth.Azure{}, readErr
	}
	return s.azure(ctx, environment)
}

// authorize checks that the caller may use the identity of an environment, which is zero if it could not be read.
func (c callerSource) authorize(ctx context.Context, id core.ID, environment core.Resource) error {
	s := c.service
	if s.o.Authorize == nil {
		return nil
	}
	if c.caller == nil {
		return core.Errorf(core.CodeForbidden, "the operation was started in developer mode and has no caller: repeat the request")
	}
	_, g, ok, err := s.granted(ctx, cloudauth.InAzure, environment)
	if err != nil {
		return err
	}
	verb, who := auth.Govern, "its Owners, unless its credential is granted with --allow-templates"
	if ok && g.AllowTemplates {
		verb, who = auth.Secrets, "its Owners and Contributors"
	}
	if err := s.o.Authorize(ctx, *c.caller, auth.Act{Verb: verb, ID: id}); err != nil {
		return core.Errorf(core.CodeOf(err), "templates may use the identity of environment %s only for %s: %w", id, who, err).
			WithTarget(id.String())
	}
	return nil
}
