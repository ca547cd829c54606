package provider_test

import (
	"context"
	"fmt"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/provider"
)

// fullStore is a cloud that has only buckets, and no room for another. A program passes such a cloud to [provider.Main].
type fullStore struct{}

func (fullStore) Version() string { return "radial-provider-example 0.1.0" }

func (fullStore) EnsureBucket(context.Context, provider.Request, provider.BucketAsk) (v1alpha1.BucketAnswer, provider.Thing, error) {
	return v1alpha1.BucketAnswer{}, provider.Thing{}, provider.Refused("the account has reached its limit of buckets")
}

func (fullStore) OwnsBucket(context.Context, provider.Request, string) (bool, error) {
	return false, nil
}

// A cloud supports the kinds of requests whose interfaces it implements, and its errors decide the phase of a request.
func ExampleCloud() {
	cloud := fullStore{}
	fmt.Println(provider.Implements(cloud, v1alpha1.KindBucket), provider.Implements(cloud, v1alpha1.KindIdentity))

	_, _, err := cloud.EnsureBucket(context.Background(), provider.Request{}, provider.BucketAsk{})
	fmt.Printf("%s: %v\n", provider.PhaseOf(err), err)
	// Output:
	// true false
	// Failed: the account has reached its limit of buckets
}
