//go:build integration && slow

package chart

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/radial-project/radial/internal/testenv/proctest"
)

func TestAlertsFireInPrometheus(t *testing.T) {
	t.Parallel()
	promtool, err := proctest.FindProgram("promtool")
	if err != nil {
		t.Skip("promtool is not installed: run `make promtool`")
	}

	objects := render(t, "radial-system", `{monitoring: {rules: {enabled: true}}, store: {sqlite: {existingClaim: own-store}}}`)
	rules, _ := json.Marshal(find(t, objects, "PrometheusRule", "radial").Object["spec"]) // It was decoded from YAML.
	tests, err := os.ReadFile("testdata/alerts.yaml")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{"rules.yaml": {Data: rules}, "alerts.yaml": {Data: tests}}); err != nil {
		t.Fatal(err)
	}

	command := exec.CommandContext(t.Context(), promtool, "test", "rules", filepath.Join(dir, "alerts.yaml"))
	if out, err := command.CombinedOutput(); err != nil {
		t.Errorf("%v:\n%s", err, out)
	}
}
