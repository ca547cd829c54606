package deploy

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/ui"
)

func TestNullOutputIsNotShownAsSecure(t *testing.T) {
	var out, messages strings.Builder
	var d arm.Deployment
	d.Properties.ProvisioningState = "Succeeded"
	d.Properties.Outputs = map[string]arm.TypedValue{"a": {Type: "string", IsNull: true}, "b": {Type: "string"}}
	err := showDeployment(&ui.Terminal{IOStreams: ui.IOStreams{Out: &out, Err: &messages}, Output: "table"}, &d)
	if got := strings.Join(strings.Fields(out.String()), " "); err != nil || !strings.HasSuffix(got, "a string null b string (secure)") {
		t.Errorf("got %q and error %v, want a as null and b as secure", got, err)
	}
}
