package authority

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
)

// clouds holds the cloud identities of one run.
type clouds struct {
	// broker may be nil.
	broker            cloudauth.Broker
	policy            Policy
	environment, pack core.Resource
	// stored is true for stored code, which gets only the clouds in earlier.
	stored bool

	mu sync.Mutex
	// earlier has the credentials with which the run's state was made, and used those that the code got in this run. They have no keys.
	earlier, used []cloudauth.Credential
}

// Clouds returns the source of the cloud identities of the run's own environment, for requests that the server sends itself.
// It may be nil, which refuses all.
func (a Authority) Clouds() cloudauth.Source {
	if a.clouds == nil || a.clouds.broker == nil || a.clouds.environment.ID.IsZero() {
		return nil
	}
	return a.clouds
}

// Azure implements [cloudauth.Source].
func (c *clouds) Azure(ctx context.Context, environment core.ID) (cloudauth.Azure, error) {
	identity, err := c.broker.ForRun(cloudauth.Run{Environment: c.environment}).Azure(ctx, environment)
	if err == nil {
		err = c.checkPack(ctx)
	}
	if err != nil {
		return cloudauth.Azure{}, err
	}
	return identity, nil
}

// checkPack treats an identity like the environment's secrets. A pack of another group was chosen by the environment's
// authors. The authors of one in its own group need the right to its secrets.
func (c *clouds) checkPack(ctx context.Context) error {
	if c.pack.ID.IsZero() || !c.pack.ID.Scope().Equal(c.environment.ID.Scope()) {
		return nil
	}
	return c.policy.CheckLink(ctx, c.pack, c.environment.ID)
}

// Identity returns the identity in a cloud that the code of the run may be given, and adds it to [Authority.Record]. An
// error that wraps [cloudauth.ErrNotGranted] means that the code may run without it. After any other error it must not run,
// because it would not find what it has created, and would forget that.
func (a Authority) Identity(ctx context.Context, cloud cloudauth.Cloud) (identity cloudauth.Identity, err error) {
	c := a.clouds
	if c == nil {
		return cloudauth.IdentityOf(ctx, nil, core.Resource{}, cloud)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	at := slices.IndexFunc(c.earlier, func(earlier cloudauth.Credential) bool { return earlier.Cloud == cloud })
	if at < 0 && c.stored {
		return identity, core.Errorf(core.CodeForbidden, "%w for %s to a module whose last run had none: "+
			"write the resource again in an environment that has one, and repeat the deletion", cloudauth.ErrNotGranted, cloud.Title())
	}
	identity, err = cloudauth.IdentityOf(ctx, c.broker, c.environment, cloud)
	if at >= 0 {
		err = a.checkSuccessor(c.earlier[at], identity.Credential, err)
	}
	if err == nil {
		err = c.checkPack(ctx)
	}
	if err != nil {
		return cloudauth.Identity{}, err
	}
	used := identity.Credential
	if used.Key = ""; !slices.Contains(c.used, used) {
		c.used = append(c.used, used)
	}
	return identity, nil
}

// checkSuccessor checks that a run may use the credential now on a state that was made with the credential earlier. err is the error from
// looking up the present credential, if that failed.
func (a Authority) checkSuccessor(earlier, now cloudauth.Credential, err error) error {
	now.Key = ""
	switch cloud := earlier.Cloud.Title(); {
	case a.clouds.environment.ID.IsZero():
		return core.Errorf(core.CodeForbidden, "the environment %s, as which the recipe signed in to %s, was deleted or replaced: "+
			"have its creator or root create it with the recipe %q (%s), grant it the credential %q, and repeat the request",
			a.record.Environment, cloud, a.record.Recipe, a.record.Source, earlier.Name)
	case errors.Is(err, cloudauth.ErrNotGranted):
		return core.Errorf(core.CodeForbidden, "the recipe last ran with the credential %q for %s, so nothing was changed: %v",
			earlier.Name, cloud, err)
	case err != nil:
		return err
	case earlier.Account() != "" && now.Account() != "" && earlier.Account() != now.Account():
		return core.Errorf(core.CodeForbidden, "the recipe last ran in account %s of %s, and the credential %q is for account %s, "+
			"so nothing was changed: grant the environment a role of the first account until the resource is deleted",
			earlier.Account(), cloud, now.Name, now.Account())
	case a.disowned && now != earlier:
		return core.Errorf(core.CodeForbidden, "the environment no longer registers this module, and its credential for %s has changed "+
			"since the last run: register the recipe %q (%s) again, and repeat the request", cloud, a.record.Recipe, a.record.Source)
	}
	return nil
}

// inherit notes the credentials with which the state of the run was made.
func (c *clouds) inherit(earlier []cloudauth.Credential) {
	if c != nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.earlier = earlier
	}
}

// recorded returns the credentials for the record of the run.
func (c *clouds) recorded() []cloudauth.Credential {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stored {
		return c.earlier
	}
	return slices.Clone(c.used)
}
