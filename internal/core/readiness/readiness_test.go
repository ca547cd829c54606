package readiness

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
	"sigs.k8s.io/yaml"
)

func TestSilenceIsNotReadinessIfAnAnswerIsRequired(t *testing.T) {
	const ready, waiting, failed = status.CurrentStatus, status.InProgressStatus, status.FailedStatus
	for name, c := range map[string]struct {
		required, status string
		want             status.Status
	}{
		"nothing is required":            {"", "", ready},
		"it has opted out":               {"None", "", ready},
		"an opt-out hides no failure":    {"none", "conditions: [{type: Ready, status: 'False'}]", waiting},
		"no status":                      {"Ready", "", waiting},
		"a status without the condition": {"Ready", "observedGeneration: 2, conditions: [{type: Synced, status: 'True'}]", waiting},
		"a true condition":               {"Ready", "conditions: [{type: Ready, status: 'True'}]", ready},
		"a current condition":            {"Ready", "conditions: [{type: Ready, status: 'True', observedGeneration: 2}]", ready},
		"a condition of an earlier spec": {"Ready", "conditions: [{type: Ready, status: 'True', observedGeneration: 1}]", waiting},
		"a status of an earlier spec":    {"Ready", "observedGeneration: 1, conditions: [{type: Ready, status: 'True'}]", waiting},
		"a stalled operator":             {"Ready", "conditions: [{type: Stalled, status: 'True'}]", failed},
		"another true condition":         {"available", "conditions: [{type: Available, status: 'True'}]", ready},
		"another unknown condition":      {"Available", "conditions: [{type: Available, status: Unknown}]", waiting},
		"any status, but none":           {"any", "", waiting},
		"any status":                     {"any", "phase: Running", ready},
	} {
		o := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte("{apiVersion: example.test/v1, kind: A, status: {"+c.status+"}, "+
			"metadata: {generation: 2, annotations: {radapp.io/ready-condition: '"+c.required+"'}}}"), o); err != nil {
			t.Fatal(err)
		}
		if got, err := Of(o); err != nil || got.Status != c.want {
			t.Errorf("%s: got %+v and %v, want %s", name, got, err, c.want)
		}
	}
}

func TestDefinitionSaysWhatItsOperatorReports(t *testing.T) {
	column := func(path string) string { return "additionalPrinterColumns: [{jsonPath: '" + path + "'}], " }
	schema := func(status string) string { return "schema: {openAPIV3Schema: {properties: {status: " + status + "}}}" }
	types := func(more string) string {
		return schema("{properties: {conditions: {items: {properties: {type: {" + more + "}}}}}}")
	}
	for _, c := range []struct {
		definition, suggested string
		declared              bool
	}{
		{column(`.status.conditions[?(@.type=="Ready")].status`), Ready, true},
		{column(`.status.conditions[?(@.type == ''Ready'')].reason`), Ready, true},
		{types("enum: [Issued, Ready]"), Ready, true},
		{types("enum: [Issued]"), AnyStatus, false},
		{column(`.status.conditions[?(@.type=="Available")].status`) + types(""), "Available", false},
		{column(`.status.conditions[?(@.type=="NotReady")].status`), "", false},
		{column(".status.readyInstances") + types(""), Ready, false},
		{schema("{properties: {phase: {}}}"), AnyStatus, false},
		{"subresources: {status: {}}", AnyStatus, false},
		{"subresources: {}", "", false},
	} {
		var d Definition
		if err := yaml.Unmarshal([]byte("{"+c.definition+"}"), &d); err != nil {
			t.Fatal(err)
		}
		if d.DeclaresReady() != c.declared || d.Suggest() != c.suggested {
			t.Errorf("got %t and %q for %+v", d.DeclaresReady(), d.Suggest(), c)
		}
	}
}
