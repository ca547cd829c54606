package container

import (
	"context"
	"reflect"

	"github.com/radial-project/radial/internal/controlplane/model/grant"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// The runs of containers write and delete the identity resources of their ServiceAccounts. These rules apply to everybody else.

// reviewIdentity admits only a write that runs the recipe of an existing identity again.
func reviewIdentity(_ context.Context, r resource.Revision) ([]string, error) {
	stored, err := jsonvalue.Decode(r.Stored.Properties)
	if err == nil && !r.Stored.ID.IsZero() && reflect.DeepEqual(stored, r.Properties) {
		return nil, nil
	}
	return nil, core.Errorf(core.CodeForbidden, "only Radial writes resources of type %s: to get a role, connect a workload to a resource",
		identity.Type).WithTarget(r.ID.String())
}

// checkIdentityUnused refuses the deletion of an identity whose roles a container still holds.
func (r *Rules) checkIdentityUnused(ctx context.Context, stored core.Resource) error {
	ledger, err := grant.LedgerOf(stored)
	for _, id := range ledger.Containers() {
		switch _, _, err := r.store.Get(ctx, id); {
		case err == nil:
			return core.Errorf(core.CodeDeletionRefused, "cannot delete %s because workloads hold its roles: remove their connections, "+
				"or withdraw the roles with `radial env update --disallow-role`", stored.ID).WithTarget(stored.ID.String())
		case !core.IsCode(err, core.CodeNotFound):
			return err
		}
	}
	return err
}
