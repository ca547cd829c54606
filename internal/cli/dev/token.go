package dev

import (
	"context"
	"fmt"
	"time"

	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/atomicfile"
)

// tokenLifetime is the requested lifetime of a token. A token is renewed after two thirds of the granted
// lifetime.
const tokenLifetime = time.Hour

// tokenRetryDelay is the delay after a failed renewal. The remaining third of the lifetime allows many retries.
const tokenRetryDelay = 15 * time.Second

// identity maintains the kubeconfig and token of one of Radial's ServiceAccounts.
type identity struct {
	namespace  string
	account    string
	kubeconfig string
	tokenFile  string
	admin      *rest.Config
	report     func(string)
}

func (d Dir) identityOf(namespace, account string, admin *rest.Config, report func(string)) *identity {
	return &identity{
		namespace:  namespace,
		account:    account,
		kubeconfig: d.Identity(account + ".kubeconfig"),
		tokenFile:  d.Identity(account + ".token"),
		admin:      admin,
		report:     report,
	}
}

// start writes the kubeconfig and token, and renews the token in the background until ctx is canceled.
func (i *identity) start(ctx context.Context) error {
	expires, err := i.renew(ctx)
	if err != nil {
		return err
	}
	if err := setup.WriteKubeconfig(i.kubeconfig, i.admin, i.account, i.tokenFile); err != nil {
		return fmt.Errorf("cannot write %s: %w", i.kubeconfig, err)
	}
	go i.renewLoop(ctx, expires)
	return nil
}

func (i *identity) renewLoop(ctx context.Context, expires time.Time) {
	wait := time.Until(expires) * 2 / 3
	for core.Sleep(ctx, wait) == nil {
		next, err := i.renew(ctx)
		if err != nil {
			if ctx.Err() == nil {
				i.report(fmt.Sprintf("%v; retrying in %s (the current token expires at %s)", err, tokenRetryDelay, expires.Format(time.TimeOnly)))
			}
			wait = tokenRetryDelay
			continue
		}
		expires = next
		wait = time.Until(expires) * 2 / 3
	}
}

func (i *identity) renew(ctx context.Context) (time.Time, error) {
	token, expires, err := setup.Token(ctx, i.admin, i.namespace, i.account, tokenLifetime)
	if err != nil {
		return time.Time{}, err
	}
	return expires, atomicfile.Write(i.tokenFile, []byte(token), 0o600)
}
