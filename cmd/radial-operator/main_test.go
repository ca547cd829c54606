package main

import (
	"maps"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/testenv/clustertest"
)

// runMain is the variable that makes the test binary run main, so that tests can check the output, signal
// handling and exit code of a real process.
const runMain = "RADIAL_TEST_RUN_MAIN"

func TestMain(m *testing.M) {
	if os.Getenv(runMain) != "" {
		main()
		return
	}
	clustertest.Main(m)
}

func validEnv() map[string]string {
	return map[string]string{
		"ANKKA_CLOUD_PROVIDER": "gcp", "ANKKA_CLOUD_ACCOUNT": "acme", "ANKKA_CLOUD_LOCATION": "europe-west2", "ANKKA_CLOUD_KMS_KEY": "",
		"ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND": "2m", "ANKKA_CLOUD_ROTATION_GRACE": "1h",
		"ANKKA_OBJECT_STORAGE": "cloud", "ANKKA_PROJECT_SECRETS": "cluster", "ANKKA_BACKUPS": "none", "ANKKA_KEYRING": "local",
		"ANKKA_OBJECT_STORAGE_NAME_PREFIX": "acme",
	}
}

func TestParseCombinesFlagsAndVariables(t *testing.T) {
	vars := validEnv()
	lookup := func(m map[string]string) func(string) (string, bool) {
		return func(k string) (string, bool) { v, ok := m[k]; return v, ok }
	}
	vars["RADIAL_LEADER_ELECT"], vars["RADIAL_LOG_LEVEL"] = "true", "warn"
	c, err := parse([]string{"--log-level=debug", "--namespace=ankka-platform", "--health-listen=:8081", "--metrics-listen=:9090"},
		lookup(vars))
	if err != nil || !c.LeaderElect || c.LogLevel != "debug" || c.settings.Provider != "gcp" ||
		c.settings.AcknowledgementBound != 2*time.Minute {
		t.Errorf("parse() = %+v, %v; want flags to override variables", c, err)
	}
	c, err = parse([]string{"--leader-elect"}, lookup(map[string]string{"ANKKA_CLOUD_PROVIDER": "none"}))
	if err != nil || !c.LeaderElect || c.settings.HasProvider() {
		t.Errorf("parse() = %+v, %v; want provider none to need no other setting", c, err)
	}
	for name, tc := range map[string]struct {
		args     []string
		vars     map[string]string
		wantText string
	}{
		"level":    {[]string{"--log-level", "loud"}, nil, "debug, info, warn, error"},
		"format":   {nil, map[string]string{"RADIAL_LOG_FORMAT": "xml"}, "neither json nor text"},
		"variable": {nil, map[string]string{"RADIAL_LEADER_ELECT": "perhaps"}, "RADIAL_LEADER_ELECT"},
		"argument": {[]string{"gcp"}, nil, "only flags are accepted"},
	} {
		t.Run(name, func(t *testing.T) {
			vars := validEnv()
			maps.Copy(vars, tc.vars)
			if _, err := parse(tc.args, lookup(vars)); err == nil || !strings.Contains(err.Error(), tc.wantText) {
				t.Errorf("parse() = %v, want an error containing %q", err, tc.wantText)
			}
		})
	}
}
