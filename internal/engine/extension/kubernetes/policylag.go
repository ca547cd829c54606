package kubernetes

import (
	"context"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
)

// A stack's deny settings exempt Radial's identity, and are updated first when that identity changes. Each API
// server replica enforces the updated admission policy only after a short delay. Until then, the policy denies
// the stack's own writes.

// policyLag limits the wait for an updated policy to take effect.
const policyLag = 15 * time.Second

// retryOnPolicyLag retries a call while the owner's own deny settings reject it.
func retryOnPolicyLag(ctx context.Context, owner core.ID, call func() error) error {
	err := call()
	for start := time.Now(); isDeniedByOwnPolicy(err, owner) && time.Since(start) < policyLag; err = call() {
		if waitErr := core.Pause(ctx, 250*time.Millisecond); waitErr != nil {
			return err
		}
	}
	return err
}

func isDeniedByOwnPolicy(err error, owner core.ID) bool {
	return err != nil && !owner.IsZero() && strings.Contains(err.Error(), "ValidatingAdmissionPolicy 'radial-stack-"+ownerHash(owner))
}
