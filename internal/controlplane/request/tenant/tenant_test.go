package tenant

import (
	"context"
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func TestWriteIsChargedToOperationThenOwnerThenCaller(t *testing.T) {
	ann := WithCaller(t.Context(), "ann")
	owner := core.Owner{Cluster: "east", Namespace: "shop", Kind: "Recipe", Name: "cache"}
	for name, c := range map[string]struct {
		ctx   context.Context
		owner core.Owner
		want  string
	}{
		"nobody":                      {t.Context(), core.Owner{}, Anonymous},
		"a caller":                    {ann, core.Owner{}, "user:ann"},
		"a ServiceAccount":            {WithCaller(t.Context(), "system:serviceaccount:ci:a"), core.Owner{}, "serviceaccounts:ci"},
		"an owner":                    {ann, owner, "namespace:east/shop"},
		"an operation":                {WithOperation(ann, core.Operation{Tenant: "user:bob"}), owner, "user:bob"},
		"an operation with no tenant": {WithOperation(t.Context(), core.Operation{}), owner, "namespace:east/shop"},
	} {
		if got := Of(c.ctx, c.owner.ClusterNamespace()); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
