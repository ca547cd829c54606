package doctor

import (
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/testenv/workloadtest"
)

func TestEmergencyCommandIsPrintedOnlyWhereItHelps(t *testing.T) {
	connected := "web-connections-" + strings.Repeat("0", 32)
	for name, c := range map[string]struct{ finding, annotation, secret, want string }{
		"all is well":         {"", "", connected, ""},
		"the webhook is down": {"WebhookDown", "", connected, "kubectl -n shop label deployment/web radapp.io/bypass-hold=true"},
		"an unattended hold":  {"", "radapp.io/held: 'true'", connected, "kubectl -n shop patch deployment/web -p '{"},
		"no variables":        {"ControllerDown", "radapp.io/held: 'true'", "own", ""},
	} {
		objects := workloadtest.Objects(t, fmt.Sprintf(`{apiVersion: apps/v1, kind: Deployment,
			metadata: {namespace: shop, name: web, annotations: {radapp.io/connection-db: db, %s}},
			spec: {template: {spec: {containers: [{env: [{valueFrom: {secretKeyRef: {name: %s}}}]}]}}}}`, c.annotation, c.secret))
		e := &examination{}
		e.add(Finding{Reason: c.finding})
		e.collectBypass(workload.Of(objects[0]))
		e.noteBypasses()

		if got := strings.Join(e.report.Notes, "\n"); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got the notes %q, want %q", name, got, c.want)
		}
	}
}
