package recipe

import (
	"reflect"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

func TestContextNamesCloudScopesOfEnvironment(t *testing.T) {
	both := Context{
		Azure: &ContextAzure{
			ResourceGroup:    ContextRef{ID: "/subscriptions/s/resourceGroups/Shop", Name: "Shop"},
			Subscription:     ContextSubscription{ID: "/subscriptions/s", SubscriptionID: "s"},
			ResourceNameHash: "d9040c0dea613605",
		},
		AWS: &ContextAWS{Account: "1", Region: "eu"},
	}
	for providers, want := range map[string]Context{
		`{"azure":{"scope":"/subscriptions/s/resourcegroups/Shop"},"aws":{"scope":"/planes/aws/aws/accounts/1/regions/eu"}}`: both,
		`{"azure":{"subscriptionId":"s","resourceGroupName":"Shop"},"aws":{"accountId":"1","region":"eu"}}`:                  both,
		`{"azure":{"scope":"/subscriptions"}}`: {},
		`{}`:                                   {},
	} {
		got := buildContext(Environment{}, Definition{}, extension.Scope{}, Request{
			Resource:    core.Resource{ID: core.GroupID("g").Resource("A.B/c", "db")},
			Environment: core.Resource{Properties: []byte(`{"providers":` + providers + "}")},
		})
		if !reflect.DeepEqual(got.Azure, want.Azure) || !reflect.DeepEqual(got.AWS, want.AWS) {
			t.Errorf("%s: got %+v and %+v, want %+v and %+v", providers, got.Azure, got.AWS, want.Azure, want.AWS)
		}
	}
}
