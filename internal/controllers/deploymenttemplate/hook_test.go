package deploymenttemplate

import (
	"testing"

	"github.com/radial-project/radial/api/radapp"
)

func TestDeletedHookDetachesItsResourcesByDefault(t *testing.T) {
	for policy, want := range map[string]string{"": detach, radapp.DeletionPolicyDelete: "delete"} {
		hook := &radapp.DeploymentTemplate{}
		hook.Annotations = map[string]string{"helm.sh/hook": "pre-upgrade"}
		hook.Spec.DeletionPolicy = policy

		if got := (&pass{template: hook}).action(); got != want {
			t.Errorf("with the policy %q: got %s, want %s", policy, got, want)
		}
	}
}
