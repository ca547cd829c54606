package recipe

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
)

// bindingDriver is a recipe that declares [ParameterIdentity].
type bindingDriver struct{ *fakeDriver }

func (bindingDriver) Parameters(context.Context, Definition) (map[string]json.RawMessage, error) {
	return map[string]json.RawMessage{ParameterIdentity: json.RawMessage(`{}`)}, nil
}

func TestOnlyARecipeThatBindsItsPodsGetsAnIdentity(t *testing.T) {
	role := core.Output{ID: group.Resource("Test.Cloud/roles", "role"), Managed: true, Handle: []byte(`{"kind":"grants"}`)}
	for name, c := range map[string]struct {
		binds, asks      bool
		previous         []core.Output
		account, warning string
		deleted          []string
	}{
		"a recipe that binds":        {binds: true, asks: true, previous: []core.Output{role}, account: "web"},
		"a recipe that does not":     {asks: true, warning: "connection files needs a cloud role"},
		"a workload that needs none": {binds: true},
		"the last role is removed":   {binds: true, previous: []core.Output{role}, account: "default", deleted: []string{"role"}},
	} {
		template, grants, r := &fakeDriver{}, &fakeDriver{}, request()
		var driver Driver = template
		if c.binds {
			driver = bindingDriver{template}
		}
		if c.asks {
			r.GrantSources = map[string]GrantSource{"files": {}}
			grants.result = Result{Identity: &arm.WorkloadIdentity{ServiceAccount: "web"}, Outputs: []core.Output{role}}
		}
		r.Previous, r.Record = c.previous, func(context.Context, []core.Output, []core.ID) error { return nil }
		res, err := NewEngine(authority.Unconfined, Options{Drivers: map[string]Driver{"bicep": driver}, Grants: grants}).Execute(t.Context(), r)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		account := core.StringAt(template.run.Parameters, ParameterIdentity, "serviceAccountName")
		if account != c.account || (res.Identity != nil) != (account == "web") || !slices.Equal(grants.deleted, c.deleted) ||
			!strings.HasPrefix(res.Ungranted, c.warning) || (res.Ungranted == "") != (c.warning == "") || len(template.run.Previous) > 0 {
			t.Errorf("%s: got the account %q, the deletions %q and %+v", name, account, grants.deleted, res)
		}
	}
}
