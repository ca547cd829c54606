package auth

import (
	"cmp"
	"context"
	"slices"
	"time"

	"k8s.io/apiserver/pkg/authorization/authorizer"
	"k8s.io/apiserver/pkg/authorization/authorizerfactory"
	"k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/core"
)

// A caller is root if the cluster allows it the verb `administer` on the resource `planes` of group
// api.ucp.dev. The standard verbs are not enough, because every client needs those to pass the aggregation
// layer.
const (
	RootGroup    = "api.ucp.dev"
	RootResource = "planes"
	RootVerb     = "administer"
)

// Review reports whether a caller is root. An error means that this could not be determined.
type Review func(ctx context.Context, identity Identity) (bool, error)

// ClusterReview returns a review that sends a SubjectAccessReview for the cluster's own users and caches the
// result for ttl. It never treats other callers as root.
func ClusterReview(cluster kubernetes.Interface, ttl time.Duration) (Review, error) {
	ttl = cmp.Or(ttl, DefaultTokenTTL)
	a, err := authorizerfactory.DelegatingAuthorizerConfig{
		SubjectAccessReviewClient: cluster.AuthorizationV1(),
		AllowCacheTTL:             ttl,
		DenyCacheTTL:              ttl,
		WebhookRetryBackoff:       &reviewBackoff,
	}.New()
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context, identity Identity) (bool, error) {
		if identity.external {
			return false, nil
		}
		ctx, cancel := context.WithTimeout(ctx, reviewTimeout)
		defer cancel()
		decision, _, err := a.Authorize(ctx, authorizer.AttributesRecord{
			User: identity.userInfo(), Verb: RootVerb, APIGroup: RootGroup, APIVersion: "*", Resource: RootResource, ResourceRequest: true,
		})
		if err != nil && decision != authorizer.DecisionAllow {
			return false, core.Errorf(core.CodeUnavailable, "cannot reach the cluster to check for root access: %w", err)
		}
		return decision == authorizer.DecisionAllow, nil
	}, nil
}

// NamedRoots returns a review that treats the given principals as root, for a server without a cluster.
func NamedRoots(roots []Principal) Review {
	return func(_ context.Context, identity Identity) (bool, error) {
		return slices.ContainsFunc(roots, identity.Is), nil
	}
}

// AnyReview returns a review that treats a caller as root if any of the given reviews does. Otherwise it
// returns the last error of a review, if any.
func AnyReview(reviews ...Review) Review {
	return func(ctx context.Context, identity Identity) (bool, error) {
		var reviewErr error
		for _, review := range reviews {
			ok, err := review(ctx, identity)
			if ok {
				return true, nil
			}
			if err != nil {
				reviewErr = err
			}
		}
		return false, reviewErr
	}
}
