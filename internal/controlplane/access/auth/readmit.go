package auth

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/task"
)

const (
	// readmitInterval is how often the caller of a stream or a long poll is authenticated again. Token reviews are cached, so
	// most checks send no request.
	readmitInterval = 3 * time.Second
	// maxUnverified is how long such a request continues while its credential cannot be verified.
	maxUnverified = 15 * time.Second
	// maxStreamDuration limits how long a stream stays open, so that streams spread over new replicas.
	maxStreamDuration = 30 * time.Minute
)

// lasting is a request that stays open, with what is needed to admit it again.
type lasting struct {
	// credentials is a copy of the request as it arrived.
	credentials *http.Request
	// required is the access that a stream needs. It is nil for a long poll, which is decided once.
	required *requirement
}

// whileAdmitted returns a context that ends when the caller's credential expires or is revoked, when its groups change, or
// when it loses the access that the request needs.
func (c *Caller) whileAdmitted(ctx context.Context, l lasting) context.Context {
	ctx, cancel := context.WithDeadline(ctx, expiry(l.credentials, time.Now()))
	task.Go(func() error {
		ticker := time.NewTicker(readmitInterval)
		defer ticker.Stop()
		for verified := time.Now(); ; {
			select {
			case <-ctx.Done():
				return nil
			case <-ticker.C:
			}
			switch err := c.readmit(ctx, l); {
			case err == nil:
				verified = time.Now()
			case core.IsCode(err, core.CodeUnauthorized), core.IsCode(err, core.CodeForbidden), time.Since(verified) > maxUnverified:
				return err
			}
		}
	}, func(error) { cancel() })
	return ctx
}

func (c *Caller) readmit(ctx context.Context, l lasting) error {
	// The authenticator of front proxies removes the headers that it has read.
	now, err := c.authorizer.identify(l.credentials.Clone(ctx))
	switch {
	case err != nil:
		return err
	case now.Name != c.Name || now.UID != c.UID || !slices.Equal(now.Groups, c.Groups):
		return unauthorized("the caller's identity has changed")
	case l.required == nil:
		return nil
	}
	required := *l.required
	d, err := c.authorizer.decide(ctx, c.Identity, &required)
	if err == nil && !d.Allowed {
		return core.Errorf(core.CodeForbidden, "%s", d.Reason)
	}
	return err
}

// expiry returns the latest end of a lasting request. The token's claim is not verified here, but it can only shorten the time.
// A token that is accepted shortly after its expiry is left to the next check.
func expiry(r *http.Request, now time.Time) time.Time {
	end := now.Add(maxStreamDuration)
	if token, ok := bearerToken(r); ok {
		if at := time.Unix(int64(unverifiedClaims(token).Expires), 0); at.After(now) && at.Before(end) {
			return at
		}
	}
	return end
}
