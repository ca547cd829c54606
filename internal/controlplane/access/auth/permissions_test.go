package auth_test

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func TestPermissionsSayWhatTheRolesDeny(t *testing.T) {
	t.Parallel()
	_, as := startWithIssuer(t)
	root := as("root")
	root.want(200, "PUT", shop, `{}`)
	root.assignRole(shop, "reader", "user:u-reader", "Reader")
	root.assignRole(shop, "dev", "user:u-dev", "Contributor")
	const path = arm.PermissionsPath + "?api-version=2023-10-01-preview&id="
	for _, tc := range []struct{ caller, id, denied string }{
		{"root", "", ""},
		{"nobody", shop + extenders + "db", "delete govern operate read write"},
		{"reader", shop + extenders + "db", "delete govern operate write"},
		{"dev", shop + extenders + "db", "govern"},
		{"dev", shop + env + "e", "delete govern operate write"},
		{"dev", bank + extenders + "db", "delete govern operate read write"},
	} {
		var got arm.Permissions
		if err := json.Unmarshal([]byte(as(tc.caller).want(200, "GET", path+tc.id, "").raw), &got); err != nil {
			t.Fatal(err)
		}
		if denied := strings.Join(slices.Sorted(maps.Keys(got.Denied)), " "); denied != tc.denied || got.Principal != "user:u-"+tc.caller {
			t.Errorf("%s at %s: got %+v, want %q denied", tc.caller, tc.id, got, tc.denied)
		}
	}
	root.want(400, "GET", path+"nonsense", "", "invalid value for id")
}
